/**
 * This program starts a node whose log store waits in its factory until the test lets it proceed. It runs on
 * the last release and on today's code, as a `LibraryProcess`.
 */
import { mkdtempSync } from 'node:fs';
import { openSmalti } from 'smalti';
import { composeNode, nodePlatform, openWal, wsTransport } from 'smalti/toolkit';

type Factory = Parameters<typeof composeNode>[0]['plugins']['logStore'];
type Context = Parameters<Extract<Factory, (context: never) => unknown>>[0];

const logger = { info() {}, warn() {}, error() {} };
const platform = nodePlatform({ logger });

const ENTRIES = {
  openSmalti: (data: string, logStore: Factory) =>
    openSmalti({ id: 'n1', data, logger, plugins: { logStore } }),
  composeNode: (data: string, logStore: Factory) =>
    composeNode({
      id: 'n1',
      data,
      listen: '127.0.0.1:0',
      platform,
      plugins: { logStore, transport: wsTransport },
    }),
};

const options = { firstSegmentBytes: 64 * 1024 };

const STORES = {
  'a lock': (context: Context) => openWal({ ...context, options }),
  /** This store keeps each log in a new folder beside the data directory. */
  async 'no lock'(context: Context) {
    const disk = (await platform.openDisk?.(mkdtempSync(`${context.directory}-log-`))) as Context['disk'];
    const store = await openWal({ ...context, disk, options });
    return Object.assign(store, { descriptor: { ...store.descriptor, name: 'elsewhere' }, durable: false });
  },
};

let started: Promise<{ close(): Promise<void> }>;
let openGate = (): void => {};

const api = {
  /** Resolves with true once the factory waits, or with false if the start has failed before. */
  start(entry: keyof typeof ENTRIES, store: keyof typeof STORES, data: string): Promise<boolean> {
    const gate = new Promise<void>((resolve) => {
      openGate = resolve;
    });
    return new Promise((resolve) => {
      started = ENTRIES[entry](data, async (context: Context) => {
        resolve(true);
        await gate;
        return await STORES[store](context);
      });
      started.catch(() => resolve(false));
    });
  },
  /** Resolves with `runs`, or with the code of the start's error. */
  proceed(): Promise<string> {
    openGate();
    return started.then(
      () => 'runs',
      (error) => error.code ?? String(error),
    );
  },
  async stop(): Promise<void> {
    await (await started.catch(() => null))?.close();
  },
};

export type Api = typeof api;

process.on('message', async ({ id, name, args }: { id: number; name: keyof Api; args: never[] }) => {
  try {
    process.send?.({ id, result: await Reflect.apply(api[name], undefined, args) });
  } catch (error) {
    process.send?.({ id, error: error instanceof Error ? error.stack : String(error) });
  }
});
process.on('disconnect', () => process.exit());
