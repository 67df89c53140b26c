import type { App } from '../app.ts';
import type { Workload } from '../plan.ts';

interface Row {
  readonly batch: number;
  readonly size: number;
  readonly padding: string;
}

/** The largest size exceeds the changes that a node keeps before its first watch. */
const BATCH_SIZES = [3, 3, 300, 7_000];
const MAX_ROWS = 15_000;

/**
 * Writes batches of rows in single transactions. One consumer reads them, stops in the middle of a batch, and
 * resumes in any process.
 */
export const workload: Workload = {
  situations: ['watch that stops within a batch'],
  create({ world, prefix }) {
    const rowsOf = ({ smalti }: App) => smalti.map<Row>(`${prefix}rows`);
    let [batches, written] = [0, 0];
    let reader: App | null = null;
    let position: string | 0 = 0;
    /** The next change, if the consumer is in the middle of a batch. */
    let next: { readonly batch: number; readonly row: number } | null = null;
    const write = async (app: App): Promise<void> => {
      const size = written < MAX_ROWS ? app.random.pick(BATCH_SIZES) : 3;
      const row = { batch: ++batches, size, padding: 'x'.repeat(300) };
      written += size;
      await app.smalti.transaction((tx) => {
        for (let i = 0; i < size; i++) tx.on(rowsOf(app)).set(`${i}`, row);
      });
    };
    const read = async (app: App, signal: AbortSignal): Promise<void> => {
      for await (const change of rowsOf(app).watch({ from: position, signal })) {
        if (!app.isAlive) await app.halt();
        position = change.position;
        if (change.type !== 'set') next = null;
        else {
          const [row, { batch, size }] = [Number(change.key), change.value];
          if (row !== (next?.row ?? 0) || batch !== (next?.batch ?? batch))
            world.fail(
              'watches-miss-nothing',
              `${app.id} got row ${row} of batch ${batch}, but needs ${JSON.stringify(next)}`,
            );
          next = row + 1 < size ? { batch, row: row + 1 } : null;
          if (next !== null && app.random.chance(1 / size))
            return world.count('watch that stops within a batch');
        }
      }
    };
    const readAWhile = async (app: App): Promise<void> => {
      if (reader?.isAlive) return;
      const stop = new AbortController();
      reader = app;
      void app.sleep(30_000).then(() => stop.abort());
      await read(app, stop.signal).finally(() => {
        reader = null;
      });
    };
    return {
      run: (app) =>
        Promise.all([app.loop(40_000, () => write(app)), app.loop(10_000, () => readAWhile(app))]),
      async check(app) {
        // A new batch shows whether the rest of the last one is delivered before it.
        await write(app);
        await readAWhile(app);
      },
    };
  },
};
