import { THOROUGH } from '@smalti/config/thorough';
import type { KvCommand } from '@smalti/node-cluster';
import { SimRandom } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { bulkWrite, items, type KvCluster, type KvMember, singleWrites } from '../../src/kv-cluster.ts';
import { compactedCluster, expectInstalled, untilFetching } from '../../src/kv-rows.ts';

/** Round trips of 20 ms, so that a fetch takes a while. */
const HIGH_LATENCY = { simulation: { network: { delay: [8, 12] } } } as const;
const SMALL_REPLIES = { batchBytes: 4 * 1024, busyBytesPerSecond: 0 } as const;
const MIB = 1024 * 1024;

/** Checks that the read-only nodes installed a checkpoint and have the same keys as all other nodes. */
async function expectWhole(cluster: KvCluster, readers: readonly KvMember[], size: number): Promise<void> {
  for (const reader of readers) {
    await cluster.untilEqual(reader, 20_000);
    expectInstalled(cluster, reader);
  }
  await cluster.expectEqual(size);
}

describe('a reader that installs a checkpoint', () => {
  it('of an empty state', async () => {
    const cluster = await compactedCluster([]);
    await expectWhole(cluster, [await cluster.addReader('r1')], 0);
  });

  it('before any write, and then follows', async () => {
    const cluster = await compactedCluster([]);
    const reader = await cluster.addReader('r1');
    await expectWhole(cluster, [reader], 0);
    await cluster.writeEach(singleWrites(items(300)));
    await expectWhole(cluster, [reader], 300);
  });

  it('is one of five', async () => {
    const cluster = await compactedCluster(singleWrites(items(1_000)));
    const readers: KvMember[] = [];
    for (const id of ['r1', 'r2', 'r3', 'r4', 'r5']) readers.push(await cluster.addReader(id));
    await expectWhole(cluster, readers, 1_000);
  });

  it('follows 500 more items after 500, and takes part in the next checkpoint', async () => {
    const cluster = await compactedCluster(singleWrites(items(500)));
    const reader = await cluster.addReader('r1');
    await expectWhole(cluster, [reader], 500);
    await cluster.writeEach(singleWrites(items(500, 500)));
    await expectWhole(cluster, [reader], 1_000);
    await cluster.compactLogs();
    const newest = (): string | undefined => reader.group.checkpoints.list().at(-1)?.root;
    const root = cluster.member('n1').group.checkpoints.list().at(-1)?.root;
    expect(await cluster.sim.runUntil(() => newest() === root, 20_000), cluster.describe()).toBe(true);
  });

  it('while one command adds 5,000 items to 10,000', async () => {
    const cluster = await compactedCluster(bulkWrite(items(10_000)), SMALL_REPLIES, HIGH_LATENCY);
    const reader = await cluster.addReader('r1');
    await untilFetching(cluster, reader);
    await cluster.writeEach(bulkWrite(items(5_000, 10_000)));
    await expectWhole(cluster, [reader], 15_000);
  });

  it('while everything is removed and 200 items are added, followed by a second reader', async () => {
    const cluster = await compactedCluster(bulkWrite(items(2_000)), SMALL_REPLIES, HIGH_LATENCY);
    const reader = await cluster.addReader('r1');
    await untilFetching(cluster, reader);
    await cluster.writeEach([{ op: 'flushall' }, ...singleWrites(items(200, 50_000))]);
    await expectWhole(cluster, [reader], 200);
    await cluster.compactLogs();
    const late = await cluster.addReader('r2');
    await expectWhole(cluster, [late], 200);
  });

  it.runIf(THOROUGH)('with values of several MiB, which are larger than any chunk', async () => {
    const random = new SimRandom('large values');
    const large = Array.from({ length: 2 }, (_, i): [string, string] => [
      `large ${i}`,
      Buffer.from(random.bytes(3 * MIB + i)).toString('latin1'),
    ]);
    const cluster = await compactedCluster(singleWrites([...large, ...items(100)]));
    expect(cluster.member('n1').group.checkpoints.list().at(-1)?.bytes).toBeGreaterThan(6 * MIB);
    const reader = await cluster.addReader('r1');
    await expectWhole(cluster, [reader], 102);
    for (const [key, value] of large) {
      const { result } = await cluster.sim.complete(reader.group.query({ op: 'get', key }, 'weak'));
      expect(result.kind === 'value' && result.value === value, key).toBe(true);
    }
  });

  it('loses its disk midway, and starts over', async () => {
    const cluster = await compactedCluster(bulkWrite(items(5_000)), SMALL_REPLIES, HIGH_LATENCY);
    const reader = await cluster.addReader('r1');
    await untilFetching(cluster, reader);
    await cluster.sim.runFor(50);
    expect(reader.group.status().log.first).toBe(1);
    expect(cluster.store('r1').data.parts.size).toBeGreaterThan(0);
    cluster.kill('r1');
    cluster.wipe('r1');
    const again = await cluster.addReader('r1');
    await expectWhole(cluster, [again], 5_000);
    // Kill the reader once more after it has everything.
    cluster.kill('r1');
    cluster.wipe('r1');
    await cluster.writeEach(singleWrites(items(100, 5_000)));
    await expectWhole(cluster, [await cluster.addReader('r1')], 5_100);
  });

  it('with keys that were overwritten before and meanwhile', async () => {
    const over = (value: string): KvCommand[] => singleWrites(items(500).map(([key]) => [key, value]));
    const before = [...singleWrites(items(500)), ...over('again'), ...over('and again')];
    const cluster = await compactedCluster(before, SMALL_REPLIES, HIGH_LATENCY);
    const reader = await cluster.addReader('r1');
    await untilFetching(cluster, reader);
    await cluster.writeEach(over('meanwhile').slice(0, 250));
    await expectWhole(cluster, [reader], 500);
    const values = [...reader.machine.capture().entries()].map(([, value]) => value);
    expect(values).toEqual([...Array(250).fill('meanwhile'), ...Array(250).fill('and again')]);
  });

  it('with removals of keys that never existed, before and meanwhile', async () => {
    const absent = (name: string): KvCommand => ({ op: 'del', keys: [`never ${name}`, `nor ${name}`] });
    const cluster = await compactedCluster(
      [absent('a'), ...singleWrites(items(300)), absent('b')],
      SMALL_REPLIES,
      HIGH_LATENCY,
    );
    const reader = await cluster.addReader('r1');
    await untilFetching(cluster, reader);
    const { group } = cluster.member('n1');
    const { result } = await cluster.sim.complete(group.execute(absent('c')));
    expect(result).toEqual({ kind: 'integer', value: 0 });
    await expectWhole(cluster, [reader], 300);
  });
});

describe('a read while a checkpoint is fetched and installed', () => {
  it('sees one state or the other, and never a mix', async () => {
    const keys = Array.from({ length: 200 }, (_, i) => `same ${i}`);
    const all = (value: number): KvCommand => ({ op: 'mset', items: keys.map((key) => [key, `${value}`]) });
    const cluster = await compactedCluster([all(1), ...bulkWrite(items(3_000))], SMALL_REPLIES, HIGH_LATENCY);
    const { sim } = cluster;
    const reader = await cluster.addReader('r1');
    await untilFetching(cluster, reader);
    const seen = new Map<string, number>();
    let open = true;
    const write = async (): Promise<void> => {
      for (let value = 2; open; value++) await cluster.member('n1').group.execute(all(value));
    };
    const look = async (): Promise<void> => {
      while (open) {
        const read = reader.group.query({ op: 'mget', keys }, 'weak').then(
          ({ result }) => (result.kind === 'values' ? [...new Set(result.values)].join() : result.kind),
          ({ message }: Error) => message,
        );
        const answer = await read;
        seen.set(answer, (seen.get(answer) ?? 0) + 1);
        await new Promise<void>((resolve) => void sim.schedule(1, 'look again', resolve));
      }
    };
    const over = Promise.all([write(), look(), look()]);
    expect(await sim.runUntil(() => reader.group.status().log.first > 1, 20_000)).toBe(true);
    await sim.runFor(500);
    open = false;
    await sim.complete(over);
    await cluster.converge();
    expectInstalled(cluster, reader);
    // Reads see nothing at first, then the checkpoint, then each write in order. Each position has the same
    // value on all nodes.
    const answers = [...seen.keys()];
    expect(answers.slice(0, 2)).toEqual(['', '1']);
    expect(answers.length).toBeGreaterThan(5);
    const values = answers.slice(1).map(Number);
    expect(values).toEqual([...values].sort((a, b) => a - b));
  });
});
