import { THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { bulkWrite, items, singleWrites } from '../../src/kv-cluster.ts';
import { batchBytesFor, compactedCluster, expectInstalled } from '../../src/kv-rows.ts';

/** Test cases with more items than this run only in thorough mode. */
const MAX_DEFAULT_RUN_ITEMS = 10_000;

const WRITE_MODES = { 'single commands': singleWrites, 'one bulk command': bulkWrite } as const;

/** The number of items, and the items per reply. */
const CASES = [
  [1, 100],
  [100, 30],
  [1_000, 100],
  [10_000, 100],
  [10_000, 1_000],
  [100_000, 100],
] as const;

describe.each(Object.keys(WRITE_MODES) as (keyof typeof WRITE_MODES)[])(
  'a checkpoint of items written by %s',
  (mode) => {
    it.each(
      CASES.filter(
        ([count]) =>
          THOROUGH ||
          count <= (mode === 'one bulk command' ? MAX_DEFAULT_RUN_ITEMS : MAX_DEFAULT_RUN_ITEMS / 10),
      ),
    )('%i items, about %i per response: a late reader is online and equal in time', async (count, batch) => {
      const cluster = await compactedCluster(WRITE_MODES[mode](items(count)), {
        batchBytes: batchBytesFor(batch),
      });
      const began = cluster.sim.now;
      const reader = await cluster.addReader('r1');
      await cluster.sim.complete(reader.group.when.online({ timeoutMs: 60_000 }));
      expect(cluster.sim.now - began).toBeLessThanOrEqual(5_000);
      await cluster.untilEqual(reader, 2_000 + 10 * count - (cluster.sim.now - began));
      expectInstalled(cluster, reader);
      await cluster.expectEqual(count);
    });
  },
);
