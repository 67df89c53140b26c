import {
  type Collections,
  type KvCommand,
  type KvContext,
  KvMachine,
  type KvResult,
  needsVersion,
} from '@smalti/collections';
import { type Clock, type LogFields, type Snapshot, silentLogger } from '@smalti/core';
import { openCollections } from 'smalti';
import { ClientNetwork, SimClient } from '../client/client-network.ts';
import { KvCluster, type KvMember } from '../kv-cluster.ts';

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

/** One process of a program that uses the typed API. A restart makes a new one. */
export class App {
  /** The node id and the number of its process, such as `n1#2`. */
  readonly name: string;
  readonly member: KvMember;
  /** Null if the program uses the node embedded in its own process. */
  readonly client: SimClient | null;
  readonly smalti: Collections;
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

  constructor(cluster: AppCluster, member: KvMember) {
    this.name = `${member.id}#${member.process.epoch}`;
    this.member = member;
    this.#cluster = cluster;
    const warn = (_: string, fields?: LogFields): void => void cluster.warnings.push(fields ?? {});
    const logger = { ...silentLogger, warn };
    this.client = cluster.clients && new SimClient(cluster.clients, member, cluster.ids, logger);
    this.smalti =
      this.client?.smalti ?? openCollections(member.group, member.machine, { ...member.sim.ports, logger });
  }

  get isAlive(): boolean {
    return this.member.process.alive;
  }

  get isRunning(): boolean {
    return this.isAlive && !this.member.process.paused;
  }

  get isOpen(): boolean {
    return this.isAlive && this.closedAt === Number.POSITIVE_INFINITY;
  }

  get hasTimedOut(): boolean {
    return this.member.process.clock.now() >= this.timesOutAt;
  }

  get version(): number {
    return this.member.group.status().machineVersion.inForce;
  }

  /**
   * The highest `appliedFrom` among the nodes that this process may use. From this log index on, none of them has skipped an entry by
   * installing a snapshot.
   */
  get appliedFrom(): number {
    const members = this.client === null ? [this.member] : [...this.#cluster.members.values()];
    return Math.max(...members.map(({ machine }) => (machine as ObservedMachine).appliedFrom));
  }

  /** Resolves after `ms` or when the signal aborts. It never resolves if the process has died. */
  sleep(ms: number, signal?: AbortSignal): Promise<void> {
    return sleep(this.member.process.clock, ms, signal);
  }

  /** Makes `count` calls at once, and returns the errors. */
  async burst(count: number, call: (index: number) => Promise<unknown>): Promise<unknown[]> {
    this.#bursts++;
    this.backlogUntil = Number.POSITIVE_INFINITY;
    const results = await Promise.allSettled(Array.from({ length: count }, (_, index) => call(index)));
    if (--this.#bursts === 0) this.backlogUntil = this.member.process.clock.now();
    return results.flatMap((each) => (each.status === 'rejected' ? [each.reason] : []));
  }
}

export function sleep(clock: Clock, ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const wake = (): void => {
      signal?.removeEventListener('abort', wake);
      resolve();
    };
    clock.setTimer(signal?.aborted ? 0 : ms, wake);
    signal?.addEventListener('abort', wake);
  });
}

export async function allOf<T>(items: AsyncIterable<T> | Iterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items) all.push(item);
  return all;
}

/** The program that every process runs, and the checks of its invariants. */
export interface Workload {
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

/** The seed determines the network delay, the limit on calls in flight, and whether the group begins at state machine version 3. */
export function settingsOf(seed: number) {
  return {
    maxDelayMs: [40, 12, 3][seed % 3] ?? 0,
    // Computing takes no virtual time, so a burst of calls can outlast a lease only if few calls may be in flight at once.
    maxHandlePending: seed % 5 === 0 ? 1_024 : 32,
    upgrades: seed % 4 === 2,
  };
}

/**
 * Three nodes, each with an {@link App}. Safety is checked always. Liveness is checked while the cluster is calm: from the recovery after
 * a fault until the next fault. A burst and a graceful close are not faults.
 */
export class AppCluster extends KvCluster {
  readonly problems = new Set<string>();
  /** How often each situation has occurred, so that a test can show that the run really exercised those situations. */
  readonly counts: Record<string, number> = {};
  /** The fields of all warnings that the typed API has logged. */
  readonly warnings: LogFields[] = [];
  /** A generous bound on the time that a call takes in a calm cluster, in milliseconds. */
  readonly callMs: number;
  /** Processes that start from now on support state machine versions up to this one. */
  codeVersion: number;
  /** When the cluster last recovered from a fault; infinite during a fault. */
  calmSince = Number.POSITIVE_INFINITY;
  /**
   * The time of the last forward jump of group time that happened before the upgrade to state machine version 4. Such a jump ends leases
   * early.
   */
  jumpedAt = Number.NEGATIVE_INFINITY;
  /** When the first operation of state machine version 4 was applied; infinite before. */
  upgradedAt = Number.POSITIVE_INFINITY;
  /** Null unless the programs are clients. */
  readonly clients: ClientNetwork | null;
  readonly workload: Workload;
  readonly #apps = new Map<string, App>();
  readonly #crashed: string[] = [];
  #lastIndex = 0;
  /** How far the leader's group time was ahead of the true time at the last check. */
  #leadMs = 0;

  constructor(seed: number, workload: (cluster: AppCluster) => Workload, backend: BackendName) {
    const { maxDelayMs, maxHandlePending, upgrades } = settingsOf(seed);
    super({
      machine: () =>
        Object.assign(new ObservedMachine(), {
          version: this.codeVersion,
          observe: (entry: Entry) => this.#observe(entry),
        }),
      simulation: { seed, network: { delay: [0.2, maxDelayMs] } },
      join: {
        timing: { heartbeatMs: 100, electionMinMs: 400, electionMaxMs: 800 },
        limits: { maxHandlePending },
      },
    });
    this.clients = backend === 'clients' ? new ClientNetwork(this.sim) : null;
    this.callMs = 50 + (backend === 'clients' ? 7 : 5) * maxDelayMs;
    this.codeVersion = upgrades ? 3 : new KvMachine().version;
    this.workload = workload(this);
  }

  /** The processes that are alive. */
  get apps(): App[] {
    return [...this.#apps.values()].filter((app) => app.isAlive);
  }

  count(what: string): void {
    this.counts[what] = (this.counts[what] ?? 0) + 1;
  }

  report(problem: string): void {
    if (this.problems.size < 10) this.problems.add(`${Math.round(this.sim.now)} ms: ${problem}`);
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
    program().catch((error) => this.report(`the program of ${app.name} threw ${error?.stack ?? error}`));
  }

  /** Reports a call that has failed although the cluster was free of faults and the calling process was open. */
  checkFailure(app: App, what: string, calledAt: number, error: unknown): void {
    if (app.isOpen && this.isCalmSince(calledAt))
      this.report(`${what} failed on ${app.name} without a fault: ${error}`);
  }

  override async boot(...args: Parameters<KvCluster['boot']>): Promise<KvMember> {
    const member = await super.boot(...args);
    member.machine.keepRecentChanges();
    this.clients?.serve(member);
    const app = new App(this, member);
    this.#apps.set(member.id, app);
    this.workload.start(app);
    return member;
  }

  /** Cuts a process off, with its client. */
  override isolate(id: string): void {
    this.sim.network.partition([[id, this.#apps.get(id)?.client?.address ?? id]]);
  }

  /**
   * Sets all wall clocks ahead, and waits until group time has followed. From state machine version 4 on, such a jump does not end
   * leases, so it does not count as a fault.
   */
  async jumpAhead(ms: number): Promise<string> {
    await this.recover();
    const target = (this.leader?.group.time ?? 0) + ms;
    for (const { member } of this.apps) member.sim.wall.offset += ms;
    await this.waitFor('group time to jump', () => (this.leader?.group.time ?? 0) >= target);
    this.count('jumps of group time');
    return `all wall clocks were set ahead by ${ms} ms`;
  }

  /** Resolves after `ms`, whatever happens to the processes. */
  pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.sim.schedule(ms, 'pause', resolve));
  }

  /** Kills a process from within its own program. {@link waitFor} restarts it. */
  crashFromWithin(app: App): void {
    app.member.process.post(0, 'crash', () => {
      this.disturb();
      this.kill(app.member.id);
      this.sim.schedule(RESTART_MS, 'restart', () => this.#crashed.push(app.member.id));
    });
  }

  /** Runs the simulation until `holds` returns true or a problem is found, and reports a timeout. */
  async waitFor(what: string, holds: () => boolean): Promise<void> {
    const end = this.sim.now + LIMIT_MS;
    const isOver = (): boolean => this.problems.size > 0 || holds();
    while (!isOver()) {
      if (!(await this.sim.runUntil(() => this.#crashed.length > 0 || isOver(), end - this.sim.now)))
        this.report(`timed out waiting for ${what}\n${this.show()}`);
      for (const id of this.#crashed.splice(0)) await this.boot(id);
    }
  }

  /** Runs the simulation until the promise has resolved. Returns undefined if a problem was found first. */
  async resultOf<T>(what: string, promise: Promise<T>): Promise<T | undefined> {
    let result: { readonly value: T } | undefined;
    promise.then(
      (value) => {
        result = { value };
      },
      (error) => this.report(`${what} failed: ${error}`),
    );
    await this.waitFor(what, () => result !== undefined);
    return result?.value;
  }

  /**
   * Waits until all nodes are connected, run the newest state machine version that they all support, and have had a write acknowledged.
   * From then on, the cluster counts as calm.
   */
  async recover(): Promise<void> {
    const probe = async (app: App): Promise<void> => {
      const version = Math.min(...this.apps.map(({ member }) => member.machine.version));
      const isReady = () => app.member.group.status().bonds.length === 2 && app.version === version;
      const write = () => app.smalti.cell('probe').set(app.name);
      while (!isReady() || !(await write().catch(() => null))) await app.sleep(50);
      app.readyAt = Math.min(app.readyAt, this.sim.now);
    };
    await this.waitFor('all processes to start', () => this.apps.length === this.ids.length);
    await this.resultOf('the cluster to recover', Promise.all(this.apps.map(probe)));
    this.calmSince = Math.min(this.calmSince, this.sim.now);
  }

  /** Shuts a process down as `Smalti.close` does. Work that outlasts the timeout runs for `lingerMs` more, and then the process exits. */
  async close(app: App, timeoutMs: number, lingerMs: number): Promise<void> {
    const { group, node, id } = app.member;
    app.closedAt = this.sim.now;
    app.timesOutAt = this.sim.now + timeoutMs;
    const closed = app.smalti.close({ timeoutMs }).then(() => {
      if (!app.hasTimedOut) app.timesOutAt = Number.POSITIVE_INFINITY;
      this.count(app.hasTimedOut ? 'closes that timed out' : 'closes that drained');
      this.workload.checkClose?.(app, true);
    });
    this.workload.checkClose?.(app, false);
    await this.resultOf('close()', closed);
    // A client gets more time, because its close() also waits for its pending writes. A member waits for its pending writes separately,
    // outside the typed API's close().
    const graceMs = app.client === null ? 1_100 : 6_100;
    if (this.sim.now > app.closedAt + timeoutMs + graceMs) this.report('close() outlasted its timeout');
    this.clients?.drain(id);
    if (group.status().role === 'leader')
      await this.resultOf(
        'the handover',
        group.members.transfer().catch(() => this.disturb()),
      );
    await this.resultOf('the node to close', node.close());
    await this.sim.runFor(lingerMs);
    this.kill(id);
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
    const time = this.leader?.group.time ?? null;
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
