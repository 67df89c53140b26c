import assert from 'node:assert/strict';
import { type Logger, SmaltiError, silentLogger } from '@smalti/core';
import {
  type DefinedMachine,
  defineMachine,
  type MachineCommand,
  type MachineQuery,
  mapOf,
} from '@smalti/machine';
import type { GroupStatus } from '@smalti/raft';
import { snapshotSync } from '@smalti/snapshot-sync';
import { SimCluster } from '../sim-cluster.ts';

const rowsMachine = defineMachine({
  name: 'example.com/rows',
  state: { rows: mapOf<string>() },
  commands: { put: ({ rows }, key: string) => void rows.set(key, key.padEnd(2_000)) },
  queries: { count: ({ rows }) => rows.size },
});

/** Long enough for a few writes to fill the overlay, and for the verdict after that. */
const VERDICT_SECONDS = 16;

/** Three voters whose overlays are full after a few writes. */
class Cluster extends SimCluster<MachineCommand, MachineQuery, unknown, DefinedMachine> {
  readonly warnings: readonly string[];
  #writeCount = 0;

  constructor(seed: number, isPaged: boolean) {
    const warnings: string[] = [];
    const logger: Logger = { ...silentLogger, warn: (text) => void warnings.push(text), with: () => logger };
    super({
      seed,
      machine: rowsMachine,
      storage: 'wal',
      checkpoints: { keepBytes: 0, ...(isPaged && { paging: { overlayBytes: 4_096 } }) },
      sync: () => [snapshotSync()],
      logger: () => logger,
    });
    this.warnings = warnings;
  }

  status(id: string): GroupStatus {
    return this.member(id).group.status();
  }

  /** Returns the members that this node knows to be stalled. */
  stalledMembers(id: string): string[] {
    return this.status(id).members.flatMap((member) => (member.stalled ? [member.id] : []));
  }

  write(id: string): Promise<unknown> {
    return this.member(id).group.execute(rowsMachine.command('put', `row ${this.#writeCount++}`));
  }

  /** Starts a write each second. Returns the number of those that have succeeded by the end. */
  async writeFor(id: string, seconds: number): Promise<number> {
    let succeeded = 0;
    for (let i = 0; i < seconds; i++) {
      this.write(id).then(
        () => succeeded++,
        () => {},
      );
      await this.sim.runFor(1_000);
    }
    return succeeded;
  }

  /** Returns a function that ends the fault. */
  breakCheckpoints(id: string, fault: 'hung' | 'full' | 'slow'): () => void {
    const store = this.store(id);
    const { clock } = this.sim.node(id).ports;
    const put = store.put.bind(store);
    const held: (() => void)[] = [];
    store.put = (chunks, done) => {
      if (fault === 'hung') held.push(() => put(chunks, done));
      else if (fault === 'slow') clock.setTimer(4_000, () => put(chunks, done));
      else clock.setTimer(1, () => done(new SmaltiError('STORAGE_FULL', 'the disk is full')));
    };
    return () => {
      store.put = put;
      for (const resume of held) resume();
    };
  }

  async assertHealed(): Promise<void> {
    await this.sim.runFor(20_000);
    for (const { id, faults } of this.running) {
      await this.sim.complete(this.write(id));
      const { stall, trouble } = this.status(id);
      assert.deepEqual(
        { stall, trouble, faults, stalled: this.stalledMembers(id) },
        { stall: null, trouble: null, faults: [], stalled: [] },
      );
    }
  }
}

async function startCluster(seed: number, isPaged = true) {
  const cluster = await new Cluster(seed, isPaged).ready();
  const { id: leader } = await cluster.untilLeader();
  const [{ id: follower }, { id: other }] = await cluster.followers();
  return { cluster, leader, follower, other };
}

/** Seeded runs in which nodes stay connected, but stop making progress. */
export const SCENARIOS = {
  async 'a follower whose log hangs is stalled, and warns once'(seed: number) {
    const { cluster, leader, follower } = await startCluster(seed);
    const events: string[] = [];
    void (async () => {
      for await (const event of cluster.member(leader).group.events())
        if (event.type === 'stall') events.push(`${event.member} ${event.stalled}`);
    })();
    cluster.member(follower).sim.disk.hangSyncs();
    await cluster.writeFor(leader, 4);
    assert.equal(cluster.status(follower).stall, null);
    await cluster.writeFor(leader, 2);
    assert.equal(cluster.status(follower).stall?.work, 'store');
    assert.match(cluster.status(follower).trouble ?? '', /waits for its disk/);
    for (const id of cluster.ids) assert.deepEqual(cluster.stalledMembers(id), [follower]);
    await assert.rejects(cluster.sim.complete(cluster.write(follower)), /this node is stalled/);
    cluster.member(follower).sim.disk.releaseSyncs();
    await cluster.assertHealed();
    assert.equal(cluster.warnings.filter((text) => text.includes('is stalled')).length, 1);
    assert.deepEqual(events, [`${follower} true`, `${follower} false`]);
  },

  async 'a stalled voter counts as down in membership changes'(seed: number) {
    const { cluster, leader, follower, other } = await startCluster(seed);
    const { members } = cluster.member(leader).group;
    cluster.breakCheckpoints(follower, 'hung');
    await cluster.writeFor(leader, VERDICT_SECONDS);
    for (const healthy of [other, leader]) {
      const removal = cluster.sim.complete(members.remove(healthy));
      await assert.rejects(removal, /would be stalled/, 'the quorum now depends on a stalled voter');
    }
    await assert.rejects(cluster.sim.complete(members.transfer(follower)), /is stalled/);
    await cluster.sim.complete(members.demote(follower));
    await assert.rejects(cluster.sim.complete(members.promote(follower), 120_000), /is stalled/);
  },

  async 'a removal waits for the verdict on a voter whose log has just stopped'(seed: number) {
    const { cluster, leader, follower, other } = await startCluster(seed);
    cluster.member(follower).sim.disk.hangSyncs();
    await cluster.writeFor(leader, 2);
    const removal = cluster.member(leader).group.members.remove(other);
    await assert.rejects(cluster.sim.complete(removal), /would be stalled/);
    assert.equal(await cluster.writeFor(leader, 2), 2);
  },

  async 'a leader that cannot apply hands over'(seed: number) {
    const { cluster, leader, follower } = await startCluster(seed);
    const { term } = cluster.status(leader);
    const heal = cluster.breakCheckpoints(leader, 'hung');
    await cluster.writeFor(follower, VERDICT_SECONDS);
    assert.equal(cluster.status(leader).role, 'follower', 'the stalled node still leads');
    assert.equal(cluster.status(leader).stall?.work, 'apply');
    assert.equal(await cluster.writeFor(follower, 20), 20);
    assert.equal(cluster.status(follower).term, term + 1);
    heal();
    await cluster.assertHealed();
  },

  async 'a group that stalls as a whole keeps its leader, and takes no commands'(seed: number) {
    const { cluster, leader } = await startCluster(seed);
    const { term } = cluster.status(leader);
    const heals = cluster.ids.map((id) => cluster.breakCheckpoints(id, 'hung'));
    await cluster.writeFor(leader, 2 * VERDICT_SECONDS);
    assert.equal(cluster.status(leader).term, term, 'leadership moved to a node that is no better');
    assert.deepEqual(cluster.stalledMembers(leader), cluster.ids);
    await assert.rejects(cluster.sim.complete(cluster.write(leader)), { outcome: 'not-applied' });
    for (const heal of heals) heal();
    await cluster.assertHealed();
  },

  async 'a paged follower with a full disk is stalled, not full'(seed: number) {
    const { cluster, leader, follower } = await startCluster(seed);
    const heal = cluster.breakCheckpoints(follower, 'full');
    assert.equal(
      await cluster.writeFor(leader, 2 * VERDICT_SECONDS),
      2 * VERDICT_SECONDS,
      'the majority refuses writes',
    );
    assert.deepEqual(cluster.member(leader).group.memory.full, [], 'the majority refuses writes');
    assert.equal(cluster.status(follower).stall?.waitsFor, 'free disk space for a checkpoint');
    heal();
    await cluster.assertHealed();
  },

  async 'a checkpoint that nothing waits for is trouble, but no stall'(seed: number) {
    const { cluster, leader, follower } = await startCluster(seed, false);
    const heal = cluster.breakCheckpoints(follower, 'hung');
    await cluster.writeFor(leader, 1);
    await cluster.sim.complete(cluster.member(leader).group.checkpoints.take());
    assert.equal(await cluster.writeFor(follower, 32), 32);
    assert.equal(cluster.status(follower).stall, null);
    assert.match(cluster.status(follower).trouble ?? '', /waits for its disk to write a checkpoint/);
    cluster.member(follower).group.memory.report({ used: 100, limit: 100 });
    await cluster.sim.runFor(1_000);
    assert.equal(cluster.status(follower).checkpoints?.cutting, null, 'the snapshot keeps the memory full');
    heal();
    await cluster.assertHealed();
  },

  async 'slow checkpoints, a paused process and an idle group raise no alarm'(seed: number) {
    const { cluster, leader, follower } = await startCluster(seed);
    const heal = cluster.breakCheckpoints(follower, 'slow');
    await cluster.writeFor(leader, 2 * VERDICT_SECONDS);
    cluster.member(follower).sim.pause();
    await cluster.writeFor(leader, 20);
    heal();
    cluster.member(follower).sim.resume();
    await cluster.assertHealed();
    assert.deepEqual(
      cluster.warnings.filter((text) => text.includes('is stalled')),
      [],
    );
  },
};
