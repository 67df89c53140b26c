import { THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { bulkWrite, items, singleWrites } from '../../src/kv-cluster.ts';
import { batchBytesFor, compactedCluster, expectInstalled, untilFetching } from '../../src/kv-rows.ts';

/** Test cases with more items than this run only in thorough mode, with one exception. */
const MAX_DEFAULT_RUN_ITEMS = 10_000;

const WRITE_MODES = { 'single commands': singleWrites, 'one bulk command': bulkWrite } as const;
/** Round trips of 20 ms, so that a fetch takes a while. */
const HIGH_LATENCY = { simulation: { network: { delay: [8, 12] } } } as const;

/** The initial items, the items written during the fetch, and the items per reply. */
const ROWS = [
  [100, 50, 100],
  [1_000, 500, 100],
  [100_000, 5_000, 100],
  [100_000, 5_000, 1_000],
] as const;

describe.each(Object.keys(WRITE_MODES) as (keyof typeof WRITE_MODES)[])('concurrent writes by %s', (mode) => {
  it.each(
    ROWS.filter(
      ([before, , batch]) =>
        THOROUGH || before <= MAX_DEFAULT_RUN_ITEMS || (mode === 'one bulk command' && batch === 1_000),
    ),
  )('%i items and %i more, about %i per response: all reach all nodes', async (before, during, batch) => {
    const cluster = await compactedCluster(
      WRITE_MODES[mode](items(before)),
      { batchBytes: batchBytesFor(batch), busyBytesPerSecond: 0 },
      HIGH_LATENCY,
    );
    const reader = await cluster.addReader('r1');
    await untilFetching(cluster, reader);
    // The first write is committed before the read-only node has installed anything.
    const all = WRITE_MODES[mode](items(during, before));
    const first = cluster.member('n1').group.execute(all[0] as never);
    await cluster.sim.complete(Promise.race([first, reader.group.when.online()]));
    expect(reader.group.status(), cluster.describe()).toMatchObject({
      role: 'follower',
      log: { first: 1 },
    });
    await cluster.writeEach(all.slice(1));
    await cluster.untilEqual(reader, 2_000 + 10 * (before + during));
    expectInstalled(cluster, reader);
    await cluster.expectEqual(before + during);
  });
});
