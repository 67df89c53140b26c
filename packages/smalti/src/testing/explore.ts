import type { ServiceClient } from '@smalti/client';
import { type LogFields, SmaltiError } from '@smalti/core';
import { checkOptions, type OptionNames } from '@smalti/core-internal';
import type { MachineDefinition, ServiceDefinition } from '@smalti/machine';
import type { HandWrittenMachine } from '@smalti/node';
import type { SimProcess, SimRandom } from '@smalti/simulator';
import type { DefinedMember, MachineMember } from '../machine-member.ts';
import type { ServiceMember } from '../service-member.ts';
import type { Smalti } from '../smalti.ts';
import { CLUSTER_INTERNALS, type ClusterInternals } from './cluster-internals.ts';
import { compareReplicas } from './compare-replicas.ts';
import { HeldLeases } from './held-leases.ts';
import { ProcessSteps } from './process-steps.ts';
import { type Host, RandomFaults } from './random-faults.ts';
import type { TestClient } from './test-client.ts';
import {
  type ClientOf,
  invalidOption,
  type RestartOptions,
  type ServiceCluster,
  TestCluster,
  type TestClusterOptions,
} from './test-cluster.ts';
import type { TestNode } from './test-node.ts';
import { Timeline } from './timeline.ts';

/** The options of {@link explore}. Warnings go to the timeline, so there is no `logger`. */
export interface ExploreOptions extends Omit<TestClusterOptions, 'seed' | 'logger' | 'now'> {
  /** How many seeds to run, counting from 1; or a list of seeds, such as `[7]` to replay one. */
  readonly seeds: number | readonly number[];
  /**
   * The number of clients that `onEachClient` starts, 1 to 100. They are named `w1`, `w2` and so on.
   * Default 3.
   */
  readonly clients?: number;
  /** The wall clock at the start. Default: 1 January 2030, so that a seed replays on any day. */
  readonly now?: number | Date;
  /**
   * A seed fails if its scenario takes more than this many virtual milliseconds. If a paused process makes
   * `injectFaults` last longer than requested, the extra time does not count. Default: one hour.
   */
  readonly timeoutMs?: number;
}

/** The second argument of a *worker*, which is the function passed to `onEachNode` or `onEachClient`. */
export interface WorkerContext {
  /** The name of the node or client. */
  readonly id: string;
  /**
   * Simulates work that takes time, and does not resolve while the process is paused. Unlike `cluster.sleep`,
   * it never resolves once the process has crashed.
   */
  sleep(ms: number): Promise<void>;
  /** Adds a line to the timeline, with the name of the node or client. */
  note(text: string): void;
}

/** One run of a scenario. Its functions may be destructured. */
export interface Exploration<Node = Smalti> {
  /** This seed determines the faults and all other randomness of the run. */
  readonly seed: number;
  /** The cluster of this run. Its clock moves whenever the scenario waits. */
  readonly cluster: TestCluster<Node>;
  /**
   * Calls `start` for each node now, and again whenever that node has restarted. If `start` throws or
   * rejects, the seed fails.
   */
  onEachNode(start: (node: Node, context: WorkerContext) => unknown): void;
  /**
   * Works like `onEachNode` for clients, whose number the option `clients` sets. The first call starts them,
   * and `start` is called when a client has connected. Unlike the clients of `cluster.connect`, these clients
   * are crashed, restarted and cut off by `injectFaults`.
   */
  onEachClient(start: (client: ClientOf<Node>, context: WorkerContext) => unknown): void;
  /**
   * Injects faults for `ms` virtual milliseconds, by default a minute. Resolves when all processes run again,
   * and a majority follows a leader. The leases of crashed holders may not have ended by then.
   *
   * - Crashes, pauses, partitions and cuts of single links begin at random times, and each lasts up to 45
   *   seconds. Several processes can be down at once.
   * - Some crashes happen just before a write, or between the write's commit and its result. So even a
   *   handler that takes no virtual time can be interrupted.
   * - A process that holds a lock or a job can be paused at any sleep, read or write. The pause lasts until 5
   *   to 25 seconds after the lease has ended, but ends at the latest a minute after `ms` has passed. So pass
   *   an `ms` above your longest lease.
   * - No fault begins while a retried job is close to its limit of `attempts` or `maxLostLeases`. So faults
   *   alone do not move a job with the default limits to the dead-letter queue.
   *
   * To read or write meanwhile, use a client from `cluster.connect()`, and await this promise afterwards.
   * Such a client never crashes, and is paused only while it holds a lock or a job.
   */
  injectFaults(ms?: number): Promise<void>;
  /** Adds a line to the timeline. */
  note(text: string): void;
  /** Returns a number from 0 to below 1 that the seed determines. */
  random(): number;
}

type ServiceExploration<Commands, Queries> = {
  readonly cluster: ServiceCluster<Commands, Queries>;
  /** Works like {@link Exploration.onEachClient}, with the clients of a service. */
  onEachClient(start: (client: ServiceClient<Commands, Queries>, context: WorkerContext) => unknown): void;
} & Exploration<ServiceMember<Commands, Queries>>;

type Scenario<Node> = (run: Exploration<Node>) => unknown;
type Worker = (api: unknown, context: WorkerContext) => unknown;

const OPTION_NAMES: OptionNames<ExploreOptions> = {
  seeds: true,
  timeoutMs: true,
  nodes: true,
  clients: true,
  now: true,
  skipIdleTime: true,
  timing: true,
  limits: true,
  checkpoints: true,
  paging: true,
  machine: true,
  plugins: true,
};
const DEFAULT_NOW = Date.UTC(2030, 0, 1);
const DEFAULT_RUN_TIMEOUT_MS = 3_600_000;
const DEFAULT_FAULTS_MS = 60_000;
const MAX_CLIENTS = 100;

/** The error of {@link explore}. Its `cause` is the value that the scenario or a worker threw. */
export class ExploreError extends Error {
  override readonly name = 'ExploreError';
  /** This seed has failed. Pass `seeds: [seed]` to replay it. */
  readonly seed: number;
  /** The faults, elections, grants of locks, warnings and notes of the run, each with its virtual time. */
  readonly timeline: readonly string[];

  /** @param shown the lines of the timeline that the message shows. */
  constructor(seed: number, timeline: readonly string[], cause: unknown, shown = timeline) {
    const lines = [
      `seed ${seed} failed: ${cause instanceof Error ? cause.message : String(cause)}`,
      `Replay it with { seeds: [${seed}] }. Its timeline:`,
      ...shown,
    ];
    super(lines.join('\n'), { cause });
    this.seed = seed;
    this.timeline = timeline;
  }
}

/**
 * Runs a scenario once for each seed, each time on a new test cluster that runs a service. The seed
 * determines the faults and the `random` of a handler's context, but not `Math.random`.
 */
export function explore<Commands, Queries>(
  options: ExploreOptions & { readonly machine: ServiceDefinition<Commands, Queries> },
  scenario: (run: ServiceExploration<Commands, Queries>) => unknown,
): Promise<void>;
/** Explores a scenario on clusters that run a state machine from `defineMachine`. */
export function explore<Commands, Queries>(
  options: ExploreOptions & { readonly machine: MachineDefinition<Commands, Queries> },
  scenario: Scenario<DefinedMember<Commands, Queries>>,
): Promise<void>;
/** Explores a scenario on clusters that run a hand-written `StateMachine`. */
export function explore<Command, Query, Result>(
  options: ExploreOptions & { readonly machine: HandWrittenMachine<Command, Query, Result> },
  scenario: Scenario<MachineMember<Command, Query, Result>>,
): Promise<void>;
/**
 * Runs a scenario once for each seed, each time on a new test cluster. The seed determines the faults and
 * everything that the cluster does, so a run replays exactly, unless the scenario uses real time, randomness
 * or I/O. The clock moves whenever the scenario waits.
 *
 * A replay needs the same version of Smalti, and can differ if a plugin, such as a shared archive, keeps data
 * from earlier runs. If no run calls `injectFaults`, the call fails with `BAD_OPTION`.
 *
 * With a custom machine that has snapshots, `explore` takes a checkpoint after the scenario, and fails the
 * seed if the running replicas differ in their state or in the stored results of commands. That comparison
 * needs a leader.
 *
 * @throws ExploreError for the first seed whose scenario or worker throws, or whose replicas of a custom
 *   machine differ at the end; or SmaltiError `BAD_OPTION` if an option is invalid.
 * @example
 * ```ts
 * import { explore } from 'smalti/testing';
 *
 * await explore({ seeds: 10 }, async ({ cluster, injectFaults }) => {
 *   const users = (await cluster.connect()).map<string>('users');
 *   await users.set('ada', 'London');
 *   await injectFaults();
 *   if ((await users.get('ada')) !== 'London') throw new Error('the write was lost');
 * });
 * ```
 */
export function explore(options: ExploreOptions, scenario: Scenario<Smalti>): Promise<void>;
export async function explore(options: ExploreOptions, scenario: Scenario<never>): Promise<void> {
  checkOptions('explore', options, OPTION_NAMES);
  const { seeds, clients = 3, now = DEFAULT_NOW, timeoutMs = DEFAULT_RUN_TIMEOUT_MS, ...rest } = options;
  const list: unknown = Number.isSafeInteger(seeds)
    ? Array.from({ length: Number(seeds) }, (_, at) => at + 1)
    : seeds;
  if (!Array.isArray(list) || list.length === 0 || !list.every(Number.isSafeInteger))
    throw invalidOption('seeds', seeds, 'a number of seeds, 1 or more, or a list of integers such as [7]');
  if (!Number.isFinite(timeoutMs) || timeoutMs <= 0)
    throw invalidOption('timeoutMs', timeoutMs, 'a number of milliseconds above 0');
  if (!Number.isInteger(clients) || clients < 1 || clients > MAX_CLIENTS)
    throw invalidOption('clients', clients, `an integer from 1 to ${MAX_CLIENTS}`);
  if (typeof scenario !== 'function') throw invalidOption('the scenario', scenario, 'a function');
  let hasInjected = false;
  for (const seed of list) {
    let run: SeedRun | undefined;
    const log = (text: string, fields?: LogFields) =>
      run?.timeline.event(`${fields?.node ?? fields?.client} logs: ${text}`);
    const cluster = await TestCluster.start({ ...rest, seed, now, logger: { warn: log, error: log } });
    run = new SeedRun(seed, cluster, clients, !rest.machine);
    await run.play(scenario as Scenario<unknown>, timeoutMs).finally(() => cluster.close());
    hasInjected ||= run.hasInjected;
  }
  if (!hasInjected)
    throw invalidOption('the scenario', 'one without faults', 'a function that awaits injectFaults()');
}

/** Runs a scenario with one seed. */
class SeedRun {
  hasInjected = false;
  readonly timeline: Timeline;
  readonly #seed: number;
  readonly #isKeyspace: boolean;
  readonly #cluster: TestCluster<unknown>;
  readonly #internals: ClusterInternals;
  readonly #faultRandom: SimRandom;
  readonly #leases: HeldLeases;
  readonly #clientIds: readonly string[];
  readonly #steps: ProcessSteps;
  readonly #nodeWorkers: Worker[] = [];
  readonly #clientWorkers: Worker[] = [];
  #failRun: (error: unknown) => void = () => {};
  /** The processes whose start has completed. Any other process gets its workers when it does. */
  readonly #startedProcesses = new WeakSet<SimProcess>();
  /**
   * The time by which pauses have prolonged the periods of faults, and which the timeout has yet to wait for.
   */
  #overrunMs = 0;
  #hasEnded = false;

  constructor(seed: number, cluster: TestCluster<unknown>, clients: number, isKeyspace: boolean) {
    this.#internals = CLUSTER_INTERNALS.get(cluster) as ClusterInternals;
    const { time } = this.#internals;
    this.timeline = new Timeline(time);
    this.#seed = seed;
    this.#isKeyspace = isKeyspace;
    this.#cluster = cluster;
    this.#faultRandom = time.simulation.random.fork('faults');
    this.#leases = new HeldLeases(time.simulation, (text) => this.timeline.routine(text));
    this.#clientIds = Array.from({ length: clients }, (_, index) => `w${index + 1}`);
    this.#steps = new ProcessSteps(time, isKeyspace ? this.#leases : null);
  }

  /** @throws ExploreError */
  async play(scenario: Scenario<unknown>, timeoutMs: number): Promise<void> {
    const { time, nodes } = this.#internals;
    const random = time.simulation.random.fork('scenario');
    const exploration: Exploration<unknown> = {
      seed: this.#seed,
      cluster: this.#cluster,
      onEachNode: (start) => {
        if (typeof start !== 'function')
          throw invalidOption('the argument of onEachNode', start, 'a function');
        this.#nodeWorkers.push(start);
        for (const node of nodes) this.#startWorker(node, start);
      },
      onEachClient: (start) => {
        if (typeof start !== 'function')
          throw invalidOption('the argument of onEachClient', start, 'a function');
        this.#clientWorkers.push(start as Worker);
        for (const client of this.#workerClients) this.#startWorker(client, start as Worker);
        if (this.#clientWorkers.length === 1) for (const id of this.#clientIds) void this.#connectWorker(id);
      },
      injectFaults: (ms = DEFAULT_FAULTS_MS) => this.#injectFaults(ms),
      note: (text) => this.timeline.routine(text),
      random: () => random.next(),
    };
    for (const node of nodes) this.#attachNode(node);
    this.#attachCluster();
    const outcome = new Promise((resolve, reject) => {
      this.#failRun = reject;
      const text = `the scenario timed out after ${timeoutMs} ms of virtual time. Raise timeoutMs, or check whether it waits for real I/O, or for a call on a node that has crashed`;
      const expire = (): void => {
        if (this.#overrunMs > 0) time.setTimer(this.#overrunMs, expire);
        else reject(new Error(text));
        this.#overrunMs = 0;
      };
      time.setTimer(timeoutMs, expire);
      (async () => await scenario(exploration))().then(resolve, reject);
    });
    try {
      await time.drive(outcome);
      if (!this.#isKeyspace) await time.drive(compareReplicas(this.#internals));
    } catch (error) {
      throw new ExploreError(this.#seed, [...this.timeline.lines], error, this.timeline.excerpt());
    } finally {
      this.#hasEnded = true;
    }
  }

  get #workerClients(): TestClient[] {
    const { clients, workerIds } = this.#internals;
    return clients.filter(({ id }) => workerIds.has(id));
  }

  async #injectFaults(ms: number): Promise<void> {
    if (!Number.isFinite(ms) || ms <= 0) throw invalidOption('ms', ms, 'a number of milliseconds above 0');
    if (this.#steps.faults !== null)
      throw invalidOption('injectFaults', 'overlapping', 'awaited before it is called again');
    const { time, nodes, workerIds } = this.#internals;
    this.hasInjected = true;
    this.#steps.faults = new RandomFaults({
      time,
      nodes,
      workerClients: () => this.#workerClients,
      leases: this.#leases,
      random: this.#faultRandom,
      restart: ({ id }) =>
        workerIds.has(id) ? this.#connectWorker(id) : this.#cluster.restart(id).catch(this.#failRun),
      note: (text) => this.timeline.event(text),
      onOverrun: (overrunMs) => {
        this.#overrunMs += overrunMs;
      },
    });
    await this.#steps.faults.run(ms);
    this.#steps.faults = null;
    // The last pauses end here. A holder must make its stale write before the scenario checks for one.
    await this.#cluster.advance(0);
    await this.#cluster.leader();
    this.timeline.event('the faults are over');
  }

  /**
   * Starts a client of `onEachClient`. Like a supervisor, it tries again for as long as the client reaches no
   * node.
   */
  async #connectWorker(id: string): Promise<void> {
    if (this.#hasEnded) return;
    this.#internals.workerIds.add(id);
    await this.#cluster.connect({ id }).catch(async (error) => {
      if (!(error instanceof SmaltiError && error.code === 'OFFLINE')) return this.#failRun(error);
      await this.#connectWorker(id);
    });
  }

  /**
   * Makes every start of a process, by a fault or by the scenario, start its workers, and exposes the sleeps
   * of processes to faults.
   */
  #attachCluster(): void {
    const cluster = this.#cluster;
    const { nodes, clients, workerIds } = this.#internals;
    const [restart, connect, sleep] = [
      cluster.restart.bind(cluster),
      cluster.connect.bind(cluster),
      cluster.sleep.bind(cluster),
    ];
    cluster.restart = (async (id: string, options?: RestartOptions) => {
      const api = await restart(id, options);
      const node = nodes.find((each) => each.id === id) as TestNode;
      this.timeline.event(`${id} restarts`);
      this.#attachNode(node);
      for (const start of this.#nodeWorkers) this.#startWorker(node, start);
      return api;
    }) as typeof restart;
    const started = new Set<TestClient>();
    cluster.connect = async (options) => {
      const api = await connect(options);
      const client = clients.find(({ process }) => process?.api === api);
      if (client === undefined) return api;
      if (started.has(client)) this.timeline.event(`${client.id} restarts`);
      started.add(client);
      this.#steps.attachClient(client);
      this.#startedProcesses.add(client.host.process);
      if (workerIds.has(client.id)) for (const start of this.#clientWorkers) this.#startWorker(client, start);
      return api;
    };
    cluster.sleep = (ms) => this.#steps.clusterSleep(() => sleep(ms));
  }

  /** Records the elections that the node's current process wins, and exposes its calls to faults. */
  #attachNode(node: TestNode): void {
    if (node.process === null) return;
    const { group } = node.process.member;
    this.#steps.attachNode(node);
    this.#startedProcesses.add(node.host.process);
    const noteElections = async (): Promise<void> => {
      for await (const role of group.when.roles())
        if (role === 'leader') this.timeline.event(`${node.id} leads`);
    };
    // The stream throws if the node stops or is removed, and then no election follows.
    noteElections().catch(() => {});
  }

  #startWorker({ id, process, host }: Host, start: Worker): void {
    const owner = host.process;
    if (process === null || !this.#startedProcesses.has(owner)) return;
    const context: WorkerContext = {
      id,
      sleep: (ms) => this.#steps.workerSleep(owner, ms),
      note: (text) => this.timeline.routine(`${id}: ${text}`),
    };
    this.#internals.time.context
      .run(owner, async () => await start(process.api, context))
      .catch((error) => {
        if (!owner.alive) return;
        this.timeline.event(`the worker of ${id} throws`);
        this.#failRun(error);
      });
  }
}
