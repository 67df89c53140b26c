import { THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { bulk, items, singles } from '../../src/kv-cluster.ts';
import { batchBytesFor, expectInstalled, frozen } from '../../src/kv-rows.ts';

/** Test cases with more items than this run only in thorough mode. */
const SHORT = 10_000;

const WRITE_MODES = { 'single commands': singles, 'one bulk command': bulk } as const;

/** The number of items, and the items per reply. */
const FROZEN = [
  [1, 100],
  [100, 30],
  [1_000, 100],
  [10_000, 100],
  [10_000, 1_000],
  [100_000, 100],
] as const;

describe.each(Object.keys(WRITE_MODES) as (keyof typeof WRITE_MODES)[])(
  'a checkpoint of items written by %s',
  (way) => {
    it.each(
      FROZEN.filter(([count]) => THOROUGH || count <= (way === 'one bulk command' ? SHORT : SHORT / 10)),
    )(
      '%i items, about %i per response: a late reader is online and equal in time',
      async (count, batch) => {
        const cluster = await frozen(WRITE_MODES[way](items(count)), { batchBytes: batchBytesFor(batch) });
        const began = cluster.sim.now;
        const reader = await cluster.reader('r1');
        await cluster.sim.complete(reader.group.when.online({ timeoutMs: 60_000 }));
        expect(cluster.sim.now - began).toBeLessThanOrEqual(5_000);
        await cluster.untilEqual(reader, 2_000 + 10 * count - (cluster.sim.now - began));
        expectInstalled(cluster, reader);
        await cluster.expectEqual(count);
      },
      300_000,
    );
  },
);
