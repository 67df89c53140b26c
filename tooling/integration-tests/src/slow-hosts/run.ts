import type { SmaltiClient } from '@smalti/client/internal';
import { SimRandom, type Simulation } from '@smalti/simulator';
import { TestHosts } from 'smalti/internal';
import { DiskNode } from '../fault-matrix/disk-node.ts';
import { readKeys } from '../fault-matrix/loaded-client.ts';
import { MAX_FAILOVER_MS, MAX_SYNC_MS, MAX_TURN_MS, slowSyncs, slowTurns } from '../fault-matrix/slowness.ts';

/*
 * Whole nodes with the default timeouts are slow from their first start to the end of the run. The group
 * serves writes at that speed, and must serve them again within a minute of losing its leader.
 */

/** Creating or opening the stores takes dozens of syncs. */
const MAX_START_MS = 180_000;
const STEADY_MS = 20_000;
const WRITE_EVERY_MS = 500;
/** All disks hang together for longer than `diskStallMs`. */
const SHARED_HANG_MS = 3_000;

export const LOSSES = ['is killed', 'is closed', 'is cut off', 'has a hung disk'] as const;
type Loss = (typeof LOSSES)[number];

export interface SlowPlan {
  readonly seed: number;
  readonly voters: number;
  /** The followers that are killed before the first leader is lost. */
  readonly deadFollowers: number;
  readonly syncMs: number;
  readonly turnMs: number;
  /**
   * All durations are close to the maximum, or each node has its own speed, or each sync and turn has its own
   * duration.
   */
  readonly spread: 'none' | 'by node' | 'by event';
  readonly losses: readonly Loss[];
}

export const SLOWEST_PLAN: SlowPlan = {
  seed: 1,
  voters: 3,
  deadFollowers: 0,
  syncMs: MAX_SYNC_MS,
  turnMs: MAX_TURN_MS,
  spread: 'none',
  losses: LOSSES,
};

export function drawSlowPlan(seed: number): SlowPlan {
  const random = new SimRandom(`slow hosts ${seed}`);
  const upTo = (maxMs: number): number => Math.round(random.pick([1, random.between(0.3, 1)]) * maxMs);
  const slow = random.pick(['syncs', 'turns', 'both']);
  const voters = random.pick([3, 3, 5]);
  return {
    seed,
    voters,
    deadFollowers: voters === 5 ? random.below(2) : 0,
    syncMs: slow === 'turns' ? 0 : upTo(MAX_SYNC_MS),
    turnMs: slow === 'syncs' ? 0 : upTo(MAX_TURN_MS),
    spread: random.pick(['none', 'none', 'by node', 'by event'] as const),
    losses: random.shuffle(LOSSES).slice(0, 2),
  };
}

/**
 * Returns the duration of each failover.
 * @throws Error that names the broken rule and the plan.
 */
export function runSlowHosts(plan: SlowPlan): Promise<number[]> {
  const hosts = new TestHosts(plan.seed, Date.UTC(2030, 0, 1));
  return hosts.time.drive(new SlowRun(hosts, plan).run());
}

class SlowRun {
  readonly #sim: Simulation;
  readonly #plan: SlowPlan;
  readonly #nodes: readonly DiskNode[];
  /** The nodes that are neither dead nor lost. */
  readonly #working: Set<DiskNode>;
  readonly #acknowledgedKeys: string[] = [];
  /** When the newest acknowledged write of each node was started. */
  readonly #servedAt = new Map<DiskNode, number>();
  #lastError = 'none';

  constructor(hosts: TestHosts, plan: SlowPlan) {
    this.#plan = plan;
    this.#sim = hosts.time.simulation;
    this.#sim.network.set({ delay: [0.1, 1] });
    const peers = Array.from({ length: plan.voters }, (_, i) => `n${i + 1}`);
    this.#nodes = peers.map((id) => new DiskNode(id, hosts, { peers, options: {} }));
    this.#working = new Set(this.#nodes);
  }

  async run(): Promise<number[]> {
    const { syncMs, turnMs, deadFollowers, losses } = this.#plan;
    const endings = this.#nodes.flatMap((node) => [
      slowSyncs(node, this.#durations(syncMs)),
      ...(turnMs > 0 ? [slowTurns(this.#sim, node, this.#durations(turnMs))] : []),
    ]);
    try {
      await Promise.all(this.#nodes.map((node) => node.boot()));
      await this.#writeUntilServed('the start', MAX_START_MS);
      await this.#checkSteadyLeader();
      // This second hang begins with writes in flight, so it may move the leadership.
      await this.#hangAllDisks();
      const leader = await this.#leader();
      for (const node of this.#nodes.filter((each) => each !== leader).slice(0, deadFollowers))
        this.#lose(node, 'is killed');
      const failoversMs: number[] = [];
      for (const loss of losses) {
        const bringBack = this.#lose(await this.#leader(), loss);
        failoversMs.push(await this.#writeUntilServed(`the leader ${loss}`, MAX_FAILOVER_MS));
        await bringBack();
        await this.#writeUntilServed('the old leader has returned', MAX_START_MS);
      }
      await this.#checkWritesAreKept();
      return failoversMs;
    } finally {
      for (const end of endings) end();
      for (const host of this.#sim.nodes) host.kill();
    }
  }

  #durations(maxMs: number): () => number {
    const { random } = this.#sim;
    const { spread } = this.#plan;
    const nodeMs = spread === 'by node' ? random.pick([0.05, 0.5, 1]) * maxMs : maxMs;
    return () => random.between(spread === 'by event' ? 0 : 0.9, 1) * nodeMs;
  }

  /**
   * Leadership may move to a faster node, but not among equally slow ones, whether they are idle, busy or
   * hang together.
   */
  async #checkSteadyLeader(): Promise<void> {
    const { term } = (await this.#leader()).status;
    await this.#writeFor(STEADY_MS);
    // The hang begins in an idle group, so that it blocks the same write on every disk. If the followers had
    // already stored that write, only the leader would wait for its disk, and it would be right to step down.
    await this.#sleep(STEADY_MS);
    await this.#hangAllDisks();
    if (this.#plan.spread !== 'by node' && this.#nodes.some(({ status }) => status.term > term))
      this.#fail('an election was held although no node could do better');
  }

  async #hangAllDisks(): Promise<void> {
    for (const { volumes } of this.#nodes) volumes.log.disk.hangSyncs();
    await this.#writeFor(SHARED_HANG_MS);
    for (const { volumes } of this.#nodes) volumes.log.disk.releaseSyncs();
    await this.#writeUntilServed('all disks have hung', MAX_FAILOVER_MS);
  }

  /** Returns the function that brings the node back. */
  #lose(node: DiskNode, loss: Loss): () => Promise<void> {
    const { network } = this.#sim;
    const { disk } = node.volumes.log;
    this.#working.delete(node);
    const closing = loss === 'is closed' ? node.process?.api.close() : undefined;
    if (loss === 'is killed') node.crash();
    if (loss === 'is cut off') for (const { id } of this.#working) network.cut(node.id, id);
    if (loss === 'has a hung disk') disk.hangSyncs();
    return async () => {
      network.heal();
      disk.releaseSyncs();
      await closing;
      if (node.process === null) await node.boot();
      this.#working.add(node);
    };
  }

  /**
   * Writes until a working node leads, and each working node has had a new write acknowledged. Returns how
   * long that took.
   */
  async #writeUntilServed(event: string, limitMs: number): Promise<number> {
    const startAt = this.#sim.now;
    let ledSince = startAt;
    while ([...this.#working].some((node) => (this.#servedAt.get(node) ?? -1) < ledSince)) {
      if (this.#sim.now >= startAt + limitMs) this.#fail(`no writes are served ${limitMs} ms after ${event}`);
      await this.#writeFor(WRITE_EVERY_MS);
      if (this.#currentLeader === undefined) ledSince = this.#sim.now;
    }
    return this.#sim.now - startAt;
  }

  async #writeFor(ms: number): Promise<void> {
    for (const endAt = this.#sim.now + ms; this.#sim.now < endAt; await this.#sleep(WRITE_EVERY_MS)) {
      for (const node of this.#working) node.host.process.run('write', () => void this.#write(node));
    }
  }

  async #write(node: DiskNode): Promise<void> {
    const startAt = this.#sim.now;
    const key = `${node.id} ${startAt}`;
    try {
      await rowsOf(node).set(key, 1);
      this.#acknowledgedKeys.push(key);
      this.#servedAt.set(node, startAt);
    } catch (error) {
      this.#lastError = String(error);
    }
  }

  async #checkWritesAreKept(): Promise<void> {
    for (const node of this.#working) {
      const missing = new Set(this.#acknowledgedKeys);
      const keys = await readKeys(node.process?.api, false).catch((error) =>
        this.#fail(`${node.id}: ${error}`),
      );
      for (const key of keys) missing.delete(key);
      if (missing.size > 0) this.#fail(`${node.id} lacks the acknowledged writes ${[...missing].join(', ')}`);
    }
  }

  get #currentLeader(): DiskNode | undefined {
    return [...this.#working].find(({ status }) => status.role === 'leader');
  }

  async #leader(): Promise<DiskNode> {
    if (this.#currentLeader === undefined) await this.#writeUntilServed('a transfer', MAX_FAILOVER_MS);
    return this.#currentLeader as DiskNode;
  }

  #fail(problem: string): never {
    const nodes = [...this.#working].map(
      ({ id, status, warnings }) =>
        `${id}: ${status.role} in term ${status.term}; ${warnings.slice(-3).join('; ')}`,
    );
    const lines = [problem, JSON.stringify(this.#plan), `the last error: ${this.#lastError}`, ...nodes];
    throw new Error(lines.join('\n'));
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#sim.schedule(ms, 'the test waits', resolve));
  }
}

function rowsOf({ id, process }: DiskNode) {
  if (process === null) throw new Error(`${id} is down`);
  return (process.api as unknown as SmaltiClient).map<number>('rows');
}
