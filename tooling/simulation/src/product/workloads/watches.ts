import type { MapChange } from '@smalti/collections';
import type { KvStep } from '@smalti/keyspace/internal';
import { type App, collect } from '../app.ts';
import type { Cluster } from '../cluster.ts';
import type { Entry } from '../observed-machine.ts';
import type { RunningWorkload, Workload } from '../plan.ts';

const MAP_NAME = 'items';
const KEYS = ['k0', 'k1', 'k2', 'k3', 'k4', 'k5', 'k6', 'k7'];
/**
 * One log entry removes up to eight expired keys. With fewer, each key is removed by the first entry after
 * its deadline.
 */
const EXPIRING_KEYS = KEYS.slice(0, 6);
/**
 * The longest time for which each reader stays in one process. A long stay meets snapshots, and a short one
 * stale nodes.
 */
const READER_STAYS_MS = [1_000, 1_000, 10_000, 10_000, 10_000];
const NEVER = Number.POSITIVE_INFINITY;

/** A change of the map, derived from a command in the log. */
interface LoggedChange {
  readonly at: number;
  readonly type: 'set' | 'delete' | 'clear';
  readonly key?: string;
  readonly value?: number;
  /** The group time at which the key expires. */
  readonly deadline?: number;
}

/** A consumer that keeps a copy of the map in a database of its own, and moves from process to process. */
interface Reader {
  readonly resumesBy: 'position' | 'at';
  readonly stayMs: number;
  readonly copy: Map<string, number>;
  /**
   * The number of logged changes that the reader has received. It is infinite while its position belongs to
   * another cluster.
   */
  received: number;
  last: MapChange<number> | null;
  owner: App | null;
}

/**
 * Writes to a map, and watches it with readers that resume in any process and after a restore. Each event is
 * compared with the log.
 */
export const workload: Workload = {
  situations: ['watched change', 'expiry', 'repeated write', 'state after a snapshot'],
  create: (cluster) => new WatchWorkload(cluster),
};

class WatchWorkload implements RunningWorkload {
  target: App | undefined;
  readonly #cluster: Cluster;
  readonly #readers: readonly Reader[];
  #changes: LoggedChange[];
  /** The keys of the map, with the group time at which each expires; null before the first entry. */
  #expiries: Map<string, number> | null = null;
  #lastValue = 0;

  constructor(cluster: Cluster) {
    const earlier = cluster.world.externalData.get('watches') as WatchWorkload | undefined;
    cluster.world.externalData.set('watches', this);
    this.#cluster = cluster;
    this.#changes = earlier === undefined ? [] : earlier.#changes;
    this.#readers = READER_STAYS_MS.map((stayMs, i) => {
      const [resumesBy, last] = [
        i % 2 === 0 ? 'position' : 'at',
        earlier === undefined ? null : earlier.#readers[i]?.last,
      ] as const;
      // Only a position that names its cluster is safe to use after a restore.
      const isKept = resumesBy === 'position' && last?.position.includes('@') === true;
      return {
        resumesBy,
        stayMs,
        copy: new Map(),
        owner: null,
        ...(isKept ? { last, received: NEVER } : { last: null, received: 0 }),
      };
    });
  }

  run(app: App): Promise<unknown> {
    const cluster = this.#cluster;
    // A process keeps many changes only from its first watch on, so open and close a watch now.
    void app.smalti.map(MAP_NAME).watch().return?.();
    // After a restore, the readers with a long stay wait until the new log has an entry at their old
    // position.
    const isFree = ({ owner, received, last, stayMs }: Reader) =>
      !owner?.isAlive &&
      (received !== NEVER ||
        stayMs === READER_STAYS_MS[0] ||
        (this.#expiries !== null && (this.#changes.at(-1)?.at ?? 0) > (last?.at ?? 0)));
    const adopt = async (stayMs: number): Promise<void> => {
      const [reader] = app.random.shuffle(
        this.#readers.filter((each) => each.stayMs === stayMs && isFree(each)),
      );
      if (reader !== undefined) await this.#follow(reader, app, app.sleep(app.random.between(0, stayMs)));
    };
    return Promise.all([
      app.loop(
        () => cluster.scalePause(cluster.hasSoloFault ? 400 : 800),
        () => this.#write(app),
      ),
      ...[...new Set(READER_STAYS_MS)].map((stayMs) =>
        app.loop(
          () => cluster.scalePause(600),
          () => adopt(stayMs),
        ),
      ),
    ]);
  }

  observe({ index, time, command, result }: Entry): void {
    if (this.#expiries === null) {
      // A restored cluster shares the entries before its first one with the old cluster.
      this.#changes = this.#changes.filter(({ at }) => at < index);
      this.#expiries = this.#stateAfter(this.#changes.length, 'deadline');
    }
    const expired = [...this.#expiries].filter(([, deadline]) => deadline <= time);
    for (const [key] of expired.sort(([a, x], [b, y]) => x - y || a.localeCompare(b))) {
      this.#cluster.world.count('expiry');
      this.#recordChange({ at: index, type: 'delete', key });
    }
    if (command === undefined || result?.kind === 'error') return;
    for (const step of command.op === 'transaction' ? command.steps : [command])
      this.#apply(step, index, time);
  }

  async check(app: App): Promise<void> {
    const { world } = this.#cluster;
    const caughtUp = world.eventually('watches-miss-nothing', 10_000, () => {
      if ([...(this.#expiries?.values() ?? [])].some(Number.isFinite)) return 'a key has not expired';
      const stale = this.#readers.find(({ received }) => received !== this.#changes.length);
      return stale === undefined ? null : `a reader has ${stale.received} of ${this.#changes.length} changes`;
    });
    await Promise.all(this.#readers.map((reader) => this.#follow(reader, app, caughtUp, 0)));
    const [stored, logged] = [
      new Map(await collect(app.smalti.map<number>(MAP_NAME))),
      this.#stateAfter(this.#changes.length),
    ].map(formatState);
    if (stored !== logged)
      world.fail('watches-miss-nothing', `the map holds ${stored}, but the log implies ${logged}`);
  }

  #apply(step: KvStep, at: number, time: number): void {
    if (step.op === 'hset' && step.key === MAP_NAME) {
      const deadline = typeof step.expiry === 'string' ? NEVER : time + Number(step.expiry);
      for (const [key, value] of step.items)
        this.#recordChange({ at, type: 'set', key, value: Number(value), deadline });
    } else if (step.op === 'hdel' && step.key === MAP_NAME) {
      for (const key of step.fields)
        if (this.#expiries?.has(key)) this.#recordChange({ at, type: 'delete', key });
    } else if (step.op === 'del' && step.keys.includes(MAP_NAME) && this.#expiries?.size !== 0) {
      this.#recordChange({ at, type: 'clear' });
    }
  }

  #recordChange(change: LoggedChange): void {
    this.#changes.push(change);
    applyTo(this.#expiries as Map<string, number>, change, 'deadline');
  }

  #stateAfter(count: number, field: 'value' | 'deadline' = 'value'): Map<string, number> {
    const state = new Map<string, number>();
    let first = Math.min(count, this.#changes.length);
    while (first > 0 && this.#changes[first - 1]?.type !== 'clear') first--;
    for (const change of this.#changes.slice(first, count)) applyTo(state, change, field);
    return state;
  }

  #write(app: App): Promise<unknown> {
    const { random, smalti } = app;
    const [map, other] = [smalti.map<number>(MAP_NAME), smalti.map<number>('other')];
    const some = (keys: readonly string[]): string[] => random.shuffle(keys).slice(0, 1 + random.below(4));
    const entries = (keys: readonly string[]) => some(keys).map((key) => [key, ++this.#lastValue] as const);
    const transact = () =>
      smalti.transaction((tx) => {
        for (const each of [other, map, other, map]) tx.on(each).extend(entries(KEYS));
      });
    const write = random.pick<() => Promise<unknown>>([
      () => map.set(random.pick(KEYS), ++this.#lastValue),
      () => map.extend(entries(KEYS)),
      () => map.extend(entries(EXPIRING_KEYS), { ttlMs: 50 + random.below(800) }),
      () => (random.chance(0.1) ? map.clear() : map.delete(some(KEYS))),
      transact,
    ]);
    // A transaction's timeout also runs while it waits behind a burst of its own process.
    return app.attemptStrictly(write(), (_, isLate) => isLate && write === transact);
  }

  /**
   * Reads until `stay` resolves. With the probability `lapses` per event, it stops or pauses, even between
   * two changes of one write.
   */
  async #follow(reader: Reader, app: App, stay: Promise<void>, lapses = 0.02): Promise<void> {
    const { world } = this.#cluster;
    const events = app.smalti.map<number>(MAP_NAME).watch({ from: reader.last?.[reader.resumesBy] ?? 0 });
    let [isFirst, hasMoved] = [true, false];
    const read = async (): Promise<void> => {
      for await (const event of events) {
        if (!app.isAlive) await app.halt();
        if (hasMoved) return;
        if (isFirst && reader.resumesBy === 'at' && event.at === reader.last?.at) {
          // When a reader resumes at a write, it receives all changes of that write again.
          reader.received = this.#countUpTo(event.at - 1);
          world.count('repeated write');
        }
        isFirst = false;
        this.#checkEvent(reader, app, event);
        if (app.random.chance(lapses)) return;
        if (app.random.chance(lapses)) await app.sleep(app.random.between(0, 300));
      }
      await app.sleep(1);
      if (app.isOpen && !hasMoved) world.fail('watches-miss-nothing', `a watch on ${app.id} ended by itself`);
    };
    [reader.owner, this.target] = [app, app];
    await Promise.race([app.runThroughOutages('watches-miss-nothing', read()), stay]);
    [reader.owner, hasMoved] = [null, true];
    // A long chain of promises continues after the next event, so one timer would not be enough.
    const hangs = app
      .sleep(1)
      .then(() => app.sleep(1))
      .then(() => 'hangs');
    if ((await Promise.race([events.return?.(), hangs])) === 'hangs')
      world.fail('nothing-is-left', 'return() of a watch waits for the next change');
  }

  #checkEvent(reader: Reader, app: App, event: MapChange<number>): void {
    const { world, durable, machines } = this.#cluster;
    const fail = (text: string) =>
      world.fail(
        'watches-miss-nothing',
        `a reader by ${reader.resumesBy} on ${app.id}, after ${reader.last?.position}, ${text}`,
      );
    if (event.type === 'set' || event.type === 'delete') {
      const [got, logged] = [event, this.#changes[reader.received++]].map(formatChange);
      if (got !== logged) fail(`received ${got}, but the next change in the log is ${logged}`);
      applyTo(reader.copy, event);
      world.count('watched change');
    } else {
      const count = this.#countUpTo(event.at);
      const [skipped] = this.#changes.slice(reader.received, count);
      const nodes = app.isMember ? [app.host.name] : durable.map(({ id }) => id);
      const isGap = nodes.some(
        (id) => (this.#changes[reader.received - 1]?.at ?? 0) < (machines.get(id)?.keptFrom ?? NEVER),
      );
      if (reader.received !== NEVER && event.at < (reader.last?.at ?? 0))
        fail(`received the older state of ${event.at}`);
      if (skipped !== undefined && skipped.type !== 'clear' && !isGap)
        fail(`missed ${formatChange(skipped)}, which its node had kept`);
      if (isGap && reader.last !== null) world.count('state after a snapshot');
      reader.received = count;
      reader.copy.clear();
      if (event.type === 'lagged') for (const [key, value] of event.state) reader.copy.set(key, value);
    }
    // While the changes of a write are delivered again, the copy already has that write's later changes.
    // Compare only between writes.
    const isWhole = this.#changes[reader.received]?.at !== event.at;
    if (isWhole && (event.type !== 'set' || reader.received % 16 === 0)) {
      const [copy, logged] = [reader.copy, this.#stateAfter(reader.received)].map(formatState);
      if (copy !== logged) fail(`has the copy ${copy} at ${event.at}, but the log implies ${logged}`);
    }
    reader.last = event;
  }

  #countUpTo(at: number): number {
    return this.#changes.findLastIndex((change) => change.at <= at) + 1;
  }
}

function applyTo(
  state: Map<string, number>,
  change: LoggedChange,
  field: 'value' | 'deadline' = 'value',
): void {
  const { type, key = '' } = change;
  if (type === 'set') state.set(key, change[field] ?? 0);
  else if (type === 'delete') state.delete(key);
  else state.clear();
}

function formatChange(change: LoggedChange | undefined): string {
  return change === undefined ? 'none' : `[${change.at} ${change.type} ${change.key} ${change.value}]`;
}

function formatState(state: ReadonlyMap<string, number>): string {
  return JSON.stringify([...state].sort());
}
