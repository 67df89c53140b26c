import type { ChunkName } from '@smalti/core';
import { describe, expect, it, vi } from 'vitest';
import { Cluster, counters, grown, PAGING, slowDown } from './counters-cluster.ts';

/** Returns three nodes with two checkpoints that share no leaf, and a compacted log. The total is 600. */
async function rewritten(isPaged = true) {
  const cluster = await new Cluster(3, () => (isPaged ? { paging: PAGING } : {})).ready();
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

describe('different damage in both checkpoints of all nodes is repaired', () => {
  it.each([
    { isPaged: true, restarts: false },
    { isPaged: true, restarts: true },
    { isPaged: false, restarts: true },
  ])('with %o', async ({ isPaged, restarts }) => {
    const { cluster, older, newest } = await rewritten(isPaged);
    for (const [i, id] of cluster.ids.entries())
      for (const leaves of [older, newest])
        cluster.store(id).data.parts.set(leaves[i] as ChunkName, new Uint8Array(9));
    cluster.lose('n1', cluster.store('n1').manifests().at(-1)?.root);
    if (restarts) for (const id of cluster.ids) cluster.crash(id);
    if (restarts) for (const id of cluster.ids) await cluster.boot(id);
    expect(await totalsOnceRepaired(cluster)).toEqual([600, 600, 600]);
    await cluster.expectHealthy(600);
  });

  it('from the older checkpoint, if all nodes lack the same chunk of the newest', async () => {
    const { cluster, older, newest } = await rewritten();
    for (const [i, id] of cluster.ids.entries()) {
      cluster.lose(id, older[i]);
      cluster.lose(id, newest[1]);
    }
    expect(await totalsOnceRepaired(cluster)).toEqual([600, 600, 600]);
    await cluster.expectHealthy(600);
  });
});

describe('a repair', () => {
  it('keeps the log and both checkpoints, and reads no other leaf before the node serves', async () => {
    const { cluster, newest } = await rewritten();
    const [{ id, group }] = await cluster.followers();
    const [{ first }, kept, store] = [group.status().log, group.checkpoints.list(), cluster.store(id)];
    const get = store.get.bind(store);
    // A read of a leaf never returns.
    store.get = (name, done) => void (newest.includes(name) || get(name, done));
    cluster.lose(id, newest[1]);
    expect(await totalsOnceRepaired(cluster, 2)).toEqual([600, 600, 600]);
    expect([group.status().log.first, group.checkpoints.list()]).toEqual([first, kept]);
  });

  it('keeps the earlier checkpoints until it has verified all leaves', async () => {
    const { cluster, newest } = await rewritten();
    const [{ id, group }] = await cluster.followers();
    cluster.lose(id, newest[1]);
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

  it('takes a chunk from a peer that has it only in another checkpoint', async () => {
    const { cluster, shared } = await grown();
    const [lagging] = await cluster.followers();
    slowDown(cluster, lagging.id, 'commit', 86_400_000);
    for (let round = 0; round < 2; round++) {
      await cluster.add(0, 1);
      await cluster.checkpoint();
    }
    for (const id of cluster.ids) if (id !== lagging.id) cluster.lose(id, shared);
    expect(await totalsOnceRepaired(cluster)).toEqual([403, 403, 403]);
  });

  it('is local if no peer answers, and mends the damaged checkpoint without dropping it', async () => {
    const { cluster, newest } = await rewritten();
    const [{ id }] = await cluster.followers();
    for (const peer of cluster.ids) if (peer !== id) slowDown(cluster, peer, 'get', 86_400_000);
    const drop = vi.spyOn(cluster.store(id), 'drop');
    cluster.lose(id, newest[1]);
    expect(await totalsOnceRepaired(cluster, 15)).toEqual([600, 600, 600]);
    await cluster.sim.runFor(1_000);
    expect(drop).not.toHaveBeenCalled();
    expect(cluster.store(id).has(newest[1] as ChunkName)).toBe(true);
    expect(cluster.sync(id).session).toBeNull();
  });

  it.each([1, 3])('of %i nodes whose reads all fail succeeds once the reads work again', async (size) => {
    const { cluster } = await grown(size);
    const ends = cluster.ids.map((id) => failReads(cluster, id));
    for (const total of await totalsOnceRepaired(cluster, 90)) expect(total).toContain('has no state');
    for (const end of ends) end();
    expect(await totalsOnceRepaired(cluster, 35)).toEqual(cluster.ids.map(() => 401));
    await cluster.expectHealthy(401);
  });

  it.each([
    ['while it runs', { paging: PAGING }],
    ['at its start', {}],
  ])('waits for peers if a node finds %s that only a dropped version is left', async (_, options) => {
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
    cluster.lose('n1', (await cluster.checkpoint())[1]);
    versions = { oldestVersion: 2, version: 2 };
    for (const id of cluster.ids) cluster.crash(id);
    await cluster.boot('n1');
    await cluster.sim.runFor(1_000);
    expect(await totalsOnceRepaired(cluster, 20)).toEqual([expect.stringContaining('has no state')]);
    for (const id of ['n2', 'n3']) await cluster.boot(id);
    expect(await totalsOnceRepaired(cluster)).toEqual([600, 600, 600]);
    await cluster.expectHealthy(600);
  });
});
