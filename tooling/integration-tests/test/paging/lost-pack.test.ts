import { toGroupId, toIncarnation, toPeerId } from '@smalti/core';
import { openChunks } from '@smalti/storage-chunks';
import { expect, it } from 'vitest';
import { Cluster, PAGING } from './counters-cluster.ts';

const PACK = 'pack-0000000001';
const ROWS = 1_000;

/** Returns a cluster with a compacted log, in which a query on n1 has found its first pack missing. */
async function losePack(size: number) {
  const options = { paging: PAGING, keepBytes: 0 };
  const cluster = await new Cluster(size, () => options).ready();
  const { sim } = cluster;
  const { ports } = sim.node('chunks of n1');
  const owner = {
    node: toPeerId('n1'),
    incarnation: toIncarnation('1'.repeat(32)),
    group: toGroupId('a'.repeat(64)),
  };
  const store = await sim.complete(
    openChunks({ ...ports, owner, options: { packBytes: 65_536, batchBytes: 16_384 } }),
  );
  cluster.kill('n1');
  await cluster.boot('n1', { checkpoints: { ...options, store } });
  await cluster.untilServing('n1');
  for (const rows of [ROWS - 2, 1, 1]) {
    await cluster.add(0, rows);
    await cluster.checkpoint();
  }
  const rename = (from: string, to: string) => sim.call<void>((done) => ports.disk.rename(from, to, done));
  rename(PACK, 'moved');
  await expect(cluster.total('n1', 'weak')).rejects.toThrow();
  return { cluster, moveBack: () => rename('moved', PACK) };
}

it('a member fetches the chunks of a lost pack from its peers', async () => {
  const { cluster } = await losePack(3);
  await cluster.untilServing('n1');
  expect(cluster.syncStatus('n1').totals.failed).toBe(0);
  await cluster.expectHealthy(ROWS);
});

it('a sole voter resumes when a lost pack is moved back', async () => {
  const { cluster, moveBack } = await losePack(1);
  await cluster.sim.runFor(100_000);
  await expect(cluster.total('n1', 'weak')).rejects.toThrow();
  moveBack();
  await cluster.sim.runFor(60_000);
  await cluster.untilServing('n1');
  await cluster.expectHealthy(ROWS);
});
