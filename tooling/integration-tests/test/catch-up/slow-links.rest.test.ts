import { logReplay } from '@smalti/log-replay';
import { snapshotSync } from '@smalti/snapshot-sync';
import { describe, expect, it } from 'vitest';
import { items, KvCluster, singleWrites } from '../../src/kv-cluster.ts';

const VALUE_BYTES = 400_000;
/** The value never repeats itself, so that a checkpoint cannot deduplicate its chunks. */
const VALUE = Array.from({ length: VALUE_BYTES / 8 }, (_, i) => `${i}`.padStart(8)).join('');
const LARGE_WRITE = singleWrites([['large', VALUE]]);

/** Limits all links of a node, so that the large value takes `transitMs`. */
function slowDown({ sim, ids }: KvCluster, id: string, transitMs: number): void {
  for (const other of ids) {
    sim.network.setDirection(id, other, { bytesPerMs: VALUE_BYTES / transitMs });
    sim.network.setDirection(other, id, { bytesPerMs: VALUE_BYTES / transitMs });
  }
}

/**
 * Counts the data that a node is sent, in copies of the large value, and lists the senders of large messages.
 */
function recordCopies({ tap }: KvCluster, id: string) {
  const copies = { count: 0, senders: [] as string[] };
  tap.listen(({ from, to, body }) => {
    const length =
      body.type === 'sync' ? body.bytes.length : body.type === 'append' ? body.entries.length : 0;
    if (to !== id || length < 10_000) return;
    copies.count += length / VALUE_BYTES;
    copies.senders.push(from);
  });
  return copies;
}

describe.each([
  ['log replay', logReplay],
  ['snapshot sync', snapshotSync],
] as const)('%s on a slow link', (_, strategy) => {
  async function join(transitMs: number, size = 3) {
    const options = { size, sync: () => [strategy()], join: { limits: { windowBytes: 1 } }, tap: {} };
    const cluster = await new KvCluster(options).ready();
    await cluster.writeEach(LARGE_WRITE);
    await cluster.writeEach(singleWrites(items(1, 1)));
    if (strategy === snapshotSync) await cluster.compactLogs();
    slowDown(cluster, 'r1', transitMs);
    return { cluster, copies: recordCopies(cluster, 'r1'), reader: await cluster.addReader('r1') };
  }

  it('fetches a large value once', async () => {
    const { cluster, copies, reader } = await join(20_000);
    await cluster.untilEqual(reader, 25_000);
    expect(copies.count).toBeCloseTo(1, 1);
  });

  it('waits for a response that takes longer than every timeout and lease', async () => {
    const { cluster, copies, reader } = await join(150_000, 1);
    await cluster.sim.runFor(100_000);
    // Only the lease keeps the checkpoint that is being fetched, and the log after it.
    const { checkpoints } = cluster.member('n1').group;
    for (let i = 0; strategy === snapshotSync && i < 3; i++) {
      await cluster.writeEach(singleWrites(items(1, 2 + i)));
      await cluster.sim.complete(checkpoints.take());
    }
    await cluster.untilEqual(reader, 60_000);
    expect(copies.count).toBeCloseTo(1, 1);
    expect(cluster.syncStatus('r1').totals).toMatchObject({ sessions: 1, failed: 0 });
  });

  it('asks another peer within an election timeout when the bytes stop', async () => {
    const { cluster, copies } = await join(20_000);
    await cluster.sim.runFor(2_000);
    cluster.sim.network.detectionMs = 60_000;
    const { count, senders } = copies;
    cluster.sim.network.cut(senders.at(-1) as string, 'r1');
    await cluster.until('another peer sends the value', () => copies.count > count, 1_200);
  });
});

describe('a large entry', () => {
  it.each(['follower', 'observer'])('reaches a slow %s in one attempt', async (role) => {
    const cluster = await new KvCluster({ tap: {} }).ready();
    const slow = role === 'observer' ? await cluster.addReader('r1') : (await cluster.followers())[0];
    await cluster.converge();
    slowDown(cluster, slow.id, 20_000);
    const copies = recordCopies(cluster, slow.id);
    await cluster.writeEach(LARGE_WRITE, await cluster.untilLeader());
    await cluster.untilEqual(slow, 21_000);
    expect(copies.count).toBeCloseTo(1, 1);
  });

  it('does not block the majority if only the leader is slow', async () => {
    const cluster = await new KvCluster().ready();
    const leader = await cluster.untilLeader();
    slowDown(cluster, leader.id, 20_000);
    for (const command of LARGE_WRITE) leader.group.execute(command).catch(() => {});
    await cluster.until('another node leads', () => (cluster.leader ?? leader) !== leader, 5_000);
  });

  it.each([
    [2, 'leader'],
    [2, 'follower'],
    [3, 'leader'],
    [3, 'follower'],
  ])('commits if all links of %i voters are slow, written on a %s', async (size, role) => {
    const cluster = await new KvCluster({ size }).ready();
    const leader = await cluster.untilLeader();
    for (const id of cluster.ids) slowDown(cluster, id, 10_000);
    await cluster.writeEach(LARGE_WRITE, role === 'leader' ? leader : cluster.others(leader)[0]);
    await cluster.expectEqual(1);
  });
});
