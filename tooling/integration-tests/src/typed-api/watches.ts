import type { KvStep, MapChange } from '@smalti/collections';
import { type App, allOf, BaseWorkload, type Entry, type Workload } from './app-cluster.ts';

const MAP = 'items';
const KEYS = ['k0', 'k1', 'k2', 'k3', 'k4', 'k5', 'k6', 'k7'];
/**
 * One log entry removes up to eight expired keys. Use fewer than eight, so that each key is removed by the first entry after its
 * deadline. The model can then predict the removal.
 */
const EXPIRING_KEYS = KEYS.slice(0, 6);

/** A change of the map, derived from a command in the log. */
interface Logged {
  readonly at: number;
  readonly type: 'set' | 'delete' | 'clear';
  readonly key?: string;
  readonly value?: number;
}

/** A consumer that keeps a copy of the map, and moves from process to process. */
interface Reader {
  readonly resumesBy: 'position' | 'at';
  /** The node that the reader always uses, even while that node is cut off; null if the reader picks any node. */
  readonly home: string | null;
  readonly copy: Map<string, number>;
  /** The number of logged changes that the reader has received. */
  received: number;
  last: MapChange<number> | null;
}

/** Every process writes to a map. Readers watch it, and each event is compared with the changes that the log implies. */
export class WatchWorkload extends BaseWorkload implements Workload {
  readonly promise = 'watches-miss-nothing';
  target: App | undefined;
  readonly #log: Logged[] = [];
  /** The keys of the map, with the group time at which each expires. */
  readonly #deadlines = new Map<string, number>();
  readonly #readers: Reader[] = [];
  #lastValue = 0;

  start(app: App): void {
    const cluster = this.cluster;
    // A process starts to retain changes only when it opens its first watch, so open and close a watch now.
    void app.smalti.map(MAP).watch().return?.();
    cluster.spawn(app, () => this.#write(app));
    if (this.#readers.length > 0) return;
    for (const [i, home] of [null, null, ...cluster.ids].entries()) {
      const resumesBy = i % 2 === 0 ? 'position' : 'at';
      const reader: Reader = { resumesBy, home, copy: new Map(), received: 0, last: null };
      this.#readers.push(reader);
      cluster.spawn(app, () => this.#roam(reader));
    }
  }

  observe({ index, time, command, result }: Entry): void {
    const expired = [...this.#deadlines].filter(([, deadline]) => deadline <= time);
    for (const [key] of expired.sort(([a, x], [b, y]) => x - y || a.localeCompare(b))) {
      this.cluster.count('expiries');
      this.#remove(index, key);
    }
    if (command === undefined || result?.kind === 'error') return;
    for (const step of command.op === 'transaction' ? command.steps : [command])
      this.#apply(step, index, time);
  }

  async finish(): Promise<void> {
    const cluster = this.cluster;
    this.isQuiet = true;
    await cluster.recover();
    await cluster.waitFor(
      'all entries to expire',
      () => ![...this.#deadlines.values()].some(Number.isFinite),
    );
    await cluster.waitFor('the readers to receive every change', () =>
      this.#readers.every(({ received }) => received === this.#log.length),
    );
    const expected = textOf(this.#stateAfter(this.#log.length));
    const stored = await cluster.resultOf(
      'the map',
      allOf(cluster.liveApps[0]?.smalti.map<number>(MAP) ?? []),
    );
    if (textOf(new Map(stored)) !== expected)
      cluster.report(`the map holds ${stored}, but the log implies ${expected}`);
  }

  #apply(step: KvStep, at: number, time: number): void {
    if (step.op === 'hset' && step.key === MAP) {
      for (const [key, value] of step.items) {
        this.#deadlines.set(
          key,
          typeof step.expiry === 'string' ? Number.POSITIVE_INFINITY : time + Number(step.expiry),
        );
        this.#log.push({ at, type: 'set', key, value: Number(value) });
      }
    } else if (step.op === 'hdel' && step.key === MAP) {
      for (const key of step.fields) this.#remove(at, key);
    } else if (step.op === 'del' && step.keys.includes(MAP) && this.#deadlines.size > 0) {
      this.#deadlines.clear();
      this.#log.push({ at, type: 'clear' });
    }
  }

  #remove(at: number, key: string): void {
    if (this.#deadlines.delete(key)) this.#log.push({ at, type: 'delete', key });
  }

  #stateAfter(count: number): Map<string, number> {
    const state = new Map<string, number>();
    for (const change of this.#log.slice(0, count)) applyTo(state, change);
    return state;
  }

  async #write(app: App): Promise<void> {
    const { random } = this.cluster.sim;
    const [map, other] = [app.smalti.map<number>(MAP), app.smalti.map<number>('other')];
    const some = (keys: readonly string[]): string[] => random.shuffle(keys).slice(0, 1 + random.below(4));
    const entries = (keys: readonly string[]) => some(keys).map((key) => [key, ++this.#lastValue] as const);
    const writes = [
      () => map.set(random.pick(KEYS), ++this.#lastValue),
      () => map.extend(entries(KEYS)),
      () => map.extend(entries(EXPIRING_KEYS), { ttlMs: 50 + random.below(800) }),
      () => (random.chance(0.1) ? map.clear() : map.delete(some(KEYS))),
      () =>
        app.smalti.transaction((tx) => {
          for (const each of [other, map, other, map]) tx.on(each).extend(entries(KEYS));
        }),
    ];
    for (await app.sleep(0); app.isOpen && !this.isQuiet; await app.sleep(random.between(0, 400))) {
      const calledAt = this.cluster.sim.now;
      await random
        .pick(writes)()
        .catch((error) => {
          // A transaction's timeout also runs while it waits behind a burst of its own process.
          if (!app.isLateByBurst(calledAt, error) || !error.message.startsWith('the transaction'))
            this.cluster.checkFailure(app, 'a write', calledAt, error);
        });
    }
  }

  /** The reader lives outside of the processes, so that it outlives their crashes. */
  async #roam(reader: Reader): Promise<void> {
    const cluster = this.cluster;
    const { random } = cluster.sim;
    const { world } = cluster;
    for (;;) {
      await world.sleep(random.between(0, 300));
      const app =
        cluster.liveApps.find(({ node }) => node.id === reader.home) ?? random.shuffle(cluster.liveApps)[0];
      if (app === undefined) continue;
      const events = app.smalti.map<number>(MAP).watch({ from: reader.last?.[reader.resumesBy] ?? 0 });
      const moved = new AbortController();
      this.target = app;
      cluster.count('resumes');
      const stayMs = random.between(0, reader.home === null ? 1_000 : 10_000);
      await Promise.race([this.#read(reader, app, events, moved.signal), world.sleep(stayMs)]);
      moved.abort();
      const hangs = world.sleep(1).then(() => 'hangs');
      if ((await Promise.race([events.return?.(), hangs])) === 'hangs' && app.isRunning)
        cluster.report('return() of a watch waits for the next change');
    }
  }

  /** Reads slowly at times, and may stop after any event, even between two changes of one write. */
  async #read(
    reader: Reader,
    app: App,
    events: AsyncIterable<MapChange<number>>,
    moved: AbortSignal,
  ): Promise<void> {
    const { random } = this.cluster.sim;
    let isFirst = true;
    for await (const event of events) {
      if (moved.aborted) return;
      if (isFirst && reader.resumesBy === 'at' && event.at === reader.last?.at) {
        // When a reader resumes at a write, it receives all changes of that write again.
        reader.received = this.#countUpTo(event.at - 1);
        this.cluster.count('repeated writes');
      }
      isFirst = false;
      this.#check(reader, app, event);
      if (random.chance(0.02)) return;
      if (random.chance(0.02)) await app.sleep(random.between(0, 300));
    }
    if (app.isOpen && !moved.aborted) this.cluster.report(`a watch on ${app.id} ended by itself`);
  }

  #check(reader: Reader, app: App, event: MapChange<number>): void {
    const cluster = this.cluster;
    const who = `a reader by ${reader.resumesBy} on ${app.id}, after ${reader.last?.position},`;
    if (event.type === 'set' || event.type === 'delete') {
      const [got, logged] = [event, this.#log[reader.received++]].map(describe);
      if (got !== logged)
        cluster.report(`${who} received ${got}, but the next change in the log is ${logged}`);
      applyTo(reader.copy, event);
      cluster.count('changes');
    } else {
      const count = this.#countUpTo(event.at);
      const skipped = this.#log.slice(reader.received, count);
      const isGap = (this.#log[reader.received - 1]?.at ?? 0) < app.appliedFrom;
      if (event.at < (reader.last?.at ?? 0)) cluster.report(`${who} received the older state of ${event.at}`);
      if (skipped.length > 0 && skipped[0]?.type !== 'clear' && !isGap)
        cluster.report(`${who} missed ${describe(skipped[0])}, which its process had kept`);
      if (isGap && reader.last !== null) cluster.count('states after a snapshot');
      reader.received = count;
      reader.copy.clear();
      if (event.type === 'lagged') for (const [key, value] of event.state) reader.copy.set(key, value);
    }
    // While the changes of a write are being delivered again, the copy already has that write's later changes. Compare only between
    // writes.
    const isWhole = this.#log[reader.received]?.at !== event.at;
    if (isWhole && (event.type !== 'set' || reader.received % 16 === 0)) {
      const [copy, logged] = [reader.copy, this.#stateAfter(reader.received)].map(textOf);
      if (copy !== logged)
        cluster.report(`${who} has the copy ${copy} at ${event.at}, but the log implies ${logged}`);
    }
    reader.last = event;
  }

  #countUpTo(at: number): number {
    return this.#log.findLastIndex((change) => change.at <= at) + 1;
  }
}

function applyTo(state: Map<string, number>, { type, key = '', value = 0 }: Logged): void {
  if (type === 'set') state.set(key, value);
  else if (type === 'delete') state.delete(key);
  else state.clear();
}

function describe(change: Logged | undefined): string {
  return change === undefined ? 'none' : `[${change.at} ${change.type} ${change.key} ${change.value}]`;
}

function textOf(state: ReadonlyMap<string, number>): string {
  return JSON.stringify([...state].sort());
}
