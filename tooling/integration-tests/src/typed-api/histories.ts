import type { CallOptions, ReplicatedMap } from '@smalti/collections';
import { SESSION_IDLE_MS, SESSION_STEP_MS, SmaltiError } from '@smalti/core';
import type { Member } from '@smalti/node';
import {
  checkLinearizability,
  HistoryRecorder,
  type KvInput,
  type KvOutput,
  kvModel,
  type OperationHandle,
} from '@smalti/simulator';
import {
  type App,
  type AppCluster,
  BaseWorkload,
  type Entry,
  memberOf,
  type Workload,
} from './app-cluster.ts';
import { loseReplies } from './client-disruptions.ts';

const MAP = 'registers';
const KEYS = ['a', 'b', 'c'];
const COUNTER = 'counter';
/** Both keys of this map are always written together. */
const PAIR = 'pair';
/** This many entries of 1 kB exceed what a node sends to a client's `mirror()` copy before it needs new flow-control credit. */
const BULK_ENTRIES = 600;
const MAX_WAKE_MS = 10_000;

/**
 * A write to a register. The value written is the write's index in the list of all writes, so the write can be recognized in the log and
 * in reads.
 */
interface Write {
  readonly app: App;
  readonly recorded: OperationHandle<KvOutput>;
  /** The write's position among the applied writes, from 1; 0 until it is applied. */
  rank: number;
  outcome: 'pending' | 'acknowledged' | 'not-applied' | 'unknown';
}

/** The state of the program in one process. */
interface Caller {
  readonly app: App;
  readonly map: ReplicatedMap<number>;
  /** For each key: the process's last write, and the highest `rank` of any write that the process has seen. */
  readonly written: Map<string, Write>;
  readonly seen: Map<string, number>;
  isMirrored: boolean;
}

/**
 * Every process pipelines reads, writes and increments, and abandons some of them. The history must be linearizable. The log must show
 * that each write was applied at most once and in call order, consistently with the outcome that its caller received.
 */
export class HistoryWorkload extends BaseWorkload implements Workload {
  readonly promise = 'linearizable';
  readonly troubles = [
    () => this.#fillMemory(),
    () => this.#expireSessions(),
    () => this.#writeBulk(),
    () => this.#putWhileAway(),
  ];
  readonly #recorder: HistoryRecorder<KvInput, KvOutput>;
  readonly #writes: Write[] = [];
  readonly #callers = new Map<App, Caller>();
  readonly #lastApplied = new Map<App, number>();
  #applied = 0;

  constructor(cluster: AppCluster) {
    super(cluster);
    this.#recorder = new HistoryRecorder({ now: () => cluster.sim.now });
  }

  start(app: App): void {
    const cluster = this.cluster;
    const { random } = cluster.sim;
    const map = app.smalti.map<number>(MAP);
    const caller: Caller = { app, map, written: new Map(), seen: new Map(), isMirrored: false };
    this.#callers.set(app, caller);
    void map.mirror({ timeoutMs: 60_000 }).then(
      () => Object.assign(caller, { isMirrored: true }),
      () => {},
    );
    cluster.spawn(app, async () => {
      for (await app.sleep(0); app.isOpen && !this.isQuiet; await app.sleep(random.between(0, 150)))
        await Promise.all(Array.from({ length: 1 + random.below(6) }, () => this.#call(caller)));
    });
    // Weak reads continue while the other calls wait for a leader.
    cluster.spawn(app, async () => {
      for (await app.sleep(0); app.isOpen && !this.isQuiet; await app.sleep(200))
        await this.#getWeak(caller, random.pick(KEYS)).catch(() => {});
    });
  }

  observe({ command, result }: Entry): void {
    if (command?.op !== 'hset' || command.key !== MAP || result?.kind === 'error') return;
    const [[key = '', text] = []] = command.items;
    const [cluster, value] = [this.cluster, Number(text)];
    const write = this.#writes[value];
    if (!KEYS.includes(key) || write === undefined) return;
    if (write.rank > 0) cluster.report(`write ${value} of ${write.app.id} was applied twice`);
    else if (write.outcome === 'not-applied') this.#reportRefused(value);
    else if (value < (this.#lastApplied.get(write.app) ?? 0))
      cluster.report(`write ${value} of ${write.app.id} was applied after a later one`);
    this.#lastApplied.set(write.app, value);
    write.rank = ++this.#applied;
  }

  async finish(): Promise<void> {
    const cluster = this.cluster;
    this.isQuiet = true;
    await cluster.recover();
    // The linearizability search is much faster without the writes that the log shows to be lost.
    for (const { outcome, rank, recorded } of this.#writes)
      if (outcome === 'unknown' && rank === 0) recorded.failed();
    const verdict = checkLinearizability(kvModel, this.#recorder.history());
    if (verdict.outcome === 'violation')
      cluster.report(`the history is not linearizable:\n${verdict.lines.join('\n')}`);
    if (verdict.outcome === 'unknown') cluster.report(`the check of ${verdict.keys} was inconclusive`);
  }

  async #call(caller: Caller): Promise<void> {
    const cluster = this.cluster;
    const { random, now: calledAt } = cluster.sim;
    const key = random.pick(KEYS);
    const patience = random.chance(0.1) ? this.#impatience(caller.app) : null;
    const options = patience ?? {};
    const calls = [
      () => this.#set(caller, key, options),
      () => this.#set(caller, key, options),
      () => this.#get(caller, key, options),
      () => this.#get(caller, key, options),
      () => this.#increment(caller, options),
      () => this.#usePair(caller),
    ];
    try {
      await random.pick(calls)();
    } catch (error) {
      if (!(error instanceof SmaltiError)) throw error;
      cluster.count(`errors with ${error.code}`);
      // A node that stops gracefully can make a read fail with `OVERTAKEN`.
      if (patience === null && error.code !== 'OVERTAKEN' && !caller.app.isLateByBurst(calledAt, error))
        cluster.checkFailure(caller.app, 'a call', calledAt, error);
    }
  }

  /** Returns options with which a call may be abandoned while it is in flight. */
  #impatience(app: App): CallOptions {
    const { sim, callMs } = this.cluster;
    const timeoutMs = Math.ceil(sim.random.between(0, callMs));
    if (sim.random.chance(0.5)) return { timeoutMs };
    const abort = new AbortController();
    void app.sleep(timeoutMs).then(() => abort.abort());
    return { signal: abort.signal };
  }

  async #set(caller: Caller, key: string, options: CallOptions): Promise<void> {
    const { app, map } = caller;
    const value = this.#writes.length;
    const recorded = this.#recorder.begin(app.id, { op: 'set', key, value: String(value) });
    const write: Write = { app, recorded, rank: 0, outcome: 'pending' };
    this.#writes.push(write);
    caller.written.set(key, write);
    try {
      await map.set(key, value, options);
    } catch (error) {
      write.outcome = (error as SmaltiError).outcome === 'unknown' ? 'unknown' : 'not-applied';
      if (write.outcome === 'not-applied') recorded.failed();
      if (write.outcome === 'not-applied' && write.rank > 0) this.#reportRefused(value);
      throw error;
    }
    write.outcome = 'acknowledged';
    recorded.ok(null);
    this.cluster.count('writes');
    if (write.rank === 0)
      this.cluster.report(`write ${value} of ${app.id} was acknowledged, but is not in the log`);
    this.#see(caller, key, value);
    if (caller.isMirrored && app.isOpen && this.#rankOf(map.peek(key)) < write.rank)
      this.cluster.report(`the mirror of ${app.id} is behind its own write`);
  }

  async #get(caller: Caller, key: string, options: CallOptions): Promise<void> {
    const { app, map } = caller;
    const [earlier, firstLater] = [caller.written.get(key), this.#writes.length];
    const recorded = this.#recorder.begin(app.id, { op: 'get', key });
    const value = await map.get(key, options);
    recorded.ok(value === undefined ? null : String(value));
    this.cluster.count('reads');
    this.#see(caller, key, value);
    if (value !== undefined && value >= firstLater && this.#writes[value]?.app === app)
      this.cluster.report(`a read of ${app.id} saw write ${value}, which was called after it`);
    if (earlier?.outcome === 'acknowledged' && this.#rankOf(value) < earlier.rank)
      this.cluster.report(`a read of ${app.id} missed a write that was called before it`);
  }

  async #getWeak(caller: Caller, key: string): Promise<void> {
    const seen = caller.seen.get(key) ?? 0;
    const value = await caller.map.get(key, { consistency: 'weak' });
    if (this.#rankOf(value) < seen) this.cluster.report(`a weak read of ${caller.app.id} went back in time`);
    this.#see(caller, key, value);
  }

  async #increment({ app }: Caller, options: CallOptions): Promise<void> {
    const recorded = this.#recorder.begin(app.id, { op: 'incr', key: COUNTER, by: 1 });
    try {
      recorded.ok((await app.smalti.cell<number>(COUNTER).increment(1, options)).value);
    } catch (error) {
      if ((error as SmaltiError).outcome !== 'unknown') recorded.failed();
      throw error;
    }
  }

  async #usePair({ app }: Caller): Promise<void> {
    const { random } = this.cluster.sim;
    const pair = app.smalti.map<number>(PAIR);
    if (random.chance(0.5)) {
      const value = random.below(1e6);
      await pair.extend(['x', 'y'].map((key) => [key, value]));
      return;
    }
    let isTorn = false;
    await app.smalti.transaction(async (tx) => {
      isTorn = (await tx.on(pair).get('x')) !== (await tx.on(pair).get('y'));
    });
    if (isTorn) this.cluster.report(`a read-only transaction of ${app.id} saw half of a write`);
  }

  #rankOf(value: number | undefined): number {
    return this.#writes[value ?? -1]?.rank ?? 0;
  }

  #see({ seen }: Caller, key: string, value: number | undefined): void {
    seen.set(key, Math.max(seen.get(key) ?? 0, this.#rankOf(value)));
  }

  #reportRefused(value: number): void {
    this.cluster.report(`write ${value} failed as not applied, but is in the log`);
  }

  /**
   * Makes one node act as if it were out of memory. A write that another node has already applied is then resent to this node, which
   * rejects it.
   */
  async #fillMemory(): Promise<string> {
    const cluster = this.cluster;
    const { sim } = cluster;
    if (cluster.shape.isEmbedded) return 'no node has clients';
    await cluster.recover();
    const node = sim.random.pick(cluster.nodes);
    const member = memberOf(node) as Member;
    cluster.disturb();
    Object.defineProperty(member, 'memory', { value: { full: [node.id] }, configurable: true });
    for (let i = 0; i < 20; i++) {
      await loseReplies(cluster, sim.random.pick(cluster.liveApps));
      await cluster.world.sleep(sim.random.between(0, cluster.callMs));
    }
    Reflect.deleteProperty(member, 'memory');
    return `${node.id} alone had no memory left`;
  }

  /** Ages the client sessions by an hour while one process is cut off with writes in flight. */
  async #expireSessions(): Promise<string> {
    const cluster = this.cluster;
    const { sim } = cluster;
    await cluster.recover();
    const app = sim.random.pick(cluster.liveApps.filter(({ node }) => node !== cluster.leader));
    const writer = cluster.liveApps.find((other) => other !== app) as App;
    cluster.disturb();
    cluster.isolate(app.node);
    for (let ms = 0; ms <= SESSION_IDLE_MS + 2 * SESSION_STEP_MS; ms += SESSION_STEP_MS) {
      for (const node of sim.nodes) node.wall.offset += SESSION_STEP_MS;
      await cluster.world.sleep(100);
      await cluster.resultOf(
        'a write',
        writer.smalti
          .cell('probe')
          .set(ms)
          .catch(() => {}),
      );
    }
    cluster.sim.network.heal();
    return `the session of ${app.id} expired`;
  }

  /** A job arrives while the only worker of its queue reconnects, and nothing else would wake that worker. */
  async #putWhileAway(): Promise<string> {
    const cluster = this.cluster;
    await cluster.recover();
    const [worker, producer] = cluster.sim.random.shuffle(cluster.liveApps) as [App, App];
    const taken = worker.smalti.queue('wake').take();
    await cluster.world.sleep(2 * cluster.callMs);
    cluster.disturb();
    if (!worker.isMember) cluster.sim.network.partition([[worker.host.name]]);
    await cluster.resultOf('a put', producer.smalti.queue('wake').put(1));
    await cluster.world.sleep(cluster.callMs);
    cluster.sim.network.heal();
    await loseReplies(cluster, worker);
    const isDone = taken.then((job) => job?.done()).then(() => true);
    if (!(await cluster.resultOf('a job', Promise.race([isDone, cluster.world.sleep(MAX_WAKE_MS)]))))
      cluster.report(`${worker.id} did not wake for a job that was put while it was away`);
    return `a job was put while ${worker.id} was away`;
  }

  async #writeBulk(): Promise<string> {
    const cluster = this.cluster;
    await cluster.recover();
    const app = cluster.sim.random.pick(cluster.liveApps);
    const map = app.smalti.map<string>(MAP);
    const keys = Array.from({ length: BULK_ENTRIES }, (_, i) => `bulk ${i}`);
    const write = async (): Promise<void> => {
      await map.extend(keys.map((key) => [key, 'x'.repeat(1_000)]));
      if (this.#callers.get(app)?.isMirrored && keys.some((key) => map.peek(key) === undefined))
        cluster.report(`the mirror of ${app.id} is behind its own write`);
      await map.delete(keys);
    };
    await cluster.resultOf('a bulk write', write());
    return `${app.id} wrote more than its mirror receives at once`;
  }
}
