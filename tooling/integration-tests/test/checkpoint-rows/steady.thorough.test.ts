import { describe, expect, it } from 'vitest';
import { items, KvCluster, type KvMember, singleWrites } from '../../src/kv-cluster.ts';
import { expectInstalled } from '../../src/kv-rows.ts';

const KIB = 1024;
const VALUE_BYTES = KIB;
/** The maximum overhead of an entry: its key, session and frame. */
const ENTRY_OVERHEAD_BYTES = 256;
/** The interval between writes, in milliseconds. */
const WRITE_INTERVAL_MS = 20;
const BYTES_PER_MS = (VALUE_BYTES + ENTRY_OVERHEAD_BYTES) / WRITE_INTERVAL_MS;

const EVERY_BYTES = 128 * KIB;
const KEEP_BYTES = 32 * KIB;
/**
 * The maximum time from a checkpoint marker entry until that checkpoint's outcome is known. The state is
 * small, and a leader waits at least this long for a node that has not finished chunking the state.
 */
const MAX_CHECKPOINT_MS = 5_000;
/**
 * A joiner is online within this time. Until then, the joiner's lease on a checkpoint may prevent compaction
 * of the log after that checkpoint.
 */
const JOIN_MS = 2_000;
/**
 * A log reaches back to the second-newest agreed checkpoint, or to `KEEP_BYTES` before the newest. It grows
 * until the next checkpoint is begun, and then until that checkpoint is agreed and no node needs the earlier
 * log.
 */
const MAX_LOG_BYTES =
  Math.max(KEEP_BYTES, EVERY_BYTES) + EVERY_BYTES + (MAX_CHECKPOINT_MS + JOIN_MS) * BYTES_PER_MS;

const WRITES = 1_800;
/** The number of keys that are overwritten repeatedly. */
const KEYS = 100;

describe('a group under steady writes', () => {
  it('brings empty joiners up to voters, while no log grows beyond its bound', async () => {
    const cluster = new KvCluster({
      checkpoints: { everyBytes: EVERY_BYTES, keepBytes: KEEP_BYTES },
      join: { limits: { windowBytes: 16 * KIB } },
    });
    await cluster.ready();
    for (const id of ['r1', 'r2']) await cluster.addReader(id);
    const { sim } = cluster;
    const writer = cluster.member('n1').group;

    const peak = new Map<string, number>();
    const failed: unknown[] = [];
    let acknowledged = 0;
    const commands = singleWrites(items(KEYS, 0, VALUE_BYTES));
    const write = (number: number): void => {
      for (const { id, group } of number % 5 === 0 ? cluster.running : []) {
        peak.set(id, Math.max(peak.get(id) ?? 0, group.status().log.bytes));
      }
      if (number === WRITES) return;
      writer.execute(commands[number % KEYS] as never).then(
        () => {
          acknowledged += 1;
        },
        (error: unknown) => failed.push(error),
      );
      sim.schedule(WRITE_INTERVAL_MS, 'write', () => write(number + 1));
    };
    write(0);

    await sim.runFor(10_000);
    const leader = await cluster.untilLeader();
    expect(leader.group.status().log.first).toBeGreaterThan(1);
    const joiners: KvMember[] = [];
    for (const id of ['n4', 'n5']) {
      const joiner = await cluster.boot(id, { peers: {}, join: ['n1', 'n2', 'n3'] });
      const online = (): boolean => (joiner.group.status().sync?.totals.done ?? 0) > 0;
      expect(await sim.runUntil(online, JOIN_MS), cluster.describe()).toBe(true);
      expectInstalled(cluster, joiner);
      joiners.push(joiner);
    }
    const voting = (): boolean => joiners.every(({ group }) => group.status().voter);
    expect(await sim.runUntil(voting, 30_000), cluster.describe()).toBe(true);
    // The load began before the nodes joined, and continues after they become voters.
    const before = acknowledged;
    await sim.runFor(1_000);
    expect(acknowledged).toBeGreaterThan(before + 45);
    expect(await sim.runUntil(() => acknowledged + failed.length === WRITES, 120_000)).toBe(true);
    expect(failed).toEqual([]);
    await cluster.expectEqual(KEYS);
    const roles = (await cluster.untilLeader()).group.status().members.map(({ id, role }) => `${id} ${role}`);
    expect(roles.sort()).toEqual([
      'n1 voter',
      'n2 voter',
      'n3 voter',
      'n4 voter',
      'n5 voter',
      'r1 learner',
      'r2 learner',
    ]);

    expect(WRITES * VALUE_BYTES).toBeGreaterThan(2 * MAX_LOG_BYTES);
    for (const [id, bytes] of peak) expect(bytes, id).toBeLessThan(MAX_LOG_BYTES);
  });
});
