import { often } from '@smalti/config/thorough';
import { type SnapshotStore, toGroupId, toIncarnation, toPeerId } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import { openChunks } from '@smalti/storage-chunks';
import type { MemorySnapshotStore } from '@smalti/storage-memory';
import { describe, expect, it } from 'vitest';
import { copyChunksFrom } from '../../src/chunks-strategy.ts';
import { type JoinExtras, SimCluster } from '../../src/sim-cluster.ts';
import type { TallyMember } from '../../src/tally-cluster.ts';
import { TallyMachine } from '../../src/tally-machine.ts';

/**
 * Options for frequent checkpoints, with the log compacted right up to each checkpoint. Little of the log is
 * held in memory.
 */
const FREQUENT_CHECKPOINTS = { everyEntries: 20, keepBytes: 0 };
const SMALL_WINDOW = { limits: { windowBytes: 4_096 } };

function sumOf({ counts }: TallyMember['machine']): number {
  return [...counts.values()].reduce((all, one) => all + one, 0);
}

class TestCluster extends SimCluster<string, string, number, TallyMachine> {
  writeCount = 0;
  /** If false, no node serves chunks to a node that catches up. */
  servesChunks = true;

  constructor(
    storage: 'memory' | 'wal' = 'memory',
    options: { everyEntries: number; keepBytes: number } = FREQUENT_CHECKPOINTS,
    join: JoinExtras = SMALL_WINDOW,
  ) {
    const other = (id: string): MemorySnapshotStore => {
      if (!this.servesChunks) throw new Error('nobody serves');
      return this.store(id === 'n1' ? 'n2' : 'n1');
    };
    super({
      machine: () => new TallyMachine(),
      checkpoints: options,
      storage,
      join,
      sync: (id) => [copyChunksFrom(() => other(id)), logReplay()],
    });
  }

  async write(count: number, by = this.running[0] as TallyMember): Promise<void> {
    for (let i = 0; i < count; i++) {
      await this.sim.complete(by.group.execute(`word ${this.writeCount % 5}`, { timeoutMs: 30_000 }), 60_000);
      this.writeCount += 1;
    }
  }

  /** Checks that every running node has each acknowledged write exactly once. */
  check(): void {
    for (const { id, machine } of this.running) {
      expect(`${id} ${sumOf(machine)}`).toBe(`${id} ${this.writeCount}`);
    }
  }

  /** How many checkpoints a node has on its disk. */
  checkpointCount(id: string): number {
    return this.store(id).manifests().length;
  }

  firstLogIndex(id: string): number {
    return this.member(id).group.status().log.first;
  }
}

async function setUp(storage: 'memory' | 'wal' = 'memory'): Promise<TestCluster> {
  const cluster = (await new TestCluster(storage).ready()) as TestCluster;
  await cluster.write(100);
  await cluster.sim.runFor(20_000);
  return cluster;
}

describe.each(['memory', 'wal'] as const)('a restart of a node that keeps checkpoints (%s)', (storage) => {
  it('H41: all acknowledged writes survive a power loss on all nodes after log compaction', async () => {
    const cluster = await setUp(storage);
    for (const { id } of cluster.running) expect(cluster.firstLogIndex(id)).toBeGreaterThan(50);
    for (const id of cluster.ids) cluster.crash(id);
    for (const id of cluster.ids) await cluster.boot(id);
    await cluster.untilLeader();
    await cluster.converge();
    cluster.check();
    expect(cluster.running).toHaveLength(3);
    await cluster.write(60);
    await cluster.sim.runFor(20_000);
    await cluster.converge();
    cluster.check();
    const roots = cluster.running.map(({ group }) => group.checkpoints.list().at(-1)?.root);
    expect(new Set(roots).size).toBe(1);
  });

  it('no node is online before it has the writes acknowledged after the checkpoint', async () => {
    const cluster = await setUp(storage);
    await cluster.write(7);
    for (const id of cluster.ids) cluster.crash(id);
    const seen = [];
    for (const id of cluster.ids) {
      const { group, machine } = await cluster.boot(id);
      expect(cluster.firstLogIndex(id)).toBeGreaterThan(50);
      seen.push(group.when.online().then(() => `${id} ${sumOf(machine)}`));
    }
    expect(await cluster.sim.complete(Promise.all(seen))).toEqual(
      cluster.ids.map((id) => `${id} ${cluster.writeCount}`),
    );
  });

  it('earlier commands are deduplicated by the sessions in the checkpoint', async () => {
    const cluster = await setUp(storage);
    const { group } = cluster.member('n1');
    const session = await cluster.sim.complete(group.openSession());
    const id = { session, sequence: 1 };
    const first = await cluster.sim.complete(group.execute('once', { as: id }));
    cluster.writeCount += 1;
    await cluster.write(60);
    await cluster.sim.runFor(20_000);
    for (const each of cluster.ids) cluster.crash(each);
    for (const each of cluster.ids) await cluster.boot(each);
    await cluster.untilLeader();
    await cluster.converge();
    const outcome = await cluster.sim.complete(cluster.member('n2').group.outcome(id));
    expect(outcome).toMatchObject({ applied: true, results: [first.result] });
    cluster.check();
  });
});

describe('a node that lacks entries that others have compacted', () => {
  it('H36: installs their checkpoint, and keeps what follows it', async () => {
    const cluster = await setUp();
    const late = cluster.others(await cluster.untilLeader())[0] as TallyMember;
    cluster.crash(late.id);
    const rest = cluster.running[0] as TallyMember;
    await cluster.write(200, rest);
    await cluster.sim.runFor(20_000);
    expect(cluster.firstLogIndex(rest.id)).toBeGreaterThan(110);
    await cluster.boot(late.id);
    await cluster.sim.runFor(20_000);
    await cluster.converge();
    cluster.check();
    expect(cluster.firstLogIndex(late.id)).toBeGreaterThan(200);
    await cluster.write(50, cluster.member(late.id));
    await cluster.converge();
    cluster.check();
  });
});

/** A test cluster in which n3's checkpoints are on a disk that loses power with the node. */
class DiskCluster extends TestCluster {
  #opened: SnapshotStore | null = null;

  constructor() {
    super('wal');
  }

  override async boot(id: string, join = {}): Promise<TallyMember> {
    if (id !== 'n3') return super.boot(id, join);
    const disk = this.sim.node('chunks of n3');
    const ports = this.#opened === null ? disk.ports : disk.restart();
    const owner = {
      node: toPeerId(id),
      incarnation: toIncarnation('1'.repeat(32)),
      group: toGroupId('a'.repeat(64)),
    };
    const store = await this.sim.complete(openChunks({ ...ports, owner }));
    this.#opened = store;
    return super.boot(id, { checkpoints: { ...FREQUENT_CHECKPOINTS, store }, ...join });
  }

  override checkpointCount(id: string): number {
    return id === 'n3' ? (this.#opened?.manifests().length ?? 0) : super.checkpointCount(id);
  }

  override crash(id: string): void {
    super.crash(id);
    if (id === 'n3') this.sim.node('chunks of n3').crash();
  }
}

/** Returns a test cluster in which n3 was down while the others pruned their logs, and has just restarted. */
async function laggingCluster(
  storage: 'memory' | 'wal' | 'disk',
): Promise<{ cluster: TestCluster; late: TallyMember }> {
  const made = storage === 'disk' ? new DiskCluster() : new TestCluster(storage);
  const cluster = (await made.ready()) as TestCluster;
  cluster.crash('n3');
  await cluster.write(100, cluster.member('n1'));
  await cluster.sim.runFor(20_000);
  return { cluster, late: await cluster.boot('n3') };
}

describe.each(['memory', 'wal', 'disk'] as const)('a node that crashes while it installs (%s)', (storage) => {
  it('H39: resumes from any point of the install, with all acknowledged writes', async () => {
    const { cluster: first } = await laggingCluster(storage);
    const begin = first.sim.events;
    const isKnown = (): boolean => first.checkpointCount('n3') > 0;
    await first.sim.runUntil(isKnown, 60_000);
    const known = first.sim.events - begin;
    await first.sim.runUntil(() => first.member('n3').machine.counts.size > 0, 60_000);
    const swapped = first.sim.events - begin;
    expect(swapped).toBeGreaterThan(known);
    const found = new Set<string>();
    for (let events = known - 2; events <= swapped + 1; events += often(3, 1)) {
      const { cluster } = await laggingCluster(storage);
      for (let i = 0; i < events; i++) cluster.sim.step();
      cluster.crash('n3');
      const { group, machine } = await cluster.boot('n3');
      await cluster.sim.runUntil(() => group.status().role !== 'blank', 1_000);
      found.add(`log from ${group.status().log.first}, ${machine.counts.size} words`);
      await cluster.converge();
      cluster.check();
      await cluster.write(3, cluster.member('n3'));
    }
    // A crash before the checkpoint is marked as agreed changes nothing. If the crash comes after that point,
    // the node restores the state by itself when it restarts.
    expect(found).toEqual(new Set(['log from 1, 0 words', 'log from 106, 5 words']));
  });
});

describe('a node whose checkpoint is damaged', () => {
  it('replicates and votes, but answers nothing until it has installed one', async () => {
    const cluster = await setUp();
    const leader = await cluster.untilLeader();
    const bad = cluster.others(leader)[0] as TallyMember;
    cluster.crash(bad.id);
    for (const { root } of cluster.store(bad.id).data.manifests)
      cluster.store(bad.id).data.parts.delete(root);
    cluster.servesChunks = false;
    await cluster.boot(bad.id);
    await cluster.sim.runFor(1_000);
    const { group } = cluster.member(bad.id);
    expect(group.status().trouble).toContain('has no state');
    const refused = expect.objectContaining({ code: 'OFFLINE' });
    await expect(cluster.sim.complete(group.query('word 1', 'weak'))).rejects.toEqual(refused);
    await expect(cluster.sim.complete(group.execute('word 1'))).rejects.toMatchObject({
      code: 'OFFLINE',
      outcome: 'not-applied',
    });
    // Crash the other follower, so that there is no quorum without the `bad` node.
    const other = cluster.others(leader).find(({ id }) => id !== bad.id) as TallyMember;
    cluster.crash(other.id);
    await cluster.write(10, leader);
    await cluster.boot(other.id);
    expect(group.status()).toMatchObject({
      applied: { index: 0 },
      log: { last: leader.group.status().log.last },
    });
    cluster.servesChunks = true;
    await cluster.sim.runFor(60_000);
    await cluster.converge();
    expect(group.status().trouble).toBeNull();
    cluster.check();
    await cluster.write(30, cluster.member(bad.id));
    // The requester has applied the entry. The others may learn of the commit a moment later.
    await cluster.converge();
    cluster.check();
  });

  it('rebuilds it from the previous checkpoint and the log, and prunes nothing until then', async () => {
    const cluster = (await new TestCluster('memory').ready()) as TestCluster;
    await cluster.write(100);
    await cluster.sim.runFor(20_000);
    cluster.crash('n3');
    const { data } = cluster.store('n3');
    const [before, newest] = data.manifests.slice(-2);
    if (before === undefined || newest === undefined) throw new Error('there are two checkpoints');
    data.parts.delete(newest.root);
    // No peer can help, so the node's own data must suffice, now and at every later start.
    cluster.servesChunks = false;
    for (let i = 0; i < 2; i++) {
      const { group } = await cluster.boot('n3');
      await cluster.sim.runFor(20_000);
      await cluster.converge();
      expect(group.status().trouble).toBeNull();
      cluster.check();
      const { manifests, parts: chunks } = cluster.store('n3').data;
      expect(manifests.at(-1)).toEqual(newest);
      expect(chunks.has(newest.root)).toBe(true);
      expect(cluster.firstLogIndex('n3')).toBe(before.anchor.index + 1);
      cluster.crash('n3');
    }
  });

  it('installs a newer one if no peer still has that one, even though its log is complete', async () => {
    const options = { ...FREQUENT_CHECKPOINTS };
    const cluster = (await new TestCluster('memory', options, {}).ready()) as TestCluster;
    await cluster.write(100);
    await cluster.sim.runFor(20_000);
    for (const id of cluster.ids) cluster.crash(id);
    const { data } = cluster.store('n3');
    for (const { root } of data.manifests) data.parts.delete(root);
    const base = cluster.firstLogIndex('n3');
    // The others keep enough of their logs to send the node all that it lacks.
    options.keepBytes = 1024 * 1024;
    for (const id of ['n1', 'n2']) await cluster.boot(id);
    await cluster.untilLeader();
    await cluster.write(100);
    await cluster.sim.runFor(120_000);
    expect(cluster.firstLogIndex('n1')).toBe(base);
    const { group } = await cluster.boot('n3');
    await cluster.sim.runFor(120_000);
    expect(group.status().trouble).toBeNull();
    await cluster.converge();
    cluster.check();
  });
});
