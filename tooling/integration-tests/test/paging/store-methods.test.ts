import { type ChunkName, SmaltiError, type SnapshotStore } from '@smalti/core';
import { snapshotSync } from '@smalti/snapshot-sync';
import { MemorySnapshotStore } from '@smalti/storage-memory';
import { expect, it, vi } from 'vitest';
import { Cluster, counters, PAGING } from './counters-cluster.ts';

/**
 * Restarts a follower whose checkpoint store has further methods. It has missed a change and the compaction
 * of the log.
 */
async function restartBehind(methodsOf: (store: SnapshotStore) => Partial<SnapshotStore>, rows = 10) {
  const cluster = await new Cluster(3, () => ({ paging: PAGING })).ready();
  await cluster.add(0, rows);
  await cluster.checkpoint();
  const [{ id }] = await cluster.followers();
  cluster.kill(id);
  for (let i = 0; i < 3; i++) {
    await cluster.add(0, 1);
    await cluster.checkpoint();
  }
  const joinOptions = cluster.joinOptions.bind(cluster);
  cluster.joinOptions = (node) => {
    const options = joinOptions(node);
    const store = options.checkpoints?.store as SnapshotStore;
    Object.assign(store, methodsOf(store));
    return options;
  };
  const { group } = await cluster.boot(id);
  return { cluster, id, group };
}

it('a member that catches up does not read the subtrees for which its store has hasTree', async () => {
  const skipped: ChunkName[] = [];
  const read = new Set<ChunkName>();
  const { cluster, id } = await restartBehind((store) => {
    const get = store.get.bind(store);
    // An install reads the small sections completely, so only the inner nodes of the machine count.
    const isOfMachine = (name: ChunkName) => Buffer.from(store.getNow?.(name) ?? []).includes('key 0');
    return {
      hasTree: (name) => isOfMachine(name) && skipped.push(name) > 0,
      get: (name, done) => {
        if (skipped.includes(name)) read.add(name);
        get(name, done);
      },
    };
  }, 2_000);
  await cluster.untilServing(id);
  expect(skipped).not.toEqual([]);
  expect([...read]).toEqual([]);
  expect(await cluster.total(id)).toBe(2_003);
});

it.each([true, false])(
  'a long commit of an install is a stall only without progress (%s)',
  async (reports) => {
    const { cluster, id, group } = await restartBehind(() => ({}));
    const store: SnapshotStore = cluster.store(id);
    const commit = store.commit.bind(store);
    store.commit = (manifest, done, onProgress) => {
      for (let ms = 0; reports && ms < 20_000; ms += 100)
        cluster.sim.schedule(ms, 'walk', () => onProgress?.());
      cluster.sim.schedule(20_000, 'commit', () => commit(manifest, done));
    };
    expect(await cluster.runUntil(() => Boolean(group.status().stall), 19_000)).toBe(!reports);
    await cluster.untilServing(id);
    expect(cluster.logs.some((text) => text.includes('has not called done'))).toBe(!reports);
  },
);

it('a member calls collectNow for as long as the disk of its log is full', async () => {
  const collectNow = vi.fn();
  const { cluster, id } = await restartBehind(() => ({ collectNow }));
  await cluster.untilServing(id);
  expect(collectNow).not.toHaveBeenCalled();
  cluster.memoryLog(id).capacity = 0;
  await cluster.add(0, 1);
  await cluster.sim.runFor(3_500);
  expect(collectNow.mock.calls.length).toBeGreaterThan(2);
});

it.each(['log', 'put', 'commit'] as const)(
  'an idle group collects when the %s of another finds the disk full',
  async (finder) => {
    const cluster = await new Cluster(1, () => ({})).ready();
    const { id, node, group, sim } = cluster.member('n1');
    const store = Object.assign(new MemorySnapshotStore(sim.ports), { collectNow: vi.fn() });
    const other = { keys: [new Uint8Array(32).fill(7)], machine: counters(), sync: [snapshotSync()] };
    await cluster.sim.complete(node.join({ ...other, peers: { [id]: id }, checkpoints: { store } }));
    await cluster.add(0, 1);
    expect(store.collectNow).not.toHaveBeenCalled();
    if (finder === 'log') cluster.memoryLog(id).capacity = 0;
    else
      cluster.store(id)[finder] = (_: unknown, done: (error: SmaltiError) => void) =>
        done(new SmaltiError('STORAGE_FULL', 'no space'));
    group.checkpoints.take().catch(() => {});
    await cluster.sim.runFor(1_000);
    expect(store.collectNow).toHaveBeenCalled();
  },
);

it.each([true, false])(
  'a put behind the long commit of an agreement is a stall only without progress (%s)',
  async (reports) => {
    const cluster = await new Cluster(1, () => ({ paging: { ...PAGING, overlayBytes: 65_536 } })).ready();
    const { sim } = cluster;
    const { id, group } = cluster.member('n1');
    const store: SnapshotStore = cluster.store(id);
    const [commit, put] = [store.commit.bind(store), store.put.bind(store)];
    store.commit = (manifest, done, onProgress) => {
      if (!manifest.agreed) return commit(manifest, done);
      for (let ms = 0; reports && ms < 20_000; ms += 100) sim.schedule(ms, 'walk', () => onProgress?.());
      sim.schedule(20_000, 'commit', () => commit(manifest, done));
      store.put = (chunks, stored) => void sim.schedule(20_000, 'put', () => put(chunks, stored));
    };
    await cluster.add(0, 1);
    group.checkpoints.take().catch(() => {});
    for (const rows of [2_000, 1]) {
      await sim.runFor(1_000);
      group.execute(counters.command('add', [0, rows])).catch(() => {});
    }
    expect(await cluster.runUntil(() => Boolean(group.status().stall), 17_000)).toBe(!reports);
    expect(cluster.paging(id)?.waiting).toBe(true);
  },
);
