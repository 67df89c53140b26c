/**
 * Scenarios in which a checkpoint store outlives its node's data directory, as one on a database does. Each
 * throws an error that names the broken rule.
 */
import { snapshotSync } from '@smalti/snapshot-sync';
import { check } from '../scripted-cluster.ts';
import { SimCluster } from '../sim-cluster.ts';
import { TallyMachine } from '../tally-machine.ts';

const START_MS = 20_000;
const WRITES = 30;

class OutsideStores extends SimCluster<string, string, number, TallyMachine> {
  constructor(seed: number, size: number) {
    const checkpoints = { keepBytes: 0 };
    super({ seed, size, machine: () => new TallyMachine(), checkpoints, sync: () => [snapshotSync()] });
  }

  /** Writes, and takes enough checkpoints for the logs to be compacted. */
  async work(): Promise<void> {
    const { group } = await this.untilLeader();
    for (let i = 1; i <= WRITES; i++) {
      await this.sim.complete(group.execute('invoice'));
      if (i % 10 === 0) await this.sim.complete(group.checkpoints.take());
    }
    await this.converge();
    await this.sim.runFor(1_000);
  }

  /** Kills a node and discards its log. Its checkpoints stay. */
  loseDirectory(id: string): void {
    this.kill(id);
    this.member(id).data = null;
  }

  /** Starts all nodes, and checks that `id` stops with `refusal`, and changes neither log nor checkpoints. */
  async checkRefused(id: string, refusal: RegExp): Promise<void> {
    const before = JSON.stringify(this.store(id).data.manifests);
    for (const each of this.ids) await this.boot(each, { bootstrap: this.ids.length === 1 });
    const { faults, group } = this.member(id);
    await this.runUntil(() => faults.length > 0 || group.status().cluster !== null, START_MS);
    check(group.status().cluster === null, `${id} has entered a cluster with checkpoints of another`);
    check(refusal.test(faults.join()), `the refusal is missing or wrong: ${faults}`);
    await this.sim.runFor(START_MS);
    check(JSON.stringify(this.store(id).data.manifests) === before, `${id} has changed its checkpoints`);
    for (const each of this.ids) this.kill(each);
  }

  async checkWrites(count: number): Promise<void> {
    await this.untilLeader();
    await this.converge();
    for (const { id, machine, faults } of this.running)
      check(faults.length === 0 && machine.query('invoice') === count, `${id} lacks writes: ${faults}`);
  }
}

/** Returns a scenario that begins with a cluster whose nodes have checkpoints. */
function withCheckpoints(size: number, scenario: (cluster: OutsideStores, seed: number) => Promise<void>) {
  return async (seed: number): Promise<void> => {
    const cluster = new OutsideStores(seed, size);
    await cluster.ready();
    await cluster.work();
    await scenario(cluster, seed);
  };
}

export const CHECKPOINT_SCENARIOS = {
  'a node creates no cluster over earlier checkpoints, at any start': withCheckpoints(1, async (cluster) => {
    const earlier = cluster.member('n1').group.status().cluster;
    cluster.loseDirectory('n1');
    const refusal = new RegExp(`^STORAGE_FOREIGN: .* of cluster ${earlier}.*To create a new cluster`);
    for (let start = 0; start < 2; start++) await cluster.checkRefused('n1', refusal);
  }),

  "a node joins no cluster with another's checkpoints, but does with an empty store": withCheckpoints(
    3,
    async (cluster) => {
      for (const id of cluster.ids) cluster.loseDirectory(id);
      for (const id of ['n1', 'n2']) cluster.wipe(id);
      await cluster.checkRefused('n3', /^STORAGE_FOREIGN: .*To join cluster/);
      cluster.store('n3').data.manifests = [];
      await cluster.start();
      await cluster.work();
      await cluster.restart('n3');
      await cluster.checkWrites(WRITES);
    },
  ),

  'a node joins no cluster with a checkpoint whose root it cannot read': withCheckpoints(
    3,
    async (cluster) => {
      for (const id of ['n1', 'n2']) cluster.kill(id);
      cluster.loseDirectory('n3');
      const { parts, manifests } = cluster.store('n3').data;
      for (const { root } of manifests.slice(0, 1)) parts.delete(root);
      await cluster.checkRefused('n3', /^STORAGE_CORRUPT: .*whose cluster is unknown.*check the disk/);
    },
  ),

  'a node rejoins its own cluster with its checkpoints, and restarts at any point': withCheckpoints(
    3,
    async (cluster, seed) => {
      cluster.loseDirectory('n3');
      await cluster.work();
      const { group } = await cluster.boot('n3');
      await cluster.until('n3 has joined', () => group.status().cluster !== null);
      await cluster.sim.runFor((seed - 1) % 20);
      await cluster.restart('n3');
      await cluster.checkWrites(2 * WRITES);
      await cluster.work();
      await cluster.restart('n3');
      await cluster.checkWrites(3 * WRITES);
    },
  ),
};
