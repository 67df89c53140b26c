import { SimRandom } from '@smalti/simulator';
import { Cluster } from './cluster.ts';
import { TIMING } from './members.ts';
import type { TestNode } from './test-node.ts';

export interface ChaosOptions {
  readonly size: number;
  readonly seed: number;
  /** The number of events before all faults heal. */
  readonly events?: number;
  /**
   * Adds heavy loss, duplication, delay and reordering, with small windows and slow sync sessions. Default:
   * on for some seeds.
   */
  readonly rough?: boolean;
  /** The duration of the leader lease used for reads. Default: no lease. */
  readonly leaseMs?: number;
  /** Nodes also take checkpoints, prune their logs and detect corrupt state. Default: false. */
  readonly checkpoints?: boolean;
}

/**
 * Runs one random history of a cluster: drops, delays, duplicates, reordering, partitions, crashes, pauses,
 * slow, hung and full disks, lost connections, proposals and reads. Then all faults heal, and the cluster
 * must elect a leader and commit an entry within ten election timeouts. Throws if the checker or an engine
 * throws, or if the cluster makes no progress.
 */
export class Chaos {
  readonly cluster: Cluster;
  readonly #random: SimRandom;
  readonly #names: readonly string[];
  readonly #isRough: boolean;
  readonly #takesCheckpoints: boolean;
  #proposalCount = 0;
  #injectsFaults: boolean;

  constructor(options: ChaosOptions) {
    this.#random = new SimRandom(`chaos ${options.size} ${options.seed}`);
    this.#takesCheckpoints = options.checkpoints ?? false;
    this.#isRough = options.rough ?? options.seed % 3 === 0;
    this.cluster = new Cluster({
      size: options.size,
      seed: options.seed,
      // Use small limits, so that logs are read from disk, replication streams pause, and sync sessions open.
      tune: {
        maxAppendBytes: 200,
        maxInflightBytes: 500,
        leaseMs: options.leaseMs ?? 0,
        commitDelayMs: options.seed % 2 === 0 ? 0 : 5,
        windowBytes: this.#random.pick(this.#isRough ? [700, 1000, 1500] : [600, 3000, 10_000]),
      },
    });
    this.#names = [...this.cluster.nodes.keys()];
    this.#injectsFaults = false;
    const { cluster } = this;
    cluster.deliveryDelays = () => this.#deliveryDelays();
    if (this.#isRough) cluster.fetchEvery = () => this.#random.pick([1, 3, 3, 20, 150]);
    cluster.wallOffsetOf = (name) => (name === 'b' ? 5000 : 0);
    for (let i = 0; i < (options.events ?? 120); i++) {
      this.#runRandomEvent();
      cluster.run(this.#random.chance(0.7) ? this.#random.between(0, 12) : this.#random.between(0, 120));
    }
    this.#heal();
    this.#checkRecovery();
  }

  #deliveryDelays(): readonly number[] {
    const random = this.#random;
    if (!this.#injectsFaults) return [random.between(0.2, 3)];
    if (this.#isRough) return this.#roughDeliveryDelays();
    if (random.chance(0.08)) return [];
    const delay = random.chance(0.1) ? random.between(0, 150) : random.between(0.2, 10);
    return random.chance(0.05) ? [delay, delay + random.between(0, 60)] : [delay];
  }

  #roughDeliveryDelays(): readonly number[] {
    const random = this.#random;
    if (random.chance(0.12)) return [];
    const delay = random.chance(0.3) ? random.between(0, 250) : random.between(0.2, 10);
    return random.chance(0.4)
      ? [delay, delay + random.between(0, 200), delay + random.between(0, 60)]
      : [delay];
  }

  #runRandomEvent(): void {
    const random = this.#random;
    const { cluster } = this;
    const name = random.pick(this.#names);
    const node = cluster.node(name);
    if (this.#takesCheckpoints && random.chance(0.25)) {
      if (node.alive && !node.paused) this.#takeCheckpoint(node);
      return;
    }
    const roll = random.below(100);
    if (roll < 20) this.#propose();
    else if (roll < 32) this.#propose(cluster.leader);
    else if (roll < 50) this.#read(node);
    else if (roll < 56) this.#injectPartition();
    else if (roll < 62) cluster.heal();
    else if (roll < 67) this.#crashOrRestart(node);
    else if (roll < 71) this.#pauseOrResume(node);
    else if (roll < 80) this.#injectDiskFault(node);
    else if (roll < 84) cluster.bond(name, random.pick(this.#names.filter((other) => other !== name)));
    else if (roll < 88) this.#injectsFaults = random.chance(0.7);
    else if (roll < 90) this.#stepDown(node);
    else this.#propose(cluster.leader);
  }

  #takeCheckpoint(node: TestNode): void {
    const { cluster } = this;
    const random = this.#random;
    const { anchor } = node.disk;
    const from = anchor?.at.index ?? 0;
    if (random.chance(0.15)) {
      // The state was found to be corrupt, or to differ from the other nodes'.
      if (anchor !== null) cluster.repair(node.name);
      return;
    }
    const { commit } = node.engine;
    if (commit > from)
      cluster.checkpoint(node.name, random.chance(0.5) ? commit : from + 1 + random.below(commit - from));
    if (random.chance(0.7)) cluster.prune(node.name, commit - (random.chance(0.5) ? 0 : random.below(10)));
  }

  #propose(node: TestNode = this.cluster.node(this.#random.pick(this.#names))): void {
    if (!node.alive || node.paused) return;
    const texts = Array.from({ length: 1 + this.#random.below(4) }, () => {
      this.#proposalCount += 1;
      return `command ${this.#proposalCount}`;
    });
    this.cluster.propose(node.name, ...texts);
  }

  #read(node: TestNode): void {
    if (node.alive && !node.paused) this.cluster.read(node.name);
  }

  #stepDown(node: TestNode): void {
    if (node.alive && !node.paused) {
      this.cluster.input(node, { type: 'step-down', reason: 'it is told to', lasting: false });
    }
  }

  #injectPartition(): void {
    const random = this.#random;
    const names = random.shuffle(this.#names);
    const [from, to] = names;
    if (random.chance(0.4) && from !== undefined && to !== undefined) {
      this.cluster.cut(from, to);
      if (random.chance(0.5)) this.cluster.cut(to, from);
      return;
    }
    const size = 1 + random.below(names.length - 1);
    this.cluster.partition(names.slice(0, size), names.slice(size));
  }

  #crashOrRestart(node: TestNode): void {
    const down = [...this.cluster.nodes.values()].find(({ alive }) => !alive);
    if (down !== undefined) {
      this.cluster.restart(down.name);
      return;
    }
    this.cluster.crash(node.name, this.#random.below(3));
    if (this.#random.chance(0.5)) this.cluster.restart(node.name);
  }

  #pauseOrResume(node: TestNode): void {
    const paused = [...this.cluster.nodes.values()].find((other) => other.paused);
    if (paused !== undefined) this.cluster.resume(paused.name, () => this.#read(paused));
    else if (node.alive) this.cluster.pause(node.name);
  }

  #injectDiskFault(node: TestNode): void {
    const random = this.#random;
    const { disk } = node;
    if (!node.alive || node.paused) return;
    if (disk.full) this.cluster.freeDiskSpace(node.name);
    else if (disk.held && random.chance(0.5)) this.cluster.release(node.name);
    else if (disk.held && disk.pending.length > 0) this.cluster.flush(node.name);
    else {
      const trouble = random.next();
      if (trouble < 0.3) disk.held = true;
      else if (trouble < 0.5) disk.full = true;
      else disk.delayMs = random.pick([0, 1, 5, 40]);
    }
  }

  #heal(): void {
    const { cluster } = this;
    this.#injectsFaults = false;
    cluster.fetchEvery = () => 3;
    cluster.heal();
    for (const node of cluster.nodes.values()) {
      node.disk.delayMs = 1;
      if (node.paused) cluster.resume(node.name);
      if (!node.alive) cluster.restart(node.name);
      if (node.disk.full) cluster.freeDiskSpace(node.name);
      cluster.release(node.name);
    }
  }

  #checkRecovery(): void {
    const { cluster } = this;
    const before = cluster.checker.committed.length;
    const deadline = cluster.now + 10 * TIMING.electionMaxMs;
    while (cluster.checker.committed.length <= before || !this.#hasConverged()) {
      if (cluster.now > deadline) throw new Error(`nothing comes of it: ${this.#describeState()}`);
      cluster.run(20);
      if (cluster.leader !== undefined) this.#propose(cluster.leader);
      cluster.run(20);
    }
  }

  /** Returns true once every node has the leader's log and has acknowledged it. */
  #hasConverged(): boolean {
    const { leader, liveNodes } = this.cluster;
    return leader !== undefined && liveNodes.every((node) => node.engine.commit >= leader.engine.commit);
  }

  #describeState(): string {
    const all = [...this.cluster.nodes.values()];
    return all
      .map(
        ({ name, engine: { view } }) =>
          `${name} ${view.role} t${view.term} c${view.commit}/${view.last.index}`,
      )
      .join(', ');
  }
}
