import { check, same } from '../suite/expect.ts';
import { FailureCauses } from './causes.ts';
import { type AnyFactory, type ClusterOptions, SyncCluster } from './cluster.ts';
import type { StateSyncAbility } from './factory.ts';
import { Writer } from './writer.ts';

/** The virtual time within which a node must catch up under any fault, even if some sessions fail. */
const CATCH_UP_TIMEOUT_MS = 180_000;

/** Describes the entries that a lagging node is missing. */
export interface GapOptions extends ClusterOptions {
  /** The number of missing entries. The default is 240. */
  readonly entries?: number;
  /** The size of each entry. The default is 1,000 bytes. */
  readonly bytes?: number;
  /** The number of lagging nodes. The default is 1. */
  readonly joiners?: number;
}

/** Creates clusters that run the strategy under test, for the cases. */
export class SyncFixture {
  readonly factory: AnyFactory;
  /** The errors and warnings in all clusters of the case. */
  readonly causes = new FailureCauses();
  readonly #scenarios: Scenario[] = [];

  constructor(factory: AnyFactory) {
    this.factory = factory;
  }

  has(ability: StateSyncAbility): boolean {
    return this.factory.abilities.includes(ability);
  }

  /** Creates a cluster in which every node is up to date. */
  async cluster(options: ClusterOptions = {}): Promise<Scenario> {
    const cluster = await new SyncCluster(this.factory, options, this.causes).ready();
    const scenario = new Scenario(this, cluster);
    this.#scenarios.push(scenario);
    return scenario;
  }

  /** Creates a cluster in which a node is down and is missing many entries. */
  async withGap(options: GapOptions = {}): Promise<Scenario> {
    const { entries = 240, bytes = 1000, joiners = 1 } = options;
    const scenario = await this.cluster(options);
    await scenario.writer.write(5, bytes);
    await scenario.cluster.converge();
    await scenario.fallBehind(entries, bytes, joiners);
    return scenario;
  }

  /** Checks the final invariants of every cluster that the case created. */
  async checkInvariants(): Promise<void> {
    for (const scenario of this.#scenarios) await scenario.checkInvariants();
  }
}

/** A cluster under test, with its lagging nodes and its writer. */
export class Scenario {
  readonly fixture: SyncFixture;
  readonly cluster: SyncCluster;
  readonly writer: Writer;
  /** The lagging nodes. */
  joiners: readonly string[] = [];
  /** The number of entries that each lagging node is missing. */
  entries = 0;
  #baselineBytes = new Map<string, number>();

  constructor(fixture: SyncFixture, cluster: SyncCluster) {
    this.fixture = fixture;
    this.cluster = cluster;
    this.writer = new Writer(cluster);
  }

  /** The first lagging node. */
  get joiner(): string {
    const [joiner] = this.joiners;
    if (joiner === undefined) throw new Error('no node is catching up');
    return joiner;
  }

  /** Kills nodes (one follower by default), and writes the entries that they will be missing. */
  async fallBehind(entries: number, bytes: number, who: number | readonly string[] = 1): Promise<void> {
    const leader = await this.cluster.untilLeader();
    const followers = this.cluster.running.map(({ id }) => id).filter((id) => id !== leader.id);
    this.joiners = typeof who === 'number' ? followers.slice(0, who) : who;
    this.entries = entries;
    for (const id of this.joiners) this.cluster.kill(id);
    await this.writer.write(entries, bytes);
    // Bring all other nodes up to date, so that any of them can serve the entries.
    await this.cluster.converge();
    this.#baselineBytes = new Map(this.cluster.tampering.sentBytes);
  }

  /** Starts the lagging nodes. */
  async boot(): Promise<void> {
    for (const id of this.joiners) await this.cluster.boot(id);
  }

  /**
   * Returns the number of bytes that node `id` has sent to the lagging node since the lagging node fell
   * behind.
   */
  bytesFrom(id: string): number {
    const direction = `${id} ${this.joiner}`;
    return (this.cluster.tampering.sentBytes.get(direction) ?? 0) - (this.#baselineBytes.get(direction) ?? 0);
  }

  /**
   * Starts the lagging nodes, and runs until the first lagging node has fetched `share` of its missing
   * entries.
   */
  async untilFetched(share: number): Promise<void> {
    await this.boot();
    const { cluster, joiner, entries } = this;
    const max = (): number => cluster.totals(joiner).entries;
    const over = (): boolean => cluster.totals(joiner).done + cluster.totals(joiner).failed > 0;
    await cluster.until(`${share * 100} % is fetched`, () => over() || max() >= share * entries);
    same(over(), false, `whether a session ended before ${share * 100} % of ${entries} entries`);
  }

  /**
   * Returns the follower that has sent the most to the lagging node, or the leader if no follower has sent
   * anything.
   */
  provider(): string {
    const { leader, running } = this.cluster;
    const ids = running.map(({ id }) => id).filter((id) => !this.joiners.includes(id));
    const followers = ids.filter((id) => id !== leader?.id);
    followers.sort((a, b) => this.bytesFrom(b) - this.bytesFrom(a));
    const [max] = followers;
    const leading = leader?.id;
    if (max !== undefined && (this.bytesFrom(max) > 0 || leading === undefined)) return max;
    if (leading === undefined) throw new Error('no node is running');
    return leading;
  }

  /** Returns all nodes except the lagging nodes. */
  others(): string[] {
    return this.cluster.ids.filter((id) => !this.joiners.includes(id));
  }

  /** Stops all injected faults, and waits until all nodes have the same state. */
  async recover(): Promise<void> {
    const { cluster } = this;
    this.writer.stop();
    cluster.tampering.rules.clear();
    cluster.sim.network.heal();
    cluster.sim.network.set({ loss: 0 });
    for (const { id, sim } of cluster.members.values()) {
      if (sim.running) sim.resume();
      else await cluster.boot(id);
    }
    await this.checkConverges();
  }

  /** Waits until all nodes have the same state, and checks that a new command still commits. */
  async checkConverges(limitMs = CATCH_UP_TIMEOUT_MS): Promise<void> {
    await this.cluster.converge(limitMs);
    await this.writer.write(1, 10);
    await this.cluster.converge(limitMs);
  }

  /**
   * Asserts that each lagging node caught up through a sync session. If the strategy claims to tolerate the
   * given `fault`, the node's first session must have succeeded.
   */
  checkCaughtUp(fault: 'none' | 'peers' | 'messages' | 'the node' = 'none'): void {
    const ability = fault === 'peers' ? 'tolerant' : 'asks-again';
    const must = fault === 'none' || (fault !== 'the node' && this.fixture.has(ability));
    for (const id of this.joiners) {
      const { sessions, done, failed, entries } = this.cluster.totals(id);
      const state = this.cluster.describe();
      check(done > 0, `no session of ${id} finished (${sessions} started, ${failed} failed)\n${state}`);
      check(entries > 0, `sessions of ${id} appended nothing\n${state}`);
      const why = this.cluster.observer.problems.join('; ');
      check(!must || failed === 0, `${failed} sessions of ${id} failed ${why}\n${state}`);
    }
  }

  /** Checks the invariants that must hold at the end of every case. */
  async checkInvariants(): Promise<void> {
    const { cluster, writer } = this;
    writer.stop();
    // Give closed sync sessions and sync providers time to stop their work.
    await cluster.sim.runFor(1000);
    this.checkContract();
    const faults = [...cluster.members.values()].flatMap((member) => member.faults);
    same(faults, [], 'errors that stopped nodes');
    same(writer.problems(), [], 'inconsistencies in the states of nodes');
  }

  /** Asserts that no strategy has violated the contract. */
  checkContract(): void {
    const { problems, leaks } = this.cluster.observer;
    same([...new Set([...problems, ...leaks])], [], 'contract violations by strategies');
  }
}
