import {
  Collections,
  type KvCommand,
  type KvContext,
  KvMachine,
  type KvResult,
  needsVersion,
} from '@smalti/collections';
import type { ClientSessionId, Snapshot } from '@smalti/core';
import type { Member } from '@smalti/node';
import {
  Cluster,
  type Plan,
  App as ProductApp,
  type PromiseName,
  type World,
} from '@smalti/simulation/product';
import type { SimNode, Simulation } from '@smalti/simulator';
import { TestClient, type TestNode } from 'smalti/internal';

/** A committed log entry. A tick has no command. */
export interface Entry {
  readonly index: number;
  /** Group time. */
  readonly time: number;
  readonly command?: KvCommand;
  readonly result?: KvResult;
  /** The forward jump of group time since the previous entry. It does not count towards the expiry of leases. */
  readonly jumpMs?: number;
}

/** How the test programs reach the typed API: through their own embedded node (`members`), or as remote clients of any node. */
export type BackendName = 'members' | 'clients';

/** Liveness checks fail after this much virtual time. */
const LIMIT_MS = 120_000;
/** Group time counts as having jumped if it advances this much more than virtual time. */
const JUMP_MS = 20;
/** A process that crashes by itself is restarted after this time. */
const RESTART_MS = 200;

/** A state machine that passes every applied entry to the workload's checks. */
class ObservedMachine extends KvMachine {
  /**
   * The first index from which this state machine has applied every entry itself. After a snapshot is installed, the value is infinite
   * until the next entry is applied.
   */
  appliedFrom = Number.POSITIVE_INFINITY;
  observe = (_: Entry): void => {};
  #jumpMs = 0;

  override apply(command: KvCommand, context: KvContext): KvResult {
    const result = super.apply(command, context);
    this.#applied(context, { command, result });
    return result;
  }

  override timeJumped(ms: number, context: KvContext & { readonly version: number }): void {
    if (context.version >= 4) this.#jumpMs = Math.min(ms, context.time - this.time + 100);
    super.timeJumped(ms, context);
  }

  override tick(context: KvContext): void {
    super.tick(context);
    this.#applied(context, { jumpMs: this.#jumpMs });
    this.#jumpMs = 0;
  }

  override installSnapshot(snapshot: Snapshot): void {
    super.installSnapshot(snapshot);
    this.appliedFrom = Number.POSITIVE_INFINITY;
  }

  #applied({ at, time }: KvContext, rest: Pick<Entry, 'command' | 'result' | 'jumpMs'>): void {
    const index = at?.index ?? 0;
    this.appliedFrom = Math.min(this.appliedFrom, index);
    this.observe({ index, time, ...rest });
  }
}

/** One process of a program that uses the typed API. A client shares the fate of the node with the same number. */
export class App extends ProductApp {
  readonly node: TestNode;
  /** When `close()` was called; infinite before. */
  closedAt = Number.POSITIVE_INFINITY;
  /** The time at which `close()` times out. Infinite before `close()` is called, and also if the work has drained in time. */
  timesOutAt = Number.POSITIVE_INFINITY;
  /** When the process's last burst of calls ended; infinite during a burst. */
  backlogUntil = 0;
  /** When the process was first seen to have caught up; infinite until then. */
  readyAt = Number.POSITIVE_INFINITY;
  readonly #cluster: AppCluster;
  #bursts = 0;

  constructor(cluster: AppCluster, host: SimNode, smalti: Collections, isMember: boolean) {
    super(cluster, host, smalti, isMember);
    this.#cluster = cluster;
    this.node = cluster.nodes.find(({ id }) => id.at(-1) === host.name.at(-1)) as TestNode;
  }

  get isRunning(): boolean {
    return this.isAlive && !this.host.process.paused;
  }

  get isOpen(): boolean {
    return this.isAlive && this.closedAt === Number.POSITIVE_INFINITY;
  }

  get hasTimedOut(): boolean {
    return this.#cluster.sim.now >= this.timesOutAt;
  }

  get version(): number {
    return memberOf(this.node)?.group.status().machineVersion.inForce ?? 0;
  }

  /**
   * The highest `appliedFrom` among the nodes that this process may use. From this log index on, none of them has skipped an entry by
   * installing a snapshot.
   */
  get appliedFrom(): number {
    const nodes = this.isMember ? [this.node] : this.#cluster.nodes;
    const machines = nodes.map(({ id }) => this.#cluster.machines.get(id));
    return Math.max(...machines.map((machine) => machine?.appliedFrom ?? Number.POSITIVE_INFINITY));
  }

  /** Returns true if a call has timed out during a burst of this process, which may delay a call beyond its `timeoutMs`. */
  isLateByBurst(calledAt: number, { message }: Error): boolean {
    return this.backlogUntil >= calledAt && message.includes('timed out after');
  }

  /** Makes `count` calls at once, and returns the errors. */
  async burst(count: number, call: (index: number) => Promise<unknown>): Promise<unknown[]> {
    this.#bursts++;
    this.backlogUntil = Number.POSITIVE_INFINITY;
    const results = await Promise.allSettled(Array.from({ length: count }, (_, index) => call(index)));
    if (--this.#bursts === 0) this.backlogUntil = this.#cluster.sim.now;
    return results.flatMap((each) => (each.status === 'rejected' ? [each.reason] : []));
  }
}

/** Returns undefined while the node is down. */
export function memberOf(node: TestNode | undefined): Member | undefined {
  return node?.process?.member as Member | undefined;
}

export async function allOf<T>(items: AsyncIterable<T> | Iterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items) all.push(item);
  return all;
}

/** The program that every process runs, and the checks of its invariants. */
export interface Workload {
  /** The promise under which the workload reports its problems. */
  readonly promise: PromiseName;
  /** Runs the program in a new process. */
  start(app: App): void;
  /** Receives each committed entry once, in log order. */
  observe?(entry: Entry): void;
  /** The process whose failure matters most now, such as the holder of a lock. */
  readonly target?: App | undefined;
  /** Disruptions that only this workload has. Each returns a description of what it did. */
  readonly troubles?: readonly (() => Promise<string>)[];
  /** Called before each disruption. */
  prepare?(): Promise<void>;
  /** Called right after `close()` is called, and again when it has resolved. */
  checkClose?(app: App, hasResolved: boolean): void;
  /** Runs the final checks in a healthy cluster. */
  finish(): Promise<void>;
}

/** The state that every {@link Workload} has. */
export class BaseWorkload {
  protected readonly cluster: AppCluster;
  /** While this is true, the programs start no new work. */
  protected isQuiet = false;

  constructor(cluster: AppCluster) {
    this.cluster = cluster;
  }
}

/** The seed determines the network delay, the limit on calls in flight, and whether the group begins at state machine version 3. */
export function planOf(seed: number, backend: BackendName): Plan {
  const options = {
    timing: { heartbeatMs: 100, electionMinMs: 400, electionMaxMs: 800 },
    checkpoints: { keepBytes: 0 },
    // Computing takes no virtual time, so a burst of calls can outlast a lease only if few calls may be in flight at once.
    limits: { maxHandlePending: seed % 5 === 0 ? 1_024 : 32 },
  };
  const shape = {
    durable: 3,
    ephemeral: 0,
    clients: backend === 'clients' ? 3 : 0,
    isEmbedded: backend === 'members',
    machineVersion: seed % 4 === 2 ? 3 : null,
    hasSmallLimits: false,
    hasArchive: false,
    maxDelayMs: [40, 12, 3][seed % 3] ?? 0,
    options,
  } as const;
  return { seed, shape, workloads: [], faults: [], lanes: 1, isLiveness: false, restores: false };
}

/**
 * Three nodes, each with an {@link App}. Safety is checked always. Liveness is checked while the cluster is calm: from the recovery after
 * a fault until the next fault. A burst and a graceful close are not faults.
 */
export class AppCluster extends Cluster {
  readonly sim: Simulation;
  readonly ids = ['n1', 'n2', 'n3'];
  /** A generous bound on the time that a call takes in a calm cluster, in milliseconds. */
  readonly callMs: number;
  /** When the cluster last recovered from a fault; infinite during a fault. */
  calmSince = Number.POSITIVE_INFINITY;
  /**
   * The time of the last forward jump of group time that happened before the upgrade to state machine version 4. Such a jump ends leases
   * early.
   */
  jumpedAt = Number.NEGATIVE_INFINITY;
  /** When the first operation of state machine version 4 was applied; infinite before. */
  upgradedAt = Number.POSITIVE_INFINITY;
  /** The client sessions, with the times at which they were opened. */
  readonly sessions = new Map<ClientSessionId, number>();
  /** The node that each client has last dialled. */
  readonly dialled = new Map<string, string>();
  /** The newest state machine of each node, even if the node is down. */
  readonly machines = new Map<string, ObservedMachine>();
  readonly workload: Workload;
  #lastIndex = 0;
  /** How far the leader's group time was ahead of the true time at the last check. */
  #leadMs = 0;

  constructor(world: World, workload: (cluster: AppCluster) => Workload) {
    super(world, '', []);
    const { isEmbedded, maxDelayMs, clients } = this.shape;
    this.sim = world.sim;
    this.callMs = 50 + (isEmbedded ? 5 : 7) * maxDelayMs;
    this.workload = workload(this);
    for (const id of this.ids) this.addNode(id, this.ids);
    for (let i = 1; i <= clients; i++) this.addClient(`c${i}`);
    const { sockets } = world.hosts;
    const dial = sockets.dial.bind(sockets);
    sockets.dial = (host, node, events) => {
      this.dialled.set(host.name, node);
      return dial(host, node, events);
    };
  }

  /** The processes that are alive. */
  get liveApps(): App[] {
    return [...this.apps.values()].filter((app) => app.isAlive) as App[];
  }

  /** The leader's group time; null without a leader. */
  get groupTime(): number | null {
    return memberOf(this.leader)?.group.time ?? null;
  }

  /** Counts a situation, so that a test can show that the run has reached it. */
  count(what: string): void {
    this.world.count(what);
  }

  report(problem: string): void {
    this.world.fail(this.workload.promise, problem);
  }

  isCalmSince(time: number): boolean {
    return this.calmSince <= time;
  }

  /** Marks the cluster as no longer calm, which suspends the liveness checks. Must be called before a fault is injected. */
  disturb(): void {
    this.calmSince = Number.POSITIVE_INFINITY;
  }

  /** Runs a part of a process's program, which must not throw. */
  spawn(app: App, program: () => Promise<unknown>): void {
    program().catch((error) => this.report(`the program of ${app.id} threw ${error?.stack ?? error}`));
  }

  /** Reports a call that has failed although the cluster was free of faults and the calling process was open. */
  checkFailure(app: App, what: string, calledAt: number, error: unknown): void {
    if (app.isOpen && this.isCalmSince(calledAt))
      this.report(`${what} failed on ${app.id} without a fault: ${error}`);
  }

  override async start(host: TestNode | TestClient): Promise<void> {
    await super.start(host);
    const group = host instanceof TestClient ? undefined : memberOf(host)?.group;
    const openSession = group?.openSession?.bind(group);
    if (group === undefined || openSession === undefined) return;
    group.openSession = async (options) => {
      const session = await openSession(options);
      this.sessions.set(session, this.sim.now);
      return session;
    };
  }

  /** Returns a node and its client, if it has one. */
  hostsOf(node: TestNode): (TestNode | TestClient)[] {
    return [node, ...this.clients.filter(({ id }) => id.at(-1) === node.id.at(-1))];
  }

  async boot(node: TestNode): Promise<void> {
    for (const host of this.hostsOf(node)) await this.revive(host);
  }

  kill(node: TestNode): void {
    for (const host of this.hostsOf(node)) this.crash(host);
  }

  isolate(node: TestNode): void {
    this.sim.network.partition([this.hostsOf(node).map(({ id }) => id)]);
  }

  async untilLeader(): Promise<Member> {
    await this.waitFor('a leader', () => this.leader !== undefined);
    return memberOf(this.leader) as Member;
  }

  /**
   * Sets all wall clocks ahead, and waits until group time has followed. From state machine version 4 on, such a jump does not end
   * leases, so it does not count as a fault.
   */
  async jumpAhead(ms: number): Promise<string> {
    await this.recover();
    const target = (this.groupTime ?? 0) + ms;
    for (const { host } of this.nodes) host.wall.offset += ms;
    await this.waitFor('group time to jump', () => (this.groupTime ?? 0) >= target);
    this.count('jumps of group time');
    return `all wall clocks were set ahead by ${ms} ms`;
  }

  /** Kills a process from within its own program, and restarts it. */
  crashFromWithin(app: App): void {
    app.host.process.post(0, 'crash', () => {
      this.disturb();
      this.kill(app.node);
      void this.world.sleep(RESTART_MS).then(() => this.boot(app.node));
    });
  }

  waitFor(what: string, holds: () => boolean): Promise<void> {
    return this.world.demand(this.workload.promise, LIMIT_MS, () =>
      holds() ? null : `timed out waiting for ${what}`,
    );
  }

  /** Returns the promise's result. A rejection or a timeout ends the run. */
  async resultOf<T>(what: string, promise: Promise<T>): Promise<T> {
    const timer = this.sim.schedule(LIMIT_MS, 'limit', () => this.report(`timed out waiting for ${what}`));
    promise.catch((error) => this.report(`${what} failed: ${error}`));
    return await promise.finally(() => timer.cancel());
  }

  /**
   * Waits until all nodes are connected, run the newest state machine version that they all support, and have had a write acknowledged.
   * From then on, the cluster counts as calm.
   */
  async recover(): Promise<void> {
    const probe = async (app: App): Promise<void> => {
      const version = Math.min(...this.nodes.map((node) => memberOf(node)?.machine.version ?? 0));
      const isReady = () => memberOf(app.node)?.group.status().bonds.length === 2 && app.version === version;
      const write = () => app.smalti.cell('probe').set(app.id);
      while (!isReady() || !(await write().catch(() => null))) await app.sleep(50);
      app.readyAt = Math.min(app.readyAt, this.sim.now);
    };
    await this.waitFor('all processes to start', () => this.liveApps.length === this.ids.length);
    await this.resultOf('the cluster to recover', Promise.all(this.liveApps.map(probe)));
    this.calmSince = Math.min(this.calmSince, this.sim.now);
  }

  /** Closes a process. Work that outlasts the timeout runs for `lingerMs` more, and then the process exits. */
  async closeApp(app: App, timeoutMs: number, lingerMs: number): Promise<void> {
    app.closedAt = this.sim.now;
    app.timesOutAt = this.sim.now + timeoutMs;
    // A member drains first and closes its node later, because the process of a test node ends with its node.
    const { close } = app.isMember ? Collections.prototype : app.smalti;
    const closed = close.call(app.smalti, { timeoutMs }).then(() => {
      if (!app.hasTimedOut) app.timesOutAt = Number.POSITIVE_INFINITY;
      this.count(app.hasTimedOut ? 'closes that timed out' : 'closes that drained');
      this.workload.checkClose?.(app, true);
    });
    this.workload.checkClose?.(app, false);
    await this.resultOf('close()', closed);
    // A client gets more time, because its close() also waits for its pending writes. A member waits for its pending writes separately,
    // outside the typed API's close().
    const graceMs = app.isMember ? 1_100 : 6_100;
    if (this.sim.now > app.closedAt + timeoutMs + graceMs) this.report('close() outlasted its timeout');
    await this.world.sleep(lingerMs);
    await this.close(app.node);
    if (!app.isMember) this.kill(app.node);
  }

  protected override newMachine(node: string): KvMachine {
    const machine = Object.assign(new ObservedMachine(), { observe: (entry: Entry) => this.#observe(entry) });
    this.machines.set(node, machine);
    return machine;
  }

  protected override runApp(host: SimNode, smalti: Collections, isMember: boolean): void {
    const app = new App(this, host, smalti, isMember);
    this.apps.set(host.name, app);
    this.workload.start(app);
  }

  /** Passes an entry to the workload when it is first applied on any node. */
  #observe(entry: Entry): void {
    if (entry.index <= this.#lastIndex) return;
    this.#lastIndex = entry.index;
    const { now } = this.sim;
    if (entry.command !== undefined && needsVersion(entry.command) >= 4)
      this.upgradedAt = Math.min(this.upgradedAt, now);
    this.#watchGroupTime();
    this.workload.observe?.(entry);
  }

  /**
   * A jump of group time counts as a fault only before state machine version 4, and only if a wall clock is wrong. Even a slow wall
   * clock can cause a forward jump. While the leader knows only the slow clock and its own, group time falls behind. It then jumps ahead
   * when the third node connects.
   */
  #watchGroupTime(): void {
    if (this.sim.nodes.every(({ wall }) => wall.offset === 0)) return;
    const time = this.groupTime;
    if (time === null) return;
    const { now, wallStart } = this.sim;
    const leadMs = time - wallStart - now;
    if (leadMs > this.#leadMs + JUMP_MS && now <= this.upgradedAt) {
      this.jumpedAt = now;
      this.calmSince = Math.max(this.calmSince, now);
    }
    this.#leadMs = leadMs;
  }
}
