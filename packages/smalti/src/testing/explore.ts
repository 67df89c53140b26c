import { checkOptions, type LogFields, type OptionNames } from '@smalti/core';
import type { MachineDefinition } from '@smalti/machine';
import type { HandWrittenMachine } from '@smalti/node';
import type { SimRandom } from '@smalti/simulator';
import type { DefinedMember, MachineMember } from '../machine-member.ts';
import type { Smalti } from '../smalti.ts';
import { CLUSTER_INTERNALS, type ClusterInternals } from './cluster-internals.ts';
import { RandomFaults } from './random-faults.ts';
import { invalid, TestCluster, type TestClusterOptions } from './test-cluster.ts';
import type { TestNode } from './test-node.ts';
import type { VirtualTime } from './virtual-time.ts';

/** The options of {@link explore}. Warnings go to the timeline, so there is no `logger`. */
export interface ExploreOptions extends Omit<TestClusterOptions, 'seed' | 'logger' | 'now'> {
  /** How many seeds to run, counting from 1; or a list of seeds, such as `[7]` to replay one. */
  readonly seeds: number | readonly number[];
  /** The wall clock at the start. Default: 1 January 2030, so that a seed replays on any day. */
  readonly now?: number | Date;
  /** A seed fails if its scenario takes more than this many virtual milliseconds. Default: one hour. */
  readonly timeoutMs?: number;
}

/** What a worker gets besides its node. */
export interface WorkerContext {
  /** The name of the node. */
  readonly id: string;
  /** Simulates work that takes time. Unlike `cluster.sleep`, it never resolves once the node has crashed, so the work stops there. */
  sleep(ms: number): Promise<void>;
  /** Adds a line to the timeline, with the node's name. */
  note(text: string): void;
}

/** One run of a scenario. Its functions may be destructured. */
export interface Exploration<Node = Smalti> {
  readonly seed: number;
  readonly cluster: TestCluster<Node>;
  /** Calls `start` for each node now, and again whenever that node has restarted. If `start` throws or rejects, the seed fails. */
  onEachNode(start: (node: Node, context: WorkerContext) => unknown): void;
  /**
   * Crashes nodes and splits the network for `ms` virtual milliseconds, by default a minute. Resolves when all nodes run again, and a
   * majority follows a leader. The leases of crashed holders may not have ended by then.
   */
  injectFaults(ms?: number): Promise<void>;
  /** Adds a line to the timeline. */
  note(text: string): void;
  /** Returns a number from 0 to below 1 that the seed determines. */
  random(): number;
}

type Scenario<Node> = (run: Exploration<Node>) => unknown;

const OPTIONS: OptionNames<ExploreOptions> = {
  seeds: true,
  timeoutMs: true,
  nodes: true,
  now: true,
  skipIdleTime: true,
  timing: true,
  limits: true,
  checkpoints: true,
  machine: true,
};
const DEFAULT_NOW = Date.UTC(2030, 0, 1);
const DEFAULT_TIMEOUT_MS = 3_600_000;
const DEFAULT_FAULTS_MS = 60_000;
/** The message of an error shows this many lines at the end of the timeline. */
const MAX_SHOWN_LINES = 200;

/** The error of {@link explore}. Its `cause` is what the scenario or a worker threw. */
export class ExploreError extends Error {
  override readonly name = 'ExploreError';
  readonly seed: number;
  /** The faults, elections, warnings and notes of the run, each with its virtual time. */
  readonly timeline: readonly string[];

  constructor(seed: number, timeline: readonly string[], cause: unknown) {
    const hidden = timeline.length - MAX_SHOWN_LINES;
    const lines = [
      `seed ${seed} failed: ${cause instanceof Error ? cause.message : String(cause)}`,
      `Replay it with { seeds: [${seed}] }. Its timeline:`,
      ...(hidden > 0 ? [`(${hidden} earlier lines are in the error's timeline property)`] : []),
      ...timeline.slice(-MAX_SHOWN_LINES),
    ];
    super(lines.join('\n'), { cause });
    this.seed = seed;
    this.timeline = timeline;
  }
}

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
 * Runs a scenario once for each seed, each time on a new test cluster. The seed determines the faults and everything that the cluster does,
 * so a run replays exactly, unless the scenario uses real time, randomness or I/O. The clock moves whenever the scenario waits.
 *
 * @throws ExploreError for the first seed whose scenario or worker throws, or SmaltiError `BAD_OPTION`.
 */
export function explore(options: ExploreOptions, scenario: Scenario<Smalti>): Promise<void>;
export async function explore(options: ExploreOptions, scenario: Scenario<never>): Promise<void> {
  checkOptions('explore', options, OPTIONS);
  const { seeds, now = DEFAULT_NOW, timeoutMs = DEFAULT_TIMEOUT_MS, ...rest } = options;
  const list: unknown = Number.isSafeInteger(seeds)
    ? Array.from({ length: Number(seeds) }, (_, at) => at + 1)
    : seeds;
  if (!Array.isArray(list) || list.length === 0 || !list.every(Number.isSafeInteger))
    throw invalid('seeds', seeds, 'a number of seeds, 1 or more, or a list of integers such as [7]');
  if (!Number.isFinite(timeoutMs) || timeoutMs <= 0)
    throw invalid('timeoutMs', timeoutMs, 'a number of milliseconds above 0');
  if (typeof scenario !== 'function') throw invalid('the scenario', scenario, 'a function');
  let hasInjected = false;
  for (const seed of list) {
    let run: SeedRun | undefined;
    const log = (text: string, fields?: LogFields) =>
      run?.note(`${fields?.node ?? fields?.client} logs: ${text}`);
    const cluster = await TestCluster.start({ ...rest, seed, now, logger: { warn: log, error: log } });
    run = new SeedRun(seed, cluster);
    await run.play(scenario as Scenario<unknown>, timeoutMs).finally(() => cluster.close());
    hasInjected ||= run.hasInjected;
  }
  if (!hasInjected)
    throw invalid('the scenario', 'one without faults', 'a function that awaits injectFaults()');
}

/** Runs a scenario with one seed, and records its timeline. */
class SeedRun {
  hasInjected = false;
  readonly #seed: number;
  readonly #cluster: TestCluster<unknown>;
  readonly #time: VirtualTime;
  readonly #nodes: readonly TestNode[];
  readonly #faultRandom: SimRandom;
  readonly #began: number;
  readonly #timeline: string[] = [];
  readonly #workers: Parameters<Exploration<unknown>['onEachNode']>[0][] = [];
  #faults: RandomFaults | null = null;
  #fail: (error: unknown) => void = () => {};

  constructor(seed: number, cluster: TestCluster<unknown>) {
    const { time, nodes } = CLUSTER_INTERNALS.get(cluster) as ClusterInternals;
    this.#seed = seed;
    this.#cluster = cluster;
    this.#time = time;
    this.#nodes = nodes;
    this.#faultRandom = time.simulation.random.fork('faults');
    this.#began = time.now;
  }

  note(text: string): void {
    this.#timeline.push(`${((this.#time.now - this.#began) / 1_000).toFixed(3).padStart(10)} s  ${text}`);
  }

  /** @throws ExploreError */
  async play(scenario: Scenario<unknown>, timeoutMs: number): Promise<void> {
    const random = this.#time.simulation.random.fork('scenario');
    const exploration: Exploration<unknown> = {
      seed: this.#seed,
      cluster: this.#cluster,
      onEachNode: (start) => {
        if (typeof start !== 'function') throw invalid('the argument of onEachNode', start, 'a function');
        this.#workers.push(start);
        for (const node of this.#nodes) this.#startWorker(node, start);
      },
      injectFaults: (ms = DEFAULT_FAULTS_MS) => this.#injectFaults(ms),
      note: (text) => this.note(text),
      random: () => random.next(),
    };
    for (const node of this.#nodes) this.#attach(node);
    this.#restartWithWorkers();
    const outcome = new Promise((resolve, reject) => {
      this.#fail = reject;
      const text = `the scenario timed out after ${timeoutMs} ms of virtual time. Raise timeoutMs, or check whether it waits for real I/O, or for a call on a node that has crashed`;
      this.#time.setTimer(timeoutMs, () => reject(new Error(text)));
      (async () => await scenario(exploration))().then(resolve, reject);
    });
    try {
      await this.#time.drive(outcome);
    } catch (error) {
      throw new ExploreError(this.#seed, [...this.#timeline], error);
    }
  }

  async #injectFaults(ms: number): Promise<void> {
    if (!Number.isFinite(ms) || ms <= 0) throw invalid('ms', ms, 'a number of milliseconds above 0');
    if (this.#faults !== null)
      throw invalid('injectFaults', 'overlapping', 'awaited before it is called again');
    this.hasInjected = true;
    this.#faults = new RandomFaults({
      time: this.#time,
      nodes: this.#nodes,
      random: this.#faultRandom,
      restart: ({ id }) => this.#cluster.restart(id).catch(this.#fail),
      note: (text) => this.note(text),
    });
    await this.#faults.run(ms);
    this.#faults = null;
    await this.#cluster.leader();
    this.note('the faults are over');
  }

  /** Makes every restart, by a fault or by the scenario, start the node's workers. */
  #restartWithWorkers(): void {
    const restart = this.#cluster.restart.bind(this.#cluster);
    this.#cluster.restart = async (id) => {
      const api = await restart(id);
      const node = this.#nodes.find((each) => each.id === id) as TestNode;
      this.note(`${id} restarts`);
      this.#attach(node);
      for (const start of this.#workers) this.#startWorker(node, start);
      return api;
    };
  }

  /** Records the elections that the node's current process wins, and exposes its writes to faults. */
  #attach(node: TestNode): void {
    const { process } = node;
    if (process?.member.calls == null) return;
    const { calls, group } = process.member;
    const execute = calls.execute.bind(calls);
    calls.execute = (...args) => {
      const faults = node.process === process ? this.#faults : null;
      return faults === null ? execute(...args) : faults.aroundWrite(node, args[0], () => execute(...args));
    };
    const noteElections = async (): Promise<void> => {
      for await (const role of group.when.roles()) if (role === 'leader') this.note(`${node.id} leads`);
    };
    // The stream throws if the node stops or is removed, and then no election follows.
    noteElections().catch(() => {});
  }

  #startWorker(node: TestNode, start: (node: unknown, context: WorkerContext) => unknown): void {
    const { id, process, host } = node;
    if (process === null) return;
    const owner = host.process;
    const context: WorkerContext = {
      id,
      sleep: (ms) => new Promise((resolve) => this.#time.setTimer(ms, resolve, owner)),
      note: (text) => this.note(`${id}: ${text}`),
    };
    (async () => await start(process.api, context))().catch((error) => {
      if (!owner.alive) return;
      this.note(`the worker of ${id} throws`);
      this.#fail(error);
    });
  }
}
