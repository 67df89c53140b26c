import { delayZeroTimers } from '@smalti/config/late-timers';
import type { StateMachine } from '@smalti/core';
import type { AllSettings, Member as Node, Protocols } from '@smalti/node/internal';
import { SimRandom, type Simulation } from '@smalti/simulator';
import { TestClient, TestHosts, TestNode } from 'smalti/internal';
import { type Replica, ScriptedCluster } from './scripted-cluster.ts';
import { WireTap } from './wire-tap.ts';

/**
 * From this seed on, I/O may overtake a timer of 0 ms. The planted bugs are recorded with the earlier seeds.
 */
const FIRST_SEED_WITH_LATE_TIMERS = 3;
const WALL_START = Date.UTC(2030, 0, 1);
/** Even the longest scenario ends well within this much virtual time, unless something waits forever. */
const MAX_SCENARIO_MS = 300_000;

export type Settings = Partial<AllSettings>;

export interface WholeMember<C, Q, R, Machine extends StateMachine<C, Q, R>>
  extends Replica<C, Q, R, Machine> {
  readonly node: Node<Machine>;
  /** The result of `openSmalti`. */
  readonly api: unknown;
}

/** The options of a {@link WholeCluster}. */
export interface WholeClusterOptions<Machine> {
  readonly seed: number;
  /** Default: 3. */
  readonly size?: number;
  readonly machine: (isUpgraded: boolean) => Machine;
  /** The settings of every node. */
  readonly settings?: Settings;
  /** Makes the nodes refuse a new cluster beside backups. */
  readonly checksEarlierBackups?: boolean;
  /** Returns the script interpreter of a node. */
  readonly scripts?: (id: string) => Awaited<ReturnType<NonNullable<Protocols['scripts']>>>;
}

/**
 * Runs scenarios on the nodes of `smalti/testing`. The clock moves while {@link run} is pending, so a
 * scenario can await any call.
 */
export class WholeCluster<C, Q, R, Machine extends StateMachine<C, Q, R>> extends ScriptedCluster<
  WholeMember<C, Q, R, Machine>
> {
  readonly sim: Simulation;
  readonly tap: WireTap;
  /** The warnings of all nodes, each after the id of its node. */
  readonly warnings: string[] = [];
  /** The violations that callbacks have seen. The first one fails the scenario. */
  readonly problems: string[] = [];
  readonly #hosts: TestHosts;
  readonly #nodes = new Map<string, TestNode>();
  readonly #options: WholeClusterOptions<Machine>;

  constructor(options: WholeClusterOptions<Machine>) {
    super(options.size);
    this.#options = options;
    this.#hosts = new TestHosts(options.seed, WALL_START);
    this.sim = this.#hosts.time.simulation;
    this.sim.network.set({ delay: [0.1, 1] });
    if (options.seed >= FIRST_SEED_WITH_LATE_TIMERS)
      delayZeroTimers(this.sim, new SimRandom(`timers ${options.seed}`));
    this.tap = new WireTap(this.sim);
  }

  /**
   * Runs a scenario, and then kills all nodes.
   * @throws Error that names the broken rule.
   */
  async run(scenario: (cluster: this) => Promise<void>): Promise<void> {
    const ended = this.withTimeout(MAX_SCENARIO_MS, 'the scenario ends', scenario(this)).finally(() => {
      for (const host of this.sim.nodes) host.kill();
    });
    await this.#hosts.time.drive(ended).catch((error: Error) => {
      if (this.problems.length === 0) throw error;
    });
    if (this.problems.length > 0) throw new Error(this.problems[0]);
  }

  async boot(id: string, more: Settings = {}): Promise<WholeMember<C, Q, R, Machine>> {
    const { machine, settings, scripts } = this.#options;
    const { hub } = this.#hosts;
    const transport = {
      transport: (...args: Parameters<typeof hub.transport>) => this.tap.wrap(hub.transport(...args), id),
    };
    const create = () => machine(this.upgraded.has(id));
    const logger = { warn: (text: string) => void this.warnings.push(`${id}: ${text}`) };
    const config = {
      peers: this.ids,
      options: { logger },
      checksEarlierBackups: this.#options.checksEarlierBackups,
      // Unlike a test cluster, these nodes keep the default delay of commits.
      settings: {
        timing: {},
        ...settings,
        ...more,
        machine: create,
        plugins: { transport, ...more.plugins },
      },
      protocols: scripts === undefined ? {} : { scripts: async () => scripts(id) },
    };
    const host = this.#nodes.get(id) ?? new TestNode(id, this.#hosts, config);
    this.#nodes.set(id, host);
    host.config = config;
    await host.start();
    const { member: node, api } = host.process as unknown as { member: Node<Machine>; api: unknown };
    const faults: string[] = [];
    void node.failed.then((error) => faults.push(`${error.code}: ${error.message}`));
    const { host: sim } = host;
    const member = {
      id,
      sim,
      process: sim.process,
      machine: node.machine,
      group: node.group,
      node,
      api,
      faults,
    };
    this.members.set(id, member as WholeMember<C, Q, R, Machine>);
    return this.member(id);
  }

  /** Starts a client of one node, and returns its API. */
  connect(id: string): Promise<unknown> {
    return new TestClient(`client of ${id}`, this.#hosts).start([id], {});
  }

  kill(id: string): void {
    this.#nodes.get(id)?.crash();
  }

  /** Kills a node, and discards its data. */
  wipe(id: string): void {
    this.kill(id);
    this.#nodes.delete(id);
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.sim.node('scenario').process.post(ms, 'waits', resolve));
  }

  /** Tests the condition after each millisecond in which something has happened. */
  async runUntil(holds: () => boolean, limitMs: number): Promise<boolean> {
    const { sim } = this;
    for (
      const end = sim.now + limitMs;
      !holds();
      await this.sleep(Math.max(1, Math.min(sim.nextAt, end) - sim.now))
    )
      if (sim.now >= end) return false;
    return true;
  }

  /**
   * Passes on the result of `work`.
   * @throws Error after `limitMs` virtual milliseconds.
   */
  withTimeout<T>(limitMs: number, what: string, work: Promise<T>): Promise<T> {
    const late = this.sleep(limitMs).then(() => {
      throw new Error(`timed out after ${limitMs} virtual ms: ${what}\n${this.describe()}`);
    });
    return Promise.race([work, late]);
  }
}
