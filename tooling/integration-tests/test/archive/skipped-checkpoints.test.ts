import { ArchiveClient, ArchivedHistory, CheckpointDownload, type RestorePoint } from '@smalti/backup';
import { type ClusterId, payloadOf } from '@smalti/core';
import { nodeCompressor as compressor, nodeHasher as hasher } from '@smalti/platform-node';
import { Simulation } from '@smalti/simulator';
import { MemoryArchive } from '@smalti/storage-memory';
import { testCluster } from 'smalti/testing';
import { expect, it, vi } from 'vitest';

const { signal } = new AbortController();

it('a leader skips automatic checkpoints, and uploads one that a follower has requested', async () => {
  const archive = new MemoryArchive();
  const client = new ArchiveClient(archive, { ...new Simulation().node('reader').ports, hasher, compressor });
  await using cluster = await testCluster({ plugins: { archive }, checkpoints: { everyEntries: 10 } });
  const leader = await cluster.leader();
  const follower = cluster.node(cluster.ids.find((id) => id !== leader) as string);
  const { group } = follower;
  const notes = follower.map<string>('notes');
  const newestPoint = async (): Promise<RestorePoint> => {
    await cluster.advance(12_000);
    const [history] = await ArchivedHistory.list(client, group.status().cluster as ClusterId, signal);
    const point = (await history?.find(null, signal)) as RestorePoint;
    await (await CheckpointDownload.open(client, point.checkpoint, signal)).verify();
    return point;
  };
  await notes.set('large', 'x'.repeat(200_000));
  await cluster.advance(12_000);
  const first = await cluster.run(group.checkpoints.take());
  expect((await newestPoint()).checkpoint.root).toBe(first.root);

  const automatic = new Set<unknown>();
  for (let round = 0; round < 5; round++) {
    for (let i = 0; i < 12; i++) await notes.set('small', `write ${round}.${i}`);
    await cluster.advance(2_000);
    automatic.add(group.checkpoints.list().at(-1)?.root);
  }
  expect(automatic.size).toBe(5);
  const point = await newestPoint();
  expect(point.checkpoint.root).toBe(first.root);
  const payloads: Uint8Array[] = [];
  for await (const entries of point.entries(signal)) payloads.push(...entries.map(payloadOf));
  expect(Buffer.concat(payloads).includes('write 4.11')).toBe(true);

  const list = vi.spyOn(archive, 'list');
  const requested = await cluster.run(group.checkpoints.take());
  await cluster.advance(3_000);
  // The packs are listed before and after the upload, and not again for the log.
  expect(list.mock.calls.filter(([prefix]) => /^v2\/\w+\/(checkpoints\/)?$/.test(prefix))).toHaveLength(2);
  expect((await newestPoint()).checkpoint.root).toBe(requested.root);
});
