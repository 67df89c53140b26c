import { THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { compactedCollections, fourCollectionsOf } from '../../src/collection-rows.ts';
import {
  expectedTexts,
  type FourCollections,
  type Item,
  makeItems,
  type WriteMode,
} from '../../src/four-collections.ts';
import type { KvCluster, KvMember } from '../../src/kv-cluster.ts';
import { batchBytesFor, expectInstalled, untilFetching } from '../../src/kv-rows.ts';

/** The two ways to write items. The slow test cases run only in thorough mode. */
const WRITE_MODES: readonly WriteMode[] = ['single calls', 'one call'];
/** Round trips of 20 ms, so that a fetch takes a while. */
const HIGH_LATENCY = { simulation: { network: { delay: [8, 12] } } } as const;
const SMALL_REPLIES = { batchBytes: 4 * 1024, busyBytesPerSecond: 0 } as const;

/** The initial items, the items added while a reader joins, and the approximate items per reply. */
type Row = readonly [count: number, more: number, batch: number];

/**
 * Thorough mode runs every test case in both write modes. A default run uses only the first case, in one
 * write mode.
 */
function withWriteModes(everyDay: Row, ...thorough: readonly Row[]) {
  const modes = THOROUGH ? WRITE_MODES : WRITE_MODES.slice(-1);
  return [everyDay, ...(THOROUGH ? thorough : [])].flatMap(([count, more, batch]) =>
    modes.map((mode) => ({ count, more, batch, mode })),
  );
}

/**
 * Checks that the read-only node installed a checkpoint, and that its maps, sets, vecs and queues hold these
 * items, as on all other nodes.
 */
async function expectItems(
  cluster: KvCluster,
  readers: readonly KvMember[],
  items: readonly Item[],
  limitMs = 20_000,
): Promise<void> {
  for (const reader of readers) {
    await cluster.untilEqual(reader, limitMs);
    expectInstalled(cluster, reader);
    // Virtual time passes while items are read one by one.
    const texts = await cluster.sim.complete(fourCollectionsOf(reader).texts(), 3_600_000);
    // Compare without a diff, which would be unreadable for long strings.
    expect(texts.every((text, i) => text === expectedTexts(items)[i])).toBe(true);
  }
  await cluster.expectEqual(items.length === 0 ? 0 : 4);
}

function writer(cluster: KvCluster): FourCollections {
  return fourCollectionsOf(cluster.member('n1'));
}

describe('a late reader gets complete maps, sets, vecs and queues', () => {
  it.each(
    withWriteModes(
      [100, 0, 30],
      [1, 0, 100],
      [1_000, 0, 100],
      [10_000, 0, 100],
      [10_000, 0, 1_000],
      [100_000, 0, 100],
    ),
  )(
    '$count items, about $batch per response, written by $mode: online and equal in time',
    async ({ count, batch, mode }) => {
      const items = makeItems(count);
      const answers = { batchBytes: batchBytesFor(batch) };
      const cluster = await compactedCollections((four) => four.add(items, mode), answers);
      const began = cluster.sim.now;
      const reader = await cluster.addReader('r1');
      await cluster.sim.complete(reader.group.when.online({ timeoutMs: 60_000 }));
      expect(cluster.sim.now - began).toBeLessThanOrEqual(5_000);
      await expectItems(cluster, [reader], items, 2_000 + 40 * count - (cluster.sim.now - began));
    },
    600_000,
  );

  it.each(withWriteModes([100, 0, 1], [10, 0, 10_000], [100, 0, 100_000], [1_000, 0, 1]))(
    '$count items with an extreme of $batch per response, written by $mode',
    async ({ count, batch, mode }) => {
      const items = makeItems(count);
      const answers = { batchBytes: batchBytesFor(batch) };
      const cluster = await compactedCollections((four) => four.add(items, mode), answers);
      await expectItems(cluster, [await cluster.addReader('r1')], items);
    },
    600_000,
  );

  it.each(withWriteModes([300, 100, 100], [1_000, 500, 100], [100_000, 5_000, 100], [100_000, 5_000, 1_000]))(
    '$count items and $more written meanwhile, about $batch per response, by $mode',
    async ({ count, more, batch, mode }) => {
      const all = makeItems(count + more);
      const answers = { batchBytes: batchBytesFor(batch), busyBytesPerSecond: 0 };
      const cluster = await compactedCollections(
        (four) => four.add(all.slice(0, count), mode),
        answers,
        HIGH_LATENCY,
      );
      const reader = await cluster.addReader('r1');
      await untilFetching(cluster, reader);
      await cluster.sim.complete(writer(cluster).add(all.slice(count), mode), 600_000);
      await expectItems(cluster, [reader], all, 2_000 + 40 * all.length);
    },
    600_000,
  );
});

describe('a reader of maps, sets, vecs and queues', () => {
  it('joins before anything is written, and gets one item and then many', async () => {
    const cluster = await compactedCollections(async () => {});
    const reader = await cluster.addReader('r1');
    await expectItems(cluster, [reader], []);
    for (const [count, first] of [
      [1, 0],
      [499, 1],
      [500, 500],
    ] as const) {
      await cluster.sim.complete(writer(cluster).add(makeItems(count, first)));
      await expectItems(cluster, [reader], makeItems(first + count));
    }
  });

  it('is one of five', async () => {
    const cluster = await compactedCollections((four) => four.add(makeItems(100)));
    const readers: KvMember[] = [];
    for (const id of ['r1', 'r2', 'r3', 'r4', 'r5']) readers.push(await cluster.addReader(id));
    await expectItems(cluster, readers, makeItems(100));
  });

  it('joins while everything is removed and 200 items are written', async () => {
    const cluster = await compactedCollections(
      (four) => four.add(makeItems(500)),
      SMALL_REPLIES,
      HIGH_LATENCY,
    );
    const reader = await cluster.addReader('r1');
    await untilFetching(cluster, reader);
    const four = writer(cluster);
    await cluster.sim.complete(four.clear().then(() => four.add(makeItems(200, 50_000))));
    await expectItems(cluster, [reader], makeItems(200, 50_000));
  });

  it('gets values that are larger than any chunk', async () => {
    const large = makeItems(2).map((item) => ({ ...item, value: item.value.repeat(20_000) }));
    const cluster = await compactedCollections((four) => four.add(large));
    await expectItems(cluster, [await cluster.addReader('r1')], large);
  });

  it('is killed midway, and returns with no data', async () => {
    const cluster = await compactedCollections(
      (four) => four.add(makeItems(500)),
      SMALL_REPLIES,
      HIGH_LATENCY,
    );
    await untilFetching(cluster, await cluster.addReader('r1'));
    cluster.kill('r1');
    cluster.wipe('r1');
    await expectItems(cluster, [await cluster.addReader('r1')], makeItems(500));
  });

  it('has the last value of items overwritten before and during its catch-up', async () => {
    const items = makeItems(200);
    const over = async ({ map, set, vec, queue }: FourCollections, value: string): Promise<void> => {
      await map.extend(items.map(({ key }) => [key, value]));
      await set.add(items.map(({ key }) => key));
      await vec.clear();
      await vec.extend(items.map(() => value));
      await queue.extend(items.map((item) => ({ ...item, value })));
    };
    const cluster = await compactedCollections(
      async (four) => {
        await four.add(items);
        await over(four, 'again');
      },
      SMALL_REPLIES,
      HIGH_LATENCY,
    );
    const reader = await cluster.addReader('r1');
    await untilFetching(cluster, reader);
    await cluster.sim.complete(over(writer(cluster), 'meanwhile'));
    await expectItems(
      cluster,
      [reader],
      items.map((item) => ({ ...item, value: 'meanwhile' })),
    );
  });

  it('is unaffected by the removal of items that never existed', async () => {
    const remove = async ({ map, set, queue }: FourCollections): Promise<void> => {
      const done = [await map.delete('none'), await set.delete('none'), await queue.delete('none')];
      expect(done.map(({ changed }) => changed)).toEqual([false, false, false]);
    };
    const cluster = await compactedCollections(async (four) => {
      await remove(four);
      await four.add(makeItems(100));
    });
    const reader = await cluster.addReader('r1');
    await cluster.sim.complete(remove(writer(cluster)));
    await expectItems(cluster, [reader], makeItems(100));
  });

  it('has a queue without the removed priorities, and knows both ends', async () => {
    const cluster = await compactedCollections(async ({ queue }) => {
      await queue.extend(makeItems(100));
      await queue.deleteRange(20, 49);
    });
    const { queue } = fourCollectionsOf(await cluster.addReader('r1'));
    expect(await cluster.sim.complete(queue.size())).toBe(70);
    await cluster.sim.complete(writer(cluster).queue.clear());
    await cluster.sim.complete(writer(cluster).queue.extend(makeItems(999, 1)));
    const ends = await cluster.sim.complete(Promise.all([queue.min(), queue.max()]));
    expect(ends.map((each) => each?.priority)).toEqual([1, 999]);
  });

  it('sees each call atomically, also while a checkpoint is installed', async () => {
    const cluster = await compactedCollections(
      (four) => four.add(makeItems(500)),
      SMALL_REPLIES,
      HIGH_LATENCY,
    );
    const reader = await cluster.addReader('r1');
    await untilFetching(cluster, reader);
    const [written, seen] = [writer(cluster), fourCollectionsOf(reader)];
    const sizes = new Set<number>();
    let isOpen = true;
    const write = async (): Promise<void> => {
      for (let first = 500; isOpen; first += 50) await written.add(makeItems(50, first));
    };
    const look = async (): Promise<void> => {
      while (isOpen) {
        for (const text of await seen.texts()) sizes.add(text === '' ? 0 : text.split('\n').length);
        await new Promise<void>((resolve) => void cluster.sim.schedule(1, 'look again', resolve));
      }
    };
    const over = Promise.all([write(), look()]);
    expect(await cluster.sim.runUntil(() => reader.group.status().log.first > 1, 20_000)).toBe(true);
    await cluster.sim.runFor(300);
    isOpen = false;
    await cluster.sim.complete(over);
    expect([...sizes].slice(0, 2)).toEqual([0, 500]);
    expect(sizes.size).toBeGreaterThan(3);
    expect([...sizes].filter((size) => size % 50 !== 0)).toEqual([]);
  });
});
