import type { SnapshotStore } from '@smalti/core';
import { DEFAULT_CHECKPOINT_FORMAT, decodeRoot } from '@smalti/core/checkpoint';
import { describe, expect, it } from 'vitest';
import { BlobsCluster, blobService, KIB } from './blobs-cluster.ts';

const SLICE_MS = 200;

async function writeMany(cluster: BlobsCluster, count: number, rows: number): Promise<number[]> {
  const waits: number[] = [];
  while (waits.length < count) waits.push(await cluster.write(2 * KIB, { rows }));
  return waits;
}

describe('a saturating writer', () => {
  const paging = { overlayBytes: 1024 * KIB };

  it.each([
    ['a machine', { checkpoints: { paging } }],
    ['a service', { checkpoints: { paging }, machine: blobService }],
    ['a node with a rate cap', { checkpoints: { paging, cutBytesPerSecond: 64 * KIB } }],
  ])('of %s waits for at most two of the eight slices of a checkpoint', async (_, options) => {
    const cluster = await new BlobsCluster({ size: 1, ...options }).ready();
    cluster.sliceMs.set('n1', SLICE_MS);
    const waits = await writeMany(cluster, 100, 16);
    expect(waits.filter((ms) => ms > SLICE_MS / 2).length).toBeGreaterThan(12);
    expect(Math.max(...waits)).toBeLessThan(2.5 * SLICE_MS);
  });

  it('waits for at most four of the sixteen slices of a conversion step', async () => {
    let pinned: object = { format: DEFAULT_CHECKPOINT_FORMAT };
    const cluster = await new BlobsCluster({ size: 1, checkpoints: () => ({ paging, ...pinned }) }).ready();
    await cluster.write(2 * KIB, { key: 'a', rows: 2_500 });
    await cluster.sim.complete(cluster.member('n1').group.checkpoints.take());
    pinned = {};
    cluster.sliceMs.set('n1', SLICE_MS);
    await cluster.restart('n1');
    const store = cluster.store('n1');
    const frontiers = new Set<string>();
    const waits: number[] = [];
    while (frontiers.size < 2 && waits.length < 200) {
      waits.push(await cluster.write(2 * KIB, { rows: 16 }));
      const { root } = store.manifests().at(-1) ?? expect.fail();
      const { unconverted } = decodeRoot(store.getNow(root) as Uint8Array).format;
      if (unconverted !== undefined) frontiers.add(unconverted.fromKey);
    }
    expect([frontiers.size, [...cluster.stalled]]).toEqual([2, []]);
    expect(waits.filter((ms) => ms > SLICE_MS / 2).length).toBeGreaterThan(12);
    expect(Math.max(...waits)).toBeLessThan(4.5 * SLICE_MS);
  });

  it('goes on during a long commit, which is no stall', async () => {
    const cluster = new BlobsCluster({ size: 1, checkpoints: { paging: { overlayBytes: 64 * KIB } } });
    await cluster.ready();
    const store: SnapshotStore = cluster.store('n1');
    const commit = store.commit.bind(store);
    const { clock } = cluster.sim.node('n1').ports;
    store.commit = (manifest, done, onProgress) => {
      for (let ms = 100; ms < 20_000; ms += 100) clock.setTimer(ms, () => onProgress?.());
      clock.setTimer(20_000, () => commit(manifest, done));
    };
    const waits: number[] = [];
    while (store.manifests().length === 0) waits.push(await cluster.write(KIB));
    expect(Math.max(...waits)).toBeLessThan(10_000);
    expect([...cluster.stalled]).toEqual([]);
  });

  it('is not slowed by a follower that cannot write its checkpoint', async () => {
    const cluster = await new BlobsCluster({
      size: 3,
      checkpoints: { paging: { overlayBytes: 16 * KIB } },
    }).ready();
    const [{ id, group }] = await cluster.followers();
    cluster.store(id).put = (_chunks, _done) => {};
    expect(Math.max(...(await writeMany(cluster, 30, 2)))).toBeLessThan(100);
    await cluster.sim.runFor(1_000);
    expect(group.status().checkpoints?.paging?.waiting).toBe(true);
  });
});

it.each([
  ['one checkpoint after 8 MiB of log', {}, 1],
  ['no checkpoint before an explicit everyBytes', { everyBytes: 64 * 1024 * KIB }, 0],
])('writes to a hot key get %s', async (_, options, expected) => {
  const cluster = await new BlobsCluster({ size: 1, checkpoints: { paging: {}, ...options } }).ready();
  for (let i = 0; i < 36; i++) await cluster.write(256 * KIB, { key: 'hot' });
  await cluster.sim.runFor(5_000);
  expect(cluster.store('n1').manifests()).toHaveLength(expected);
});
