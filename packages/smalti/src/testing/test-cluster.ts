import { checkOptions, SmaltiError } from '@smalti/core';
import type { MachineDefinition } from '@smalti/machine';
import type { NodeMachine } from '@smalti/node';
import { nodeHasher } from '@smalti/platform-node';
import { memoryHub } from '@smalti/transport-memory';
import type { DefinedMember, MachineMember } from '../machine-member.ts';
import type { Smalti } from '../smalti.ts';
import { TestNode, type TestNodeOptions } from './test-node.ts';
import { VirtualTime } from './virtual-time.ts';

/** The options of {@link testCluster}. */
export interface TestClusterOptions extends TestNodeOptions {
  /** The number of nodes, 1 to 9. They are named `n1`, `n2` and so on. Default 3. */
  readonly nodes?: number;
  /** Determines election timeouts and all other randomness. Default 1. */
  readonly seed?: number | string;
  /** The wall clock at the start. Default: `Date.now()`. */
  readonly now?: number | Date;
}

const OPTIONS = {
  nodes: true,
  seed: true,
  now: true,
  timing: true,
  limits: true,
  checkpoints: true,
  machine: true,
  logger: true,
} as const;
const MAX_NODES = 9;
/** The default limit of a wait, in virtual milliseconds. */
const WAIT_MS = 600_000;
/** How far the clock moves between two checks of a condition. */
const POLL_MS = 50;

/** Starts a test cluster that runs a state machine from `defineMachine`. */
export function testCluster<Commands, Queries>(
  options: TestClusterOptions & { readonly machine: MachineDefinition<Commands, Queries> },
): Promise<TestCluster<DefinedMember<Commands, Queries>>>;
/** Starts a test cluster that runs a hand-written `StateMachine`. */
export function testCluster<Command, Query, Result>(
  options: TestClusterOptions & { readonly machine: () => NodeMachine<Command, Query, Result> },
): Promise<TestCluster<MachineMember<Command, Query, Result>>>;
/**
 * Starts a cluster of complete Smalti nodes in this process, on virtual time, with a simulated network and stores in memory. Resolves when every
 * node can read and write. The cluster uses no port, file or real timer.
 *
 * @throws SmaltiError `BAD_OPTION`.
 */
export function testCluster(options?: TestClusterOptions): Promise<TestCluster>;
export function testCluster(options: TestClusterOptions = {}): Promise<TestCluster<unknown>> {
  return TestCluster.start(options);
}

/**
 * A cluster on virtual time. The clock moves only during `advance`, `run`, `leader`, `restart` and a node's `close`, and while a read or
 * a write has to wait, as in a failover.
 */
export class TestCluster<Node = Smalti> implements AsyncDisposable {
  /** The names of all nodes, running or not. */
  readonly ids: readonly string[];
  readonly #time: VirtualTime;
  readonly #nodes: readonly TestNode[];

  private constructor({ nodes = 3, seed = 1, now = Date.now(), ...options }: TestClusterOptions) {
    if (!Number.isInteger(nodes) || nodes < 1 || nodes > MAX_NODES)
      throw invalid('nodes', nodes, `an integer from 1 to ${MAX_NODES}`);
    if (typeof now === 'string' || !(Number(now) >= 0))
      throw invalid('now', now, 'a Date, or milliseconds since 1970');
    const time = new VirtualTime(seed, Number(now));
    const { simulation } = time;
    const hub = memoryHub({
      ...time.portsOf(simulation.node('network')),
      hasher: nodeHasher,
      medium: simulation.network,
    });
    const ids = Array.from({ length: nodes }, (_, index) => `n${index + 1}`);
    this.ids = ids;
    this.#time = time;
    this.#nodes = ids.map((id) => new TestNode(id, { time, hub, ids, options }));
  }

  /** Starts a cluster. Tests use `testCluster`, which calls this method. */
  static async start(options: TestClusterOptions): Promise<TestCluster<unknown>> {
    checkOptions('testCluster', options, OPTIONS);
    const cluster = new TestCluster<unknown>(options);
    await cluster.run(Promise.all(cluster.#nodes.map((node) => node.start())));
    await cluster.#until('the cluster to start', () =>
      cluster.#nodes.every(({ process }) => {
        const version = process?.member.group.status().machineVersion;
        return process?.member.online === true && version?.inForce === version?.newest;
      }),
    );
    return cluster;
  }

  /** The virtual wall clock, in milliseconds since 1970. */
  get now(): number {
    const { wallStart, now } = this.#time.simulation;
    return wallStart + now;
  }

  /** The running nodes, in the order of their names. Each is what `openSmalti` returns. */
  get nodes(): Node[] {
    return this.#nodes.flatMap(({ process }) => (process === null ? [] : [process.api as Node]));
  }

  /** Returns the running node with that name. @throws SmaltiError `BAD_OPTION`, or `STOPPED` if it is down. */
  node(id: string): Node {
    const { process } = this.#find(id);
    if (process === null)
      throw new SmaltiError('STOPPED', `${id} is down: call cluster.restart('${id}') first`);
    return process.api as Node;
  }

  /** Moves the clock until a majority follows a leader that it can reach, and returns the leader's name. @throws SmaltiError `TIMEOUT`. */
  async leader(): Promise<string> {
    const { network } = this.#time.simulation;
    const find = () =>
      this.#nodes.find(({ id, process }) => {
        if (process?.member.group.status().role !== 'leader') return false;
        const followers = this.#nodes.filter(
          (other) =>
            other.process?.member.online &&
            other.process.member.group.status().leader === id &&
            !network.isCut(id, other.id),
        );
        return 2 * followers.length > this.ids.length;
      })?.id;
    let leader: string | undefined;
    await this.#until('a leader, which needs a majority of the nodes', () => {
      leader = find();
      return leader !== undefined;
    });
    return leader as string;
  }

  /** Moves the clock by `ms` milliseconds, and runs everything that becomes due: expiry, renewals, elections and jobs. */
  async advance(ms: number): Promise<void> {
    if (!Number.isFinite(ms) || ms < 0) throw invalid('ms', ms, 'a number of milliseconds, 0 or more');
    await this.#time.drive(this.sleep(ms));
  }

  /**
   * Resolves once the clock has moved by `ms` milliseconds. This method does not move the clock itself. Use it to simulate work that
   * takes time, such as a job.
   */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.#time.simulation.schedule(ms, 'sleep', resolve);
      this.#time.wake();
    });
  }

  /**
   * Moves the clock until `work` settles, and passes on its result or error. Use this method for a wait that only time can end, such as the
   * wait for the lock of a crashed
   * node. `work` must not wait for real I/O or timers.
   *
   * @param timeoutMs in virtual milliseconds. Default: ten minutes.
   * @throws SmaltiError `TIMEOUT`.
   */
  async run<T>(work: Promise<T>, timeoutMs = WAIT_MS): Promise<T> {
    if (!Number.isFinite(timeoutMs) || timeoutMs < 0)
      throw invalid('timeoutMs', timeoutMs, 'a number of milliseconds, 0 or more');
    return await this.#time.drive(
      new Promise<T>((resolve, reject) => {
        const timeOut = () => reject(timedOut(timeoutMs, 'the promise that was passed to run'));
        const timer = this.#time.simulation.schedule(timeoutMs, 'timeout', timeOut);
        Promise.resolve(work).then(resolve, reject).finally(timer.cancel);
      }),
    );
  }

  /** Kills a node as a power loss would. The node keeps its acknowledged writes. Its locks and jobs stay held until their leases end. */
  crash(id: string): void {
    this.#find(id).crash();
    this.#time.wake();
  }

  /** Starts a node again with its data, killing it first if it runs. Returns the new instance, which may still be catching up. */
  async restart(id: string): Promise<Node> {
    this.crash(id);
    await this.run(this.#find(id).start());
    return this.node(id);
  }

  /**
   * Splits the network, so that a node reaches only its own group. The unlisted nodes form one more group. A new partition replaces any
   * earlier one.
   */
  partition(...groups: readonly (readonly string[])[]): void {
    for (const group of groups) {
      if (!Array.isArray(group))
        throw invalid('each group', group, "a list of names, as in partition(['n1'])");
      for (const id of group) this.#find(id);
    }
    this.#time.simulation.network.partition(groups);
  }

  /** Ends the partition. The nodes reconnect as the clock moves. */
  heal(): void {
    this.#time.simulation.network.heal();
  }

  /** Stops all nodes at once, without draining their locks and jobs. */
  async close(): Promise<void> {
    for (const node of this.#nodes) node.crash();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  #find(id: string): TestNode {
    const node = this.#nodes.find((each) => each.id === id);
    if (node === undefined) throw invalid('the node', id, `one of ${this.ids.join(', ')}`);
    return node;
  }

  async #until(what: string, holds: () => boolean): Promise<void> {
    const end = this.now + WAIT_MS;
    while (!holds()) {
      if (this.now >= end) throw timedOut(WAIT_MS, what);
      await this.advance(POLL_MS);
    }
  }
}

function timedOut(ms: number, what: string): SmaltiError {
  return new SmaltiError('TIMEOUT', `timed out after ${ms} ms of virtual time waiting for ${what}`);
}

function invalid(name: string, value: unknown, rule: string): SmaltiError {
  return new SmaltiError('BAD_OPTION', `${name} must be ${rule}, not ${String(value)}`);
}
