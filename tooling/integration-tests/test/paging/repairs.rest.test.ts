import { type ChunkName, SmaltiError } from '@smalti/core';
import { describe, expect, it, vi } from 'vitest';
import { Cluster, counters, type Options, PAGING, setUp, slowDown } from './counters-cluster.ts';

/**
 * Returns nodes with two checkpoints that share no leaf, and by default a compacted log. The total is 600.
 */
async function rewrittenCluster(options: Options = { paging: PAGING }, size = 3) {
  const cluster = await new Cluster(size, () => options).ready();
  await cluster.add(0, 300);
  const older = await cluster.checkpoint();
  await cluster.add(0, 300);
  return { cluster, older, newest: await cluster.checkpoint() };
}

/** Reads all rows on each node until every node answers, and returns the totals. */
async function totalsOnceRepaired(cluster: Cluster, seconds = 90): Promise<unknown[]> {
  for (let second = 0; ; second++) {
    const totals = [];
    for (const { id } of cluster.running) totals.push(await cluster.total(id, 'weak').catch(String));
    if (second === seconds || totals.every((total) => typeof total === 'number')) return totals;
    await cluster.sim.runFor(1_000);
  }
}

/** Fails all reads of a node's checkpoints, and returns the function that ends the outage. */
function failReads(cluster: Cluster, id: string): () => void {
  const store = cluster.store(id);
  const { get, getNow } = store;
  store.getNow = () => null;
  store.get = (name, done) => get.call(store, name, () => done(null, null));
  return () => Object.assign(store, { get, getNow });
}

/**
 * Fails the reads of these chunks until they are put again, while the store still has them. Returns those
 * that are still unreadable.
 */
function badSectors(cluster: Cluster, id: string, chunks: readonly (ChunkName | undefined)[]) {
  const store = cluster.store(id);
  const { get, getNow, put } = store;
  const bad = new Set(chunks);
  store.getNow = (name) => (bad.has(name) ? null : getNow.call(store, name));
  store.get = (name, done) =>
    get.call(store, name, (error, bytes) => done(error, bad.has(name) ? null : bytes));
  store.put = (batch, done) => {
    for (const name of batch.keys()) bad.delete(name);
    put.call(store, batch, done);
  };
  return bad;
}

describe('bad sectors', () => {
  it('in both checkpoints of a sole voter are repaired from its log', async () => {
    const { cluster, older, newest } = await rewrittenCluster({ paging: PAGING, keepBytes: 1 << 20 }, 1);
    badSectors(cluster, 'n1', [older[1], newest[1]]);
    expect(await totalsOnceRepaired(cluster, 10)).toEqual([600]);
    await cluster.expectHealthy(600);
  });

  it('in 20 leaves are replaced by two repairs', async () => {
    const cluster = await new Cluster(3, () => ({ paging: PAGING })).ready();
    await cluster.add(0, 1_000);
    const leaves = await cluster.checkpoint();
    const [{ id }] = await cluster.followers();
    const bad = badSectors(cluster, id, leaves.slice(0, 20));
    const commit = vi.spyOn(cluster.store(id), 'commit');
    expect(bad.size).toBe(20);
    await expect(cluster.total(id)).rejects.toMatchObject({ code: 'OFFLINE' });
    await cluster.sim.runFor(3_000);
    expect(bad.size).toBe(0);
    expect(commit).toHaveBeenCalledTimes(2);
    await cluster.expectHealthy(1_000);
  });
});

describe('different damage in both checkpoints of all nodes is repaired', () => {
  it.each([
    { isPaged: true, restarts: false },
    { isPaged: true, restarts: true },
    { isPaged: false, restarts: true },
  ])('with %o', async ({ isPaged, restarts }) => {
    const { cluster, older, newest } = await rewrittenCluster(isPaged ? { paging: PAGING } : {});
    for (const [i, id] of cluster.ids.entries())
      for (const leaves of [older, newest])
        cluster.store(id).data.parts.set(leaves[i] as ChunkName, new Uint8Array(9));
    cluster.loseChunk('n1', cluster.store('n1').manifests().at(-1)?.root);
    if (restarts) for (const id of cluster.ids) cluster.crash(id);
    if (restarts) for (const id of cluster.ids) await cluster.boot(id);
    expect(await totalsOnceRepaired(cluster)).toEqual([600, 600, 600]);
    await cluster.expectHealthy(600);
  });

  it('from the older checkpoint, if all nodes lack the same chunk of the newest', async () => {
    const { cluster, older, newest } = await rewrittenCluster();
    for (const [i, id] of cluster.ids.entries()) {
      cluster.loseChunk(id, older[i]);
      cluster.loseChunk(id, newest[1]);
    }
    expect(await totalsOnceRepaired(cluster)).toEqual([600, 600, 600]);
    await cluster.expectHealthy(600);
  });
});

describe('a repair', () => {
  it('keeps the log and both checkpoints, and reads no other leaf before the node serves', async () => {
    const { cluster, newest } = await rewrittenCluster();
    const [{ id, group }] = await cluster.followers();
    const [{ first }, kept, store] = [group.status().log, group.checkpoints.list(), cluster.store(id)];
    const get = store.get.bind(store);
    // A read of another leaf never returns.
    store.get = (name, done) => void ((name !== newest[1] && newest.includes(name)) || get(name, done));
    cluster.loseChunk(id, newest[1]);
    expect(await totalsOnceRepaired(cluster, 2)).toEqual([600, 600, 600]);
    expect([group.status().log.first, group.checkpoints.list()]).toEqual([first, kept]);
  });

  it('keeps the earlier checkpoints until it has verified all leaves', async () => {
    const { cluster, newest } = await rewrittenCluster();
    const [{ id, group }] = await cluster.followers();
    cluster.loseChunk(id, newest[1]);
    await expect(cluster.total(id)).rejects.toMatchObject({ code: 'OFFLINE' });
    slowDown(cluster, id, 'get', 2_000);
    await cluster.sim.runFor(1);
    await cluster.untilServing(id);
    await cluster.add(0, 1);
    await cluster.checkpoint();
    expect(group.checkpoints.list()).toHaveLength(3);
    await cluster.sim.runFor(20_000);
    expect(group.checkpoints.list()).toHaveLength(2);
  });

  it.each([
    { before: 'intact', kept: 2 },
    { before: 'damaged', kept: 1 },
  ])('leaves $kept checkpoints on a full disk if the older is $before', async ({ before, kept }) => {
    const { cluster, newest } = await rewrittenCluster();
    const [{ id, group }] = await cluster.followers();
    const store = cluster.store(id);
    cluster.loseChunk(id, newest[1]);
    if (before === 'damaged') cluster.loseChunk(id, store.manifests()[0]?.root);
    expect(await totalsOnceRepaired(cluster)).toEqual([600, 600, 600]);
    const full = new SmaltiError('STORAGE_FULL', 'no space is left', { retryable: true });
    store.put = (_, done) => cluster.sim.node(id).ports.scheduler.endOfTurn(() => done(full));
    await cluster.add(0, 1);
    await cluster.checkpoint();
    expect(group.checkpoints.list()).toHaveLength(kept);
  });

  it('that keeps failing stays stalled, however long each attempt reads', async () => {
    const { cluster, shared } = await setUp();
    const [{ id, group }] = await cluster.followers();
    for (const each of cluster.ids) cluster.loseChunk(each, shared);
    slowDown(cluster, id, 'get', 1_000);
    await expect(cluster.total(id)).rejects.toMatchObject({ code: 'OFFLINE' });
    await cluster.add(399, 400);
    await cluster.sim.runFor(150_000);
    expect(group.status().stall?.ms).toBeGreaterThan(90_000);
  });

  it('takes a chunk from a peer that has it only in another checkpoint', async () => {
    const { cluster, shared } = await setUp();
    const [lagging] = await cluster.followers();
    slowDown(cluster, lagging.id, 'commit', 86_400_000);
    for (let round = 0; round < 2; round++) {
      await cluster.add(0, 1);
      await cluster.checkpoint();
    }
    for (const id of cluster.ids) if (id !== lagging.id) cluster.loseChunk(id, shared);
    expect(await totalsOnceRepaired(cluster)).toEqual([403, 403, 403]);
  });

  it('is local if no peer answers, and mends the damaged checkpoint without dropping it', async () => {
    const { cluster, newest } = await rewrittenCluster();
    const [{ id }] = await cluster.followers();
    for (const peer of cluster.ids) if (peer !== id) slowDown(cluster, peer, 'get', 86_400_000);
    const drop = vi.spyOn(cluster.store(id), 'drop');
    cluster.loseChunk(id, newest[1]);
    expect(await totalsOnceRepaired(cluster, 15)).toEqual([600, 600, 600]);
    await cluster.sim.runFor(1_000);
    expect(drop).not.toHaveBeenCalled();
    expect(cluster.store(id).has(newest[1] as ChunkName)).toBe(true);
    expect(cluster.syncStatus(id).session).toBeNull();
  });

  it.each([1, 3])('of %i nodes whose reads all fail succeeds once the reads work again', async (size) => {
    const { cluster } = await setUp(size);
    const ends = cluster.ids.map((id) => failReads(cluster, id));
    for (const total of await totalsOnceRepaired(cluster, 90)) expect(total).toContain('has no state');
    for (const end of ends) end();
    expect(await totalsOnceRepaired(cluster, 35)).toEqual(cluster.ids.map(() => 401));
    await cluster.expectHealthy(401);
  });

  it.each([
    ['while it runs', { paging: PAGING }, 0],
    ['at its start', {}, 0],
    ['without its newest manifest', {}, 1],
    ['without any manifest', {}, 2],
  ])(
    'waits for peers if a node finds %s that only a dropped version is left',
    async (_, options, lostManifests) => {
      let versions = { oldestVersion: 1, version: 1 };
      const cluster = await new Cluster(
        3,
        () => ({ ...options, keepBytes: 1 << 20 }),
        () => Object.assign(counters(), versions),
      ).ready();
      await cluster.add(0, 300);
      await cluster.checkpoint();
      versions = { oldestVersion: 1, version: 2 };
      for (const id of cluster.ids) await cluster.restart(id);
      await cluster.sim.runFor(5_000);
      await cluster.add(0, 300);
      cluster.loseChunk('n1', (await cluster.checkpoint())[1]);
      const store = cluster.store('n1');
      for (const { anchor } of store.manifests().toReversed().slice(0, lostManifests))
        store.drop(anchor, () => {});
      await cluster.sim.runFor(100);
      versions = { oldestVersion: 2, version: 2 };
      for (const id of cluster.ids) cluster.crash(id);
      await cluster.boot('n1');
      await cluster.sim.runFor(1_000);
      expect(await totalsOnceRepaired(cluster, 20)).toEqual([expect.stringContaining('has no state')]);
      for (const id of ['n2', 'n3']) await cluster.boot(id);
      expect(await totalsOnceRepaired(cluster)).toEqual([600, 600, 600]);
      await cluster.expectHealthy(600);
    },
  );
});
