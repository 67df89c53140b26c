import { oneIn } from '@smalti/config/thorough';
import { describe, it } from 'vitest';
import { items, singleWrites } from '../../src/kv-cluster.ts';
import { batchBytesFor, compactedCluster, expectInstalled } from '../../src/kv-rows.ts';

/**
 * This value length equals the smallest sync reply size that can be requested, so no two such values fit in
 * one reply.
 */
const LONG_VALUE_BYTES = 4 * 1024;

describe('responses', () => {
  it.each([
    [10, 10_000],
    [100, 100_000],
  ])('far below the size limit: %i items, about %i per response', async (count, batch) => {
    const cluster = await compactedCluster(singleWrites(items(count)), { batchBytes: batchBytesFor(batch) });
    const reader = await cluster.addReader('r1');
    await cluster.untilEqual(reader, 10_000);
    expectInstalled(cluster, reader);
    await cluster.expectEqual(count);
  });

  it.each(oneIn(2, [100, 1_000]))('with at most one item: %i items', async (count) => {
    const cluster = await compactedCluster(singleWrites(items(count, 0, LONG_VALUE_BYTES)), {
      batchBytes: batchBytesFor(1),
    });
    const reader = await cluster.addReader('r1');
    await cluster.untilEqual(reader, 2_000 + 10 * count);
    expectInstalled(cluster, reader);
    await cluster.expectEqual(count);
  });
});
