import { inspect } from 'node:util';
import type { DefinedClient, MachineClient, ServiceClient, SmaltiClient } from '@smalti/client';
import { SmaltiError } from '@smalti/core';
import { checkOptions } from '@smalti/core-internal';
import type { MachineDefinition, ServiceDefinition } from '@smalti/machine';
import type { HandWrittenMachine, Plugins } from '@smalti/node';
import { memberSettings } from '@smalti/node/internal';
import type { MemberOptions } from '@smalti/node/internal/types';
import type { DefinedMember, MachineMember } from '../machine-member.ts';
import type { ServiceMember } from '../service-member.ts';
import type { Smalti } from '../smalti.ts';
import { CLUSTER_INTERNALS } from './cluster-internals.ts';
import { IdleSkipper } from './idle-skipper.ts';
import { TestClient } from './test-client.ts';
import { TestHosts } from './test-hosts.ts';
import { testWatchdog } from './test-machine.ts';
import { TEST_PASSWORD, TestNode, type TestNodeOptions } from './test-node.ts';
import type { VirtualTime } from './virtual-time.ts';

/** The options of {@link testCluster}. */
export interface TestClusterOptions
  extends Pick<MemberOptions, 'timing' | 'limits' | 'checkpoints' | 'paging' | 'machine' | 'logger'> {
  /** The number of nodes, 1 to 9. They are named `n1`, `n2` and so on. Default 3. */
  readonly nodes?: number;
  /** Determines election timeouts and all other randomness. Default 1. */
  readonly seed?: number | string;
  /** The wall clock at the start. Default: `Date.now()`. */
  readonly now?: number | Date;
  /**
   * By default the clock skips the time in which nothing is due. Expiries, delayed jobs, schedules, the tasks
   * of a service, timeouts and `sleep` keep their times to within a fraction of a second, and locks and jobs
   * stay held. About a minute around each event is simulated in full, or two minutes while a node is down. An
   * hour that is simulated in full takes about two seconds of real time. Nothing is skipped while:
   *
   * - a process is paused, a partition or a cut separates running hosts, or a running node has no leader;
   * - a read or a write is waiting, for example that of a client whose only node is down;
   * - a lock or a job has not been renewed since the last event. So the lease of a crashed holder runs out in
   *   full, and a lock with a TTL of an hour costs 20 simulated minutes after each event;
   * - processes declare a schedule of the same name differently;
   * - the cluster runs a hand-written state machine that has `timeJumped`.
   *
   * A periodic checkpoint that is due during skipped time is taken when the skip ends. The fields `heardMs`
   * and `ageMs` in a status do not count skipped time. To test those, pass `false`.
   */
  readonly skipIdleTime?: boolean;
  /**
   * The plugins of every node. They must not wait for real I/O or timers. All nodes share each plugin object,
   * so pass a sync strategy that has state as a function that creates it. A discovery plugin must return the
   * names of the nodes as their addresses. In a cluster with discovery and an even number of nodes, one node
   * is a learner.
   *
   * A node uses a strategy when it lags by more than `limits.windowBytes`. An archive should keep its objects
   * in memory. `logStore`, `checkpointStore` and `transport` are refused, because stores work on real files
   * and the network is simulated. Test those with `@smalti/compliance`.
   */
  readonly plugins?: Omit<Plugins, 'logStore' | 'checkpointStore' | 'transport'>;
}

/** The options of {@link TestCluster.connect}. */
export interface TestClientOptions {
  /**
   * The client's name for `crash`, `pause`, `cut` and `partition`. Default: `c1`, `c2` and so on, in the
   * order of the calls.
   */
  readonly id?: string;
  /** The nodes whose addresses the client knows. Default: all. */
  readonly nodes?: readonly string[];
  /**
   * A ticket for `plugins.ticketValidator`, or a function that returns one. Default: none, and the client may
   * do everything.
   */
  readonly ticket?: string | (() => string | Promise<string>);
}

/** The options of {@link TestCluster.restart}. */
export interface RestartOptions {
  /**
   * The node restarts with this code for the state machine, as in a deployment. It keeps the new code in
   * later restarts. Clients keep the original code.
   */
  readonly machine?: MemberOptions['machine'];
}

/** The type of the client for a cluster whose nodes have the type `Node`. */
export type ClientOf<Node> =
  Node extends DefinedMember<infer Commands, infer Queries>
    ? DefinedClient<Commands, Queries>
    : Node extends MachineMember<infer Command, infer Query, infer Result>
      ? MachineClient<Command, Query, Result>
      : SmaltiClient;

/** The clients of a cluster that runs a service have its live queries, and lack its internal commands. */
export type ServiceCluster<Commands, Queries> = {
  /** Works like {@link TestCluster.connect}, and returns what `connectService` would. */
  connect(options?: TestClientOptions): Promise<ServiceClient<Commands, Queries>>;
} & TestCluster<ServiceMember<Commands, Queries>>;

const OPTION_NAMES = {
  nodes: true,
  seed: true,
  now: true,
  skipIdleTime: true,
  timing: true,
  limits: true,
  checkpoints: true,
  paging: true,
  machine: true,
  logger: true,
  plugins: true,
} as const;
const STORE_REFUSAL_REASON =
  'a store works on real files, and virtual time does not wait for them. Test it with @smalti/compliance, or with openSmalti';
/** The reason why a test cluster refuses each kind of plugin that its `plugins` option omits. */
const REFUSED_PLUGINS: Record<
  Exclude<keyof Plugins, keyof Required<TestClusterOptions>['plugins']>,
  string
> = {
  logStore: STORE_REFUSAL_REASON,
  checkpointStore: STORE_REFUSAL_REASON,
  transport:
    'its nodes use the simulated network, on which partitions and pauses act. Test a transport with @smalti/compliance, or with openSmalti',
};
const MAX_NODES = 9;
/** The default limit of a wait, in virtual milliseconds. */
const WAIT_TIMEOUT_MS = 600_000;
/** How far the clock moves between two checks of a condition. */
const POLL_MS = 50;

/** Starts a test cluster that runs a service from `defineService`. */
export function testCluster<Commands, Queries>(
  options: TestClusterOptions & { readonly machine: ServiceDefinition<Commands, Queries> },
): Promise<ServiceCluster<Commands, Queries>>;
/** Starts a test cluster that runs a state machine from `defineMachine`. */
export function testCluster<Commands, Queries>(
  options: TestClusterOptions & { readonly machine: MachineDefinition<Commands, Queries> },
): Promise<TestCluster<DefinedMember<Commands, Queries>>>;
/** Starts a test cluster that runs a hand-written `StateMachine`. */
export function testCluster<Command, Query, Result>(
  options: TestClusterOptions & { readonly machine: HandWrittenMachine<Command, Query, Result> },
): Promise<TestCluster<MachineMember<Command, Query, Result>>>;
/**
 * Starts a cluster of complete Smalti nodes in this process, on virtual time, with a simulated network and
 * stores in memory. Resolves when every node can read and write. The cluster uses no port or real timer, and
 * no files unless a custom machine opens some in its `open` method.
 *
 * @throws SmaltiError `BAD_OPTION` if an option is invalid.
 * @example
 * ```ts
 * import { testCluster } from 'smalti/testing';
 *
 * const cluster = await testCluster({ nodes: 3 });
 * const users = (await cluster.connect()).map<string>('users');
 * await users.set('ada', 'London');
 * cluster.crash(await cluster.leader());
 * console.log(await users.get('ada')); // London
 * await cluster.close();
 * ```
 */
export function testCluster(options?: TestClusterOptions): Promise<TestCluster>;
export function testCluster(options: TestClusterOptions = {}): Promise<unknown> {
  return TestCluster.start(options);
}

/**
 * A cluster on virtual time. The clock moves only during `advance`, `run`, `leader`, `restart` and a node's
 * `close`, and while a read or a write has to wait, as in a failover.
 *
 * A call that a timer starts, as after {@link TestCluster.sleep}, does not move the clock itself, so pass
 * it to `run`.
 */
export class TestCluster<Node = Smalti> implements AsyncDisposable {
  /** The names of all nodes, running or not. */
  readonly ids: readonly string[];
  readonly #time: VirtualTime;
  readonly #nodes: readonly TestNode[];
  readonly #clients: TestClient[] = [];
  readonly #workerIds = new Set<string>();
  readonly #hosts: TestHosts;
  readonly #options: TestNodeOptions;

  private constructor({
    nodes = 3,
    seed = 1,
    now = Date.now(),
    skipIdleTime = true,
    ...options
  }: TestClusterOptions) {
    if (!Number.isInteger(nodes) || nodes < 1 || nodes > MAX_NODES)
      throw invalidOption('nodes', nodes, `an integer from 1 to ${MAX_NODES}`);
    if (typeof now === 'string' || !(Number(now) >= 0))
      throw invalidOption('now', now, 'a Date, or milliseconds since 1970');
    if (typeof skipIdleTime !== 'boolean') throw invalidOption('skipIdleTime', skipIdleTime, 'true or false');
    refusePlugins(options.plugins);
    const hosts = new TestHosts(seed, Number(now));
    const ids = Array.from({ length: nodes }, (_, index) => `n${index + 1}`);
    this.ids = ids;
    this.#hosts = hosts;
    this.#options = options;
    this.#time = hosts.time;
    const watchdog = options.machine && testWatchdog();
    this.#nodes = ids.map((id) => new TestNode(id, hosts, { peers: ids, options, watchdog }));
    CLUSTER_INTERNALS.set(this, {
      time: hosts.time,
      nodes: this.#nodes,
      clients: this.#clients,
      workerIds: this.#workerIds,
    });
    hosts.loops.context = hosts.time.context;
    if (skipIdleTime) hosts.time.skipper = new IdleSkipper(hosts.time, this.#nodes);
  }

  /** Starts a cluster. Tests use `testCluster`, which calls this method. */
  static async start(options: TestClusterOptions): Promise<TestCluster<unknown>> {
    checkOptions('testCluster', options, OPTION_NAMES);
    const cluster = new TestCluster<unknown>(options);
    try {
      await cluster.run(Promise.all(cluster.#nodes.map((node) => node.start())));
      await cluster.#advanceUntil('the cluster to start', () =>
        cluster.#nodes.every(({ process }) => {
          const version = process?.member.group.status().machineVersion;
          return process?.member.online === true && version?.inForce === version?.newest;
        }),
      );
    } catch (error) {
      await cluster.close();
      throw error;
    }
    return cluster;
  }

  /** The virtual wall clock, in milliseconds since 1970. */
  get now(): number {
    return this.#time.simulation.wallStart + this.#time.now;
  }

  /** The running nodes, in the order of their names. Each is what `openSmalti` returns. */
  get nodes(): Node[] {
    return this.#nodes.flatMap(({ process }) => (process === null ? [] : [process.api as Node]));
  }

  /**
   * Returns the running node with that name.
   *
   * @throws SmaltiError `BAD_OPTION` if no node has that name, or `STOPPED` if it is down.
   */
  node(id: string): Node {
    const { process } = this.#findNode(id);
    if (process === null)
      throw new SmaltiError('STOPPED', `${id} is down: call cluster.restart('${id}') first`);
    return process.api as Node;
  }

  /**
   * Starts a client on a host of its own, and returns what `connectSmalti` or `connectService` would. Its
   * calls move the clock like those of a node. A client that has the same `id` is killed first.
   *
   * @throws SmaltiError `BAD_OPTION` if an option is invalid, `DENIED` if the ticket is refused or the
   *   cluster has no `plugins.ticketValidator` for it, or `OFFLINE` if no node accepts the client.
   */
  async connect(options: TestClientOptions = {}): Promise<ClientOf<Node>> {
    checkOptions('connect', options, { id: true, nodes: true, ticket: true });
    let number = this.#clients.filter(({ id }) => !this.#workerIds.has(id)).length + 1;
    while (this.#clients.some((client) => client.id === `c${number}`)) number += 1;
    const { id = `c${number}`, nodes = this.ids, ticket } = options;
    if (typeof id !== 'string' || id === '' || id === 'network' || this.ids.includes(id))
      throw invalidOption(
        'id',
        id,
        "a name such as 'worker', other than 'network' and the names of the nodes",
      );
    if (!Array.isArray(nodes) || nodes.length === 0)
      throw invalidOption('nodes', nodes, "a list such as ['n1']");
    for (const node of nodes) this.#findNode(node);
    if (ticket !== undefined && typeof ticket !== 'string' && typeof ticket !== 'function')
      throw invalidOption('ticket', ticket, 'a string, or a function that returns one');
    const hasTicket = typeof ticket === 'string' ? ticket.trim() !== '' : ticket !== undefined;
    if (hasTicket && this.#options.plugins?.ticketValidator === undefined)
      throw new SmaltiError(
        'DENIED',
        'this cluster accepts no tickets: pass plugins.ticketValidator to testCluster',
      );
    const known = this.#clients.find((client) => client.id === id);
    const client = known ?? new TestClient(id, this.#hosts);
    if (known === undefined) this.#clients.push(client);
    const codecs = this.#nodes[0]?.machine.current?.inner;
    const needsPassword = ticket === undefined && this.#options.plugins?.ticketValidator !== undefined;
    const credentials = needsPassword ? { password: TEST_PASSWORD } : { ticket };
    const started = client.start(nodes, { ...this.#options, ...credentials, codecs });
    return (await this.run(started)) as ClientOf<Node>;
  }

  /**
   * Moves the clock until a majority follows a leader that it can reach, and returns the leader's name.
   * Paused nodes do not count.
   *
   * @throws SmaltiError `TIMEOUT` if there is no such leader within ten virtual minutes, as when a majority
   * is down or cut off.
   */
  async leader(): Promise<string> {
    const { network } = this.#time.simulation;
    const awake = () => this.#nodes.filter(({ host }) => !host.process.paused);
    const find = () =>
      awake().find(({ id, process }) => {
        if (process?.member.group.status().role !== 'leader') return false;
        const followers = awake().filter(
          (other) =>
            other.process?.member.online &&
            other.process.member.group.status().leader === id &&
            !network.isCut(id, other.id),
        );
        return 2 * followers.length > this.ids.length;
      })?.id;
    let leader: string | undefined;
    await this.#advanceUntil('a leader, which needs a majority of the nodes', () => {
      leader = find();
      return leader !== undefined;
    });
    return leader as string;
  }

  /**
   * Moves the clock by `ms` milliseconds, and runs everything that becomes due: expiry, renewals, elections
   * and jobs.
   */
  async advance(ms: number): Promise<void> {
    if (!Number.isFinite(ms) || ms < 0) throw invalidOption('ms', ms, 'a number of milliseconds, 0 or more');
    await this.#time.drive(new Promise<void>((resolve) => this.#time.setTimer(ms, resolve)));
  }

  /**
   * Resolves once the clock has moved by `ms` milliseconds. This method does not move the clock itself. Use
   * it to simulate work that takes time, such as a job.
   *
   * In a handler of `work`, `schedule`, `elect` or a lock's `run`, and in a worker of `explore`, it does not
   * resolve while the process that runs the handler or worker is paused.
   */
  sleep(ms: number): Promise<void> {
    const process = this.#time.context.current;
    return new Promise((resolve) => this.#time.setTimer(ms, () => this.#time.deliver(process, resolve)));
  }

  /**
   * Moves the clock until `work` settles, and passes on its result or error. Use this method for a promise
   * that settles only if virtual time passes, such as the wait for the lock of a crashed node. `work` must
   * not wait for real I/O or timers, because the virtual timeout can pass first.
   *
   * @param timeoutMs in virtual milliseconds. Default: ten minutes.
   * @throws SmaltiError `TIMEOUT` if `work` has not settled within `timeoutMs`.
   */
  async run<T>(work: Promise<T>, timeoutMs = WAIT_TIMEOUT_MS): Promise<T> {
    if (!Number.isFinite(timeoutMs) || timeoutMs < 0)
      throw invalidOption('timeoutMs', timeoutMs, 'a number of milliseconds, 0 or more');
    return await this.#time.drive(
      new Promise<T>((resolve, reject) => {
        const timeOut = () => reject(timeoutError(timeoutMs, 'the promise that was passed to run'));
        const timer = this.#time.setTimer(timeoutMs, timeOut);
        Promise.resolve(work).then(resolve, reject).finally(timer.cancel);
      }),
    );
  }

  /**
   * Kills a node or a client as a power loss would. A node keeps its acknowledged writes. Locks and jobs stay
   * held until their leases end. The pending calls of the process never settle.
   */
  crash(id: string): void {
    this.#findHost(id).crash();
    this.#time.wake();
  }

  /**
   * Freezes a node or a client as SIGSTOP or a long garbage collection would, for `ms` virtual milliseconds
   * or until {@link resume}. Its connections stay open, while its timers, messages and calls wait.
   * {@link sleep} also waits if the process calls it in its handlers of `work`, `schedule`, `elect` and a
   * lock's `run`. The paused process does not notice that its leases run out.
   *
   * This method does not move the clock. If a process is paused without `ms`, its waiting calls do not move
   * the clock either. So resume such a process before you await its calls or its `close()`. `crash` and
   * `restart` also end a pause.
   *
   * @throws SmaltiError `BAD_OPTION` if `id` is unknown or `ms` is invalid, or `STOPPED` if the process is
   * down.
   */
  pause(id: string, ms?: number): void {
    const { process } = this.#findHost(id).host;
    if (ms !== undefined && !(Number.isFinite(ms) && ms >= 0))
      throw invalidOption('ms', ms, 'a number of milliseconds, 0 or more');
    if (!process.alive) throw new SmaltiError('STOPPED', `${id} is down: start it before you pause it`);
    this.#time.pause(process, ms);
  }

  /**
   * Ends the pause of a node or a client, if it has one. The process then handles its overdue timers and
   * messages in their order.
   */
  resume(id: string): void {
    this.#time.resume(this.#findHost(id).host.process);
  }

  /** Starts a node again with its data and an edited service, whose types the new instance has. */
  restart<Commands, Queries>(
    id: string,
    options: { readonly machine: ServiceDefinition<Commands, Queries> },
  ): Promise<ServiceMember<Commands, Queries>>;
  /**
   * Starts a node again with its data and another release of a machine from `defineMachine`, whose types the
   * new instance has.
   */
  restart<Commands, Queries>(
    id: string,
    options: { readonly machine: MachineDefinition<Commands, Queries> },
  ): Promise<DefinedMember<Commands, Queries>>;
  /**
   * Starts a node again with its data, killing it first if it runs or is paused. Returns the new instance,
   * which may still be catching up.
   */
  restart(id: string, options?: RestartOptions): Promise<Node>;
  async restart(id: string, options: RestartOptions = {}): Promise<unknown> {
    checkOptions('restart', options, { machine: true });
    const node = this.#findNode(id);
    const { machine } = options;
    if (machine !== undefined) {
      checkReplacement(machine, node);
      node.config = { ...node.config, options: { ...node.config.options, machine } };
    }
    this.crash(id);
    await this.run(node.start());
    return this.node(id);
  }

  /**
   * Splits the network, so that a node or a client reaches only those that are listed in the same array. The
   * unlisted nodes and clients reach only each other. A new partition replaces any earlier one.
   */
  partition(...groups: readonly (readonly string[])[]): void {
    for (const group of groups) {
      if (!Array.isArray(group))
        throw invalidOption('each group', group, "a list of names, as in partition(['n1'])");
      for (const id of group) this.#findHost(id);
    }
    this.#time.simulation.network.partition(groups);
  }

  /**
   * Cuts the link between two nodes, or between a client and a node, in both directions. All other links keep
   * working.
   */
  cut(a: string, b: string): void {
    if (this.#findHost(a) === this.#findHost(b))
      throw invalidOption('the other end', b, `different from ${a}`);
    this.#time.simulation.network.cut(a, b);
  }

  /** Ends the partition and all cuts. The nodes and clients reconnect as the clock moves. */
  heal(): void {
    this.#time.simulation.network.heal();
  }

  /**
   * Stops all nodes and clients at once, without draining their locks and jobs. The promises of `work`,
   * `schedule` and `elect` resolve, and watches and subscriptions end, also those of crashed processes. Other
   * pending calls never settle.
   */
  async close(): Promise<void> {
    for (const host of [...this.#clients, ...this.#nodes]) host.crash();
    this.#hosts.loops.close();
    for (const node of this.#nodes) await node.machine.dispose();
  }

  /** Calls {@link close} at the end of an `await using` block. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  #findNode(id: string): TestNode {
    const node = this.#nodes.find((each) => each.id === id);
    if (node === undefined) throw invalidOption('the node', id, `one of ${this.ids.join(', ')}`);
    return node;
  }

  #findHost(id: string): TestNode | TestClient {
    return this.#clients.find((client) => client.id === id) ?? this.#findNode(id);
  }

  async #advanceUntil(what: string, holds: () => boolean): Promise<void> {
    const end = this.now + WAIT_TIMEOUT_MS;
    while (!holds()) {
      if (this.now >= end) throw timeoutError(WAIT_TIMEOUT_MS, what);
      await this.advance(POLL_MS);
    }
  }
}

/** A machine with another signature would start a group of its own, and the test would merely time out. */
function checkReplacement(machine: NonNullable<RestartOptions['machine']>, node: TestNode): void {
  memberSettings({ machine });
  const signature = node.machine.current?.signature;
  if ('signature' in machine && machine.signature !== signature)
    throw invalidOption('the signature of machine', machine.signature, `that of the cluster, ${signature}`);
}

function refusePlugins(plugins: Plugins | undefined): void {
  for (const [kind, reason] of Object.entries(REFUSED_PLUGINS))
    if (Reflect.get(Object(plugins), kind) !== undefined)
      throw new SmaltiError('BAD_OPTION', `a test cluster cannot use plugins.${kind}: ${reason}`);
}

function timeoutError(ms: number, what: string): SmaltiError {
  return new SmaltiError('TIMEOUT', `timed out after ${ms} ms of virtual time waiting for ${what}`);
}

export function invalidOption(name: string, value: unknown, rule: string): SmaltiError {
  const shown = typeof value === 'object' && !Array.isArray(value) ? inspect(value) : String(value);
  return new SmaltiError('BAD_OPTION', `${name} must be ${rule}, not ${shown}`);
}
