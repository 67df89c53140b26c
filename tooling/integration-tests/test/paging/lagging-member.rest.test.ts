import { logReplay } from '@smalti/log-replay';
import type { AnyStateSync } from '@smalti/raft';
import { snapshotSync } from '@smalti/snapshot-sync';
import { describe, expect, it, vi } from 'vitest';
import { BlobsCluster, KIB } from './blobs-cluster.ts';

/**
 * Returns a cluster with a follower that is offline after a restart. It has the whole log, but its
 * checkpoints are too slow for the writes.
 */
async function setUp(strategy: () => AnyStateSync = snapshotSync) {
  const checkpoints = { paging: { overlayBytes: 4 * KIB } };
  const cluster = await new BlobsCluster({ size: 3, checkpoints, sync: () => [strategy()] }).ready();
  const [{ id }] = await cluster.followers();
  const status = () => cluster.member(id).group.status();
  async function writeUntil(isDone: () => boolean, maxWrites = 60): Promise<boolean> {
    for (let i = 0; i < maxWrites && !isDone(); i++) {
      await cluster.write(2 * KIB);
      await cluster.sim.runUntil(isDone, 250);
    }
    return isDone();
  }
  async function expectLevel(): Promise<void> {
    cluster.sliceMs.clear();
    await cluster.sim.runFor(5_000);
    expect(await cluster.count(id)).toBe(cluster.writes);
    await cluster.sim.complete(cluster.member(id).group.checkpoints.take());
    expect([status().trouble, [...cluster.stalled]]).toEqual([null, []]);
  }
  cluster.sliceMs.set(id, 3_000);
  await writeUntil(() => false, 24);
  await cluster.restart(id);
  const isFetching = () => cluster.syncStatus(id).session !== null;
  return { cluster, id, status, writeUntil, expectLevel, isFetching };
}

describe('a paged member that does not gain by replay', () => {
  it('comes online by a newer checkpoint, keeps its log, and fetches again once it is far behind', async () => {
    const { cluster, id, status, writeUntil, expectLevel } = await setUp();
    const onOnline = vi.fn();
    void cluster.member(id).group.when.online().then(onOnline);
    expect(await writeUntil(() => onOnline.mock.calls.length > 0)).toBe(true);
    expect(status()).toMatchObject({ log: { first: 1 }, sync: { totals: { sessions: 1, failed: 0 } } });
    // An online node may need three samples of its lag, ten seconds apart.
    expect(await writeUntil(() => cluster.syncStatus(id).totals.done === 2, 140)).toBe(true);
    await expectLevel();
  });

  it('opens no session if no strategy installs checkpoints', async () => {
    const { writeUntil, isFetching, status } = await setUp(logReplay);
    expect([await writeUntil(isFetching, 24), status().sync?.totals.sessions]).toEqual([false, 0]);
  });

  it('keeps the entries after the checkpoint if it crashes in the install', async () => {
    const { cluster, id, status, writeUntil, expectLevel, isFetching } = await setUp();
    expect(await writeUntil(isFetching)).toBe(true);
    const store = cluster.store(id);
    const commit = store.commit.bind(store);
    const { applied } = status();
    store.commit = (manifest, _done) => commit(manifest, () => {});
    expect(await writeUntil(() => store.manifests().some(({ anchor }) => anchor.index > applied.index))).toBe(
      true,
    );
    await cluster.sim.runFor(100);
    const { last } = status().log;
    cluster.isolate(id);
    await cluster.restart(id);
    await cluster.sim.runFor(100);
    expect(status().log.last).toBe(last);
    cluster.heal();
    await expectLevel();
  });

  it('takes over the leadership during the fetch', async () => {
    const { cluster, id, writeUntil, expectLevel, isFetching } = await setUp();
    expect(await writeUntil(isFetching)).toBe(true);
    for (const peer of cluster.ids) if (peer !== id) cluster.store(peer).get = (_name, _done) => {};
    await cluster.sim.complete((await cluster.untilLeader()).group.members.transfer(id));
    await expectLevel();
    expect([cluster.leader?.id, cluster.syncStatus(id).totals.done]).toEqual([id, 0]);
  });
});
