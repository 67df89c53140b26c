import type { SimRandom } from '@smalti/simulator';
import type { TestNode, TestNodeConfig } from 'smalti/internal';
import { type Cluster, memberOf } from '../cluster.ts';
import { probesOf } from '../probes.ts';
import type { ServiceApi } from '../service/api.ts';
import { MAX_RECOVERY_MS, type World } from '../world.ts';
import { MAX_BACKUP_MS } from './backups.ts';
import type { CopiedCluster } from './copied-directories.ts';
import type { TrueLog } from './true-log.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const CLOCK_ERRORS_MS = [6_000, 30_000, 60_000, 2 * HOUR_MS, 3 * DAY_MS];
const CALL_TIMEOUT_MS = 5_000;

/**
 * A cluster or its copy in an archive seed, with its few writes and its faults. Each fault has ended when its
 * method returns.
 */
export class Site {
  readonly cluster: Cluster | CopiedCluster;
  readonly log: TrueLog;
  /** The longest pause between two writes; null while the site is idle. */
  maxPauseMs: number | null = 4_000;
  readonly #world: World;
  readonly #random: SimRandom;
  /** The start of each node that has not been stopped since. */
  readonly #starts = new Map<TestNode, { readonly ended: Promise<void>; end(): void }>();
  /** The days that {@link passDays} has added to all clocks. */
  #passedMs: number;

  constructor(cluster: Cluster | CopiedCluster, original?: Site) {
    this.cluster = cluster;
    this.log = cluster.trueLog as TrueLog;
    this.#world = cluster.world;
    this.#random = cluster.world.sim.random.fork(this.log.name);
    this.#passedMs = original === undefined ? 0 : original.#passedMs;
    this.#setClocks(cluster.nodes, 0);
    void this.#keepWriting();
  }

  /** Starts the nodes that are down. A start waits for its check of the archive, so a crash can end it. */
  async start(): Promise<void> {
    await Promise.all(
      this.cluster.nodes.map((node) => node.process ?? this.#starts.get(node)?.ended ?? this.#start(node)),
    );
  }

  stop(nodes = this.cluster.nodes): void {
    for (const node of nodes) {
      this.cluster.crash(node);
      this.#starts.get(node)?.end();
      this.#starts.delete(node);
    }
  }

  /** Returns the leader, any one node, or all nodes. */
  pickNodes(): readonly TestNode[] {
    const { nodes, leader = nodes[0] as TestNode } = this.cluster;
    return this.#random.pick([[leader], [leader], [this.#random.pick(nodes)], nodes, nodes]);
  }

  /** Makes a write, and waits until the leader reports it as restorable. Returns its index. */
  async backUp(): Promise<number> {
    const index = await this.#writeUntilAcknowledged();
    await this.#world.eventually('backups-restore', MAX_BACKUP_MS, () => {
      const status = memberOf(this.cluster.leader)?.archive?.status;
      return (status?.logIndex ?? 0) >= index
        ? null
        : `the ${this.log.name} has not archived entry ${index}: ${JSON.stringify(status)}`;
    });
    return index;
  }

  async restart(): Promise<void> {
    this.stop(this.pickNodes());
    await this.#sleepUpTo(15_000);
    await this.start();
    await this.#sleepUpTo(5_000);
  }

  /** Sets some or all clocks wrong once or twice, and corrects them. Nodes may be down during each step. */
  async setClocksWrong(): Promise<void> {
    const random = this.#random;
    const drawError = () => random.pick([-1, 1]) * random.pick(CLOCK_ERRORS_MS);
    const nodes = random.chance(0.5) ? this.cluster.nodes : this.pickNodes();
    this.#world.count('fault wrong-clock');
    for (const errorMs of [drawError(), ...(random.chance(0.3) ? [drawError()] : []), 0]) {
      if (random.chance(0.3)) this.stop(nodes);
      this.#setClocks(nodes, errorMs);
      await this.#sleepUpTo(3_000);
      await this.start();
      await this.#sleepUpTo(25_000);
    }
  }

  /**
   * Compacts the log while the archive is unreachable, so that the archive never gets the entries of
   * `during`.
   */
  async leaveGap(during: () => Promise<void>): Promise<void> {
    const [world, { cluster }] = [this.#world, this];
    const { archiveFaults } = cluster;
    world.note(this.log.name, 'cannot reach the archive');
    cluster.archiveFaults = 1;
    const index = await this.#writeUntilAcknowledged();
    await during();
    for (let i = 0; i < 3; i++) await this.#takeCheckpoint();
    if (this.#random.chance(0.5)) await this.restart();
    world.note(this.log.name, 'reaches the archive again');
    cluster.archiveFaults = archiveFaults;
    await this.backUp();
    const own = (await world.archiveOracle.audit()).find(({ logs }) => logs.includes(this.log));
    if (own?.ranges.every(({ from, to }) => index < from.index || to.index < index))
      world.count('gap in the log');
  }

  /**
   * Moves all clocks ahead for good, as a suspension of the hosts does. Only that lets backups grow old
   * enough for retention.
   */
  async passDays(): Promise<void> {
    this.#passedMs += Math.round(this.#random.between(4, 10) * DAY_MS);
    this.#setClocks(this.cluster.nodes, 0);
    await this.#takeCheckpoint();
    await this.#sleepUpTo(8_000);
  }

  /** Injects random faults, one after the other, and audits the archive after each. */
  async injectFaults(count: number): Promise<void> {
    const faults = [
      () => this.restart(),
      () => this.passDays(),
      () => this.setClocksWrong(),
      () => this.setClocksWrong(),
      () => this.leaveGap(() => this.setClocksWrong()),
      () => this.#isolateLeader(),
    ];
    for (let i = 0; i < count; i++) {
      await this.#random.pick(faults)();
      await this.#world.archiveOracle.audit();
    }
  }

  #start(node: TestNode): Promise<void> {
    let end = (): void => {};
    const ended = new Promise<void>((resolve, reject) => {
      end = resolve;
      this.cluster.start(node).then(resolve, reject);
    });
    this.#starts.set(node, { ended, end });
    return ended;
  }

  /** A deposed leader goes on uploading beside its successor. The network of a copy has no faults. */
  async #isolateLeader(): Promise<void> {
    const [{ network }, { leader }] = [this.#world.sim, this.cluster];
    if (leader === undefined || this.log.original !== undefined) return await this.restart();
    this.#world.note('network', `separates ${leader.id} from the other nodes`);
    network.partition([[leader.id]]);
    await this.#sleepUpTo(15_000);
    network.heal();
  }

  async #takeCheckpoint(): Promise<void> {
    await this.#writeUntilAcknowledged();
    await this.#attempt(memberOf(this.cluster.leader)?.group.checkpoints.take());
    await this.#world.sleep(1_500);
  }

  #setClocks(nodes: readonly TestNode[], errorMs: number): void {
    const offsetMs = this.#passedMs + errorMs;
    const text = `of ${nodes.map(({ id }) => id).join(', ')} are off by ${offsetMs / 1_000} s`;
    this.#world.note('clocks', `${text} after index ${this.log.points.length}`);
    for (const { host } of nodes) this.#world.clocks.set(host, offsetMs);
  }

  async #keepWriting(): Promise<void> {
    for (;;) {
      await this.#sleepUpTo(this.maxPauseMs ?? CALL_TIMEOUT_MS);
      if (this.maxPauseMs !== null) await (this.#editCards() ?? this.#write());
    }
  }

  async #writeUntilAcknowledged(): Promise<number> {
    let index = 0;
    await this.#world.eventually('majority-makes-progress', MAX_RECOVERY_MS, async () => {
      index = (await this.#write())?.at ?? 0;
      return index > 0 ? null : `no write of the ${this.log.name} succeeds`;
    });
    return index;
  }

  /** Returns null unless the original has indexes, and has drawn an edit for this write. */
  #editCards(): Promise<unknown> | null {
    const { cluster } = this;
    const indexes = 'deployment' in cluster ? cluster.deployment?.indexes : null;
    if (!indexes || this.#random.chance(0.3)) return null;
    const api = cluster.leader?.process?.api as ServiceApi | undefined;
    return this.#attempt(api?.commands.editCards(indexes.draws.edits(false)));
  }

  #write(): Promise<{ readonly at: number } | undefined> {
    const api = this.cluster.leader?.process?.api;
    return this.#attempt(api && probesOf(api).cell(this.log.name).set(this.#world.sim.now));
  }

  /** Returns undefined if the call fails. The calls of a killed process never settle. */
  #attempt<T>(call: Promise<T> | undefined): Promise<T | undefined> {
    const late = this.#world.sleep(CALL_TIMEOUT_MS).then(() => undefined);
    return Promise.race([call?.catch(() => undefined), late]);
  }

  #sleepUpTo(maxMs: number): Promise<void> {
    return this.#world.sleep(this.#random.between(0, maxMs));
  }
}

/** The change applies at each node's next start. */
export function configure(
  { nodes }: Site['cluster'],
  settings: Partial<Record<`archive${'EveryMs' | 'Generations' | 'Days'}`, string | number>>,
  options: TestNodeConfig['options'] = {},
): void {
  for (const node of nodes) {
    const { config } = node;
    node.config = {
      ...config,
      options: { ...config.options, ...options },
      settings: { ...config.settings, ...settings },
    };
  }
}
