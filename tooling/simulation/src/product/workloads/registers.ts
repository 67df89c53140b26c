import { SmaltiError } from '@smalti/core';
import type { OperationHandle } from '@smalti/simulator';
import type { CallOptions, ReplicatedMap } from 'smalti';
import type { App } from '../app.ts';
import { canBeCalm } from '../calm.ts';
import type { Cluster } from '../cluster.ts';
import { History } from '../history.ts';
import type { Entry } from '../observed-machine.ts';
import type { RunningWorkload, Workload } from '../plan.ts';

const FIELDS = [' a', ' b', ' c'];
/**
 * This many entries of 1 kB exceed what a node sends to a client's mirror before it needs new flow-control
 * credit.
 */
const BULK_ENTRIES = 600;

/**
 * A write to a field of the map. Its value is its index in the list of all writes, so that the log and the
 * reads identify it.
 */
interface Write {
  readonly app: App;
  readonly recorded: Pick<OperationHandle<never>, 'failed'>;
  /** The write's position among the applied writes, from 1; 0 until it is applied. */
  rank: number;
  outcome: 'unknown' | 'acknowledged' | 'not-applied';
}

/** The state of the workload in one process. */
interface Caller {
  readonly app: App;
  readonly map: ReplicatedMap<number>;
  /**
   * For each field: the process's last write, and the highest `rank` of any write that the process has seen.
   */
  readonly written: Map<string, Write>;
  readonly seen: Map<string, number>;
  isMirrored: boolean;
}

/**
 * Pipelines calls on the fields of a map and on cells, and abandons some of them. The history must be
 * linearizable. The log must show that each write to the map was applied at most once and in call order, and
 * as the outcome that its caller received says.
 */
export const workload: Workload = {
  situations: [
    'call field set',
    'call field get',
    'call cell cas',
    'abandoned call',
    'error UNKNOWN_OUTCOME',
  ],
  faults: { 'bulk-write': { suits: canBeCalm } },
  create: (cluster) => new RegisterWorkload(cluster),
};

class RegisterWorkload implements RunningWorkload {
  readonly faults = { 'bulk-write': () => this.#writeBulk() };
  readonly #cluster: Cluster;
  readonly #name: string;
  readonly #fieldHistory: History;
  readonly #cellHistory: History;
  readonly #writes: Write[] = [];
  readonly #callers = new Map<App, Caller>();
  readonly #lastApplied = new Map<App, number>();
  #appliedCount = 0;
  #lastCellValue = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#name = `${cluster.prefix}registers`;
    this.#fieldHistory = new History(cluster, 'field');
    this.#cellHistory = new History(cluster, 'cell');
  }

  run(app: App): Promise<unknown> {
    const cluster = this.#cluster;
    const caller = this.#createCaller(app);
    this.#callers.set(app, caller);
    const mirror = async (): Promise<void> => {
      app.signal.addEventListener('abort', (await caller.map.mirror({ timeoutMs: 60_000 })).close);
      caller.isMirrored = true;
    };
    // A solo fault is short, and must meet calls in flight.
    const pauseMs = () => cluster.scalePause(cluster.hasSoloFault ? 150 : 800);
    const pipeline = () =>
      Promise.all(Array.from({ length: 1 + app.random.below(6) }, () => this.#makeRandomCall(caller)));
    // Weak reads continue while the other calls wait for a leader.
    return Promise.all([
      app.attempt(mirror()),
      app.loop(pauseMs, pipeline),
      app.loop(pauseMs, () => this.#getWeak(caller)),
    ]);
  }

  observe({ command, result }: Entry): void {
    if (command?.op !== 'hset' || command.key !== this.#name || result?.kind === 'error') return;
    const [[field = '', text] = []] = command.items;
    const [{ world }, value] = [this.#cluster, Number(text)];
    const write = this.#writes[value];
    if (!this.#fieldHistory.keys.has(field) || write === undefined) return;
    if (write.rank > 0) world.fail('linearizable', `write ${value} of ${write.app.id} was applied twice`);
    else if (value < (this.#lastApplied.get(write.app) ?? 0))
      world.fail('calls-keep-order', `write ${value} of ${write.app.id} was applied after a later one`);
    this.#lastApplied.set(write.app, value);
    write.rank = ++this.#appliedCount;
    this.#checkOutcome(value, write);
  }

  async check(app: App): Promise<void> {
    const caller = this.#createCaller(app);
    await Promise.all([...this.#fieldHistory.keys].map((field) => this.#get(caller, field, {})));
    await Promise.all([...this.#cellHistory.keys].map((key) => this.#getCell(app, key)));
    // The search is much faster without the writes that the log shows to be lost.
    for (const { outcome, rank, recorded } of this.#writes)
      if (outcome === 'unknown' && rank === 0) recorded.failed();
    this.#fieldHistory.check();
    this.#cellHistory.check();
  }

  #createCaller(app: App): Caller {
    return { app, map: app.smalti.map(this.#name), written: new Map(), seen: new Map(), isMirrored: false };
  }

  async #makeRandomCall(caller: Caller): Promise<unknown> {
    const { app } = caller;
    const field = this.#fieldHistory.key(app, app.random.pick(FIELDS));
    const set = (options: CallOptions) => this.#set(caller, field, options);
    const get = (options: CallOptions) => this.#get(caller, field, options);
    const call = app.random.pick([
      set,
      set,
      get,
      get,
      (options: CallOptions) => this.#useCell(app, options),
      () => this.#usePair(app),
    ]);
    // A node that stops gracefully can make a read fail with `OVERTAKEN`.
    if (app.random.chance(0.9))
      return await app.attemptStrictly(call({}), ({ code }, isLate) => isLate || code === 'OVERTAKEN');
    const [timeoutMs, abort] = [
      Math.ceil(app.random.between(0, this.#cluster.callMs)),
      new AbortController(),
    ];
    if (app.random.chance(0.5)) return await app.attempt(call({ timeoutMs }));
    void app.sleep(timeoutMs).then(() => abort.abort());
    const abandoned = (error: unknown): void => {
      if (!(error instanceof SmaltiError && error.code === 'ABORTED')) throw error;
      this.#cluster.world.count('abandoned call');
    };
    return await app.attempt(call({ signal: abort.signal }).catch(abandoned));
  }

  async #set(caller: Caller, field: string, options: CallOptions): Promise<void> {
    const [{ app, map }, { world }, value] = [caller, this.#cluster, this.#writes.length];
    const recorded = this.#fieldHistory.begin(app, { op: 'set', key: field, value: `${value}` });
    const write: Write = { app, recorded, rank: 0, outcome: 'unknown' };
    this.#writes.push(write);
    caller.written.set(field, write);
    try {
      await map.set(field, value, options);
      write.outcome = 'acknowledged';
    } catch (error) {
      if ((error as SmaltiError).outcome !== 'unknown') write.outcome = 'not-applied';
      if (write.outcome === 'not-applied') recorded.failed();
      throw error;
    } finally {
      this.#checkOutcome(value, write);
    }
    recorded.ok(undefined);
    world.count('call field set');
    this.#recordSeen(caller, field, value);
    if (caller.isMirrored && app.isOpen && this.#rankOf(map.peek(field)) < write.rank)
      world.fail('calls-keep-order', `the mirror of ${app.id} is behind its own write`);
  }

  #checkOutcome(value: number, { app, outcome, rank }: Write): void {
    if (outcome !== (rank > 0 ? 'not-applied' : 'acknowledged')) return;
    const text = rank > 0 ? 'failed as not applied, but is' : 'was acknowledged, but is not';
    this.#cluster.world.fail('linearizable', `write ${value} of ${app.id} ${text} in the log`);
  }

  async #get(caller: Caller, field: string, options: CallOptions): Promise<void> {
    const [{ app, map }, { world }] = [caller, this.#cluster];
    const [earlier, firstLater] = [caller.written.get(field), this.#writes.length];
    const read = async () => (await map.get(field, options))?.toString() ?? null;
    const value = Number((await this.#fieldHistory.record(app, { op: 'get', key: field }, read)) ?? -1);
    this.#recordSeen(caller, field, value);
    if (value >= firstLater && this.#writes[value]?.app === app)
      world.fail('calls-keep-order', `a read of ${app.id} saw write ${value}, which was called after it`);
    if (earlier?.outcome === 'acknowledged' && this.#rankOf(value) < earlier.rank)
      world.fail('calls-keep-order', `a read of ${app.id} missed a write that was called before it`);
  }

  async #getWeak(caller: Caller): Promise<void> {
    const { app, map, seen } = caller;
    const field = this.#fieldHistory.key(app, app.random.pick(FIELDS));
    const rank = seen.get(field) ?? 0;
    const value = await map.get(field, { consistency: 'weak' });
    if (this.#rankOf(value) < rank)
      this.#cluster.world.fail('calls-keep-order', `a weak read of ${app.id} went back in time`);
    this.#recordSeen(caller, field, value);
  }

  #getCell(app: App, key: string, options: CallOptions = {}): Promise<string | null> {
    const read = async () => (await app.smalti.cell<number>(key).get(options))?.toString() ?? null;
    return this.#cellHistory.record(app, { op: 'get', key }, read);
  }

  async #useCell(app: App, options: CallOptions): Promise<void> {
    const [history, key] = [this.#cellHistory, this.#cellHistory.key(app)];
    const [cell, kind] = [app.smalti.cell<number>(key), app.random.pick(['set', 'incr', 'incr', 'cas'])];
    this.#lastCellValue += 1_000;
    const value = this.#lastCellValue;
    if (kind === 'set')
      await history.record(
        app,
        { op: 'set', key, value: `${value}` },
        async () => void (await cell.set(value, options)),
      );
    else if (kind === 'incr')
      await history.record(
        app,
        { op: 'incr', key, by: 1 },
        async () => (await cell.increment(1, options)).value,
      );
    else {
      const expected = await this.#getCell(app, key, options);
      const exchange = () =>
        cell.compareExchange(expected === null ? undefined : Number(expected), value, options);
      await history.record(
        app,
        { op: 'cas', key, expected, value: `${value}` },
        async () => (await exchange()).exchanged,
      );
    }
  }

  /** Both keys of this map are always written together. */
  async #usePair({ smalti, random, id }: App): Promise<void> {
    const [pair, value] = [smalti.map<number>('pair'), random.below(1e6)];
    if (random.chance(0.5)) return void (await pair.extend(['x', 'y'].map((key) => [key, value])));
    let isTorn = false;
    await smalti.transaction(async (tx) => {
      isTorn = (await tx.on(pair).get('x')) !== (await tx.on(pair).get('y'));
    });
    if (isTorn)
      this.#cluster.world.fail('serializable', `a read-only transaction of ${id} saw half of a write`);
  }

  #rankOf(value: number | undefined): number {
    return this.#writes[value ?? -1]?.rank ?? 0;
  }

  #recordSeen({ seen }: Caller, field: string, value: number | undefined): void {
    seen.set(field, Math.max(seen.get(field) ?? 0, this.#rankOf(value)));
  }

  async #writeBulk(): Promise<void> {
    const { app, map, isMirrored } = this.#callers.get(this.#cluster.pickApp()) as Caller;
    const keys = Array.from({ length: BULK_ENTRIES }, (_, i) => `bulk ${i}`);
    await app.smalti.map<string>(this.#name).extend(keys.map((key) => [key, 'x'.repeat(1_000)]));
    if (isMirrored && keys.some((key) => map.peek(key) === undefined))
      this.#cluster.world.fail('calls-keep-order', `the mirror of ${app.id} is behind its own write`);
    await map.delete(keys);
  }
}
