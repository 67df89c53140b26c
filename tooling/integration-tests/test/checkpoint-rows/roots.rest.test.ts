import { autoSync } from '@smalti/auto-sync';
import { oneIn } from '@smalti/config/thorough';
import type { Snapshot } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import { type KvCommand, KvMachine } from '@smalti/node-cluster';
import type { TakenCheckpoint } from '@smalti/raft';
import { SimRandom } from '@smalti/simulator';
import { snapshotSync } from '@smalti/snapshot-sync';
import { describe, expect, it } from 'vitest';
import { bulkWrite, items, KvCluster, singleWrites } from '../../src/kv-cluster.ts';
import { expectInstalled } from '../../src/kv-rows.ts';

const KIB = 1024;

/**
 * Returns the root hashes that were computed at each checkpoint marker entry, and the nodes that computed
 * them.
 */
function rootsOf(cluster: KvCluster): Map<number, { roots: Set<string>; nodes: Set<string> }> {
  const found = new Map<number, { roots: Set<string>; nodes: Set<string> }>();
  for (const { id, index, root } of cluster.committedCheckpoints) {
    const at = found.get(index) ?? { roots: new Set(), nodes: new Set() };
    found.set(index, at);
    at.roots.add(root);
    at.nodes.add(id);
  }
  return found;
}

function anyCommand(random: SimRandom): KvCommand {
  const key = `key ${random.below(40)}`;
  const value = 'x'.repeat(random.below(60));
  switch (random.below(7)) {
    case 0:
      return { op: 'del', keys: [key] };
    case 1:
      return { op: 'incrby', key: `count ${random.below(5)}`, delta: random.below(100) };
    case 2:
      return { op: 'append', key, value };
    case 3:
      return { op: 'expire', key, in: 1 + random.below(3_000), when: 'always' };
    case 4:
      return random.chance(0.02) ? { op: 'flushall' } : { op: 'persist', key };
    default:
      return {
        op: 'set',
        key,
        value,
        when: 'always',
        expiry: random.chance(0.3) ? 2_000 : 'never',
        get: false,
      };
  }
}

describe('roots', () => {
  it.each(oneIn(3, [1, 2, 3]))(
    'H16: are equal at every checkpoint, across restarts, leader changes and installs (seed %i)',
    async (seed) => {
      const cluster = new KvCluster({
        checkpoints: { everyEntries: 40, keepBytes: 0 },
        simulation: { seed },
        join: { limits: { windowBytes: 4_096 } },
      });
      await cluster.ready();
      await cluster.addReader('r1');
      const random = new SimRandom(`roots ${seed}`);
      for (let round = 0; round < 12; round++) {
        const victims = ['n1', 'n2', 'n3', 'r1'] as const;
        const victim = victims[random.below(victims.length)] ?? 'r1';
        if (random.chance(0.5)) cluster.crash(victim);
        else cluster.kill(victim);
        await cluster.untilLeader();
        const by = cluster.running.find(({ id }) => id !== 'r1');
        await cluster.writeEach(
          Array.from({ length: 60 }, () => anyCommand(random)),
          by,
        );
        await cluster.sim.runFor(random.below(8_000));
        if (victim === 'r1') await cluster.addReader(victim);
        else await cluster.boot(victim);
      }
      await cluster.sim.runFor(20_000);
      await cluster.converge();
      const roots = rootsOf(cluster);
      expect(roots.size).toBeGreaterThan(8);
      for (const [index, at] of roots) expect(at.roots.size, `at ${index} of ${[...at.nodes]}`).toBe(1);
      for (const { group } of cluster.running)
        expect(group.status().checkpoints).toMatchObject({ diverged: null, open: null });
      const everywhere = [...roots.values()].filter(({ nodes }) => nodes.size === 4);
      expect(everywhere.length).toBeGreaterThan(1);
      await cluster.expectEqual(cluster.member('n1').machine.size);
    },
  );

  it('H16: are equal and match replay, although each node chunks at a different time, after 10,000 more commands', async () => {
    const { cluster, read, taken } = await snapshottedCluster();
    await cluster.writeEach(singleWrites(items(10_000, 5_000).map(([key]) => [key, 'later'])));
    await cluster.converge();
    const [partly = 0, atLeader, atSlow] = read();
    // One node is still chunking its state snapshot, the leader has finished, and the slow node is still busy
    // with the previous checkpoint.
    expect([atLeader, atSlow]).toEqual([20_001, 0]);
    expect(partly).toBeGreaterThan(0);
    expect(partly).toBeLessThan(20_000);

    const { marker, root } = await cluster.sim.complete(taken, 60_000);
    const late = await cluster.addReader('r1');
    const all = (): boolean => rootsOf(cluster).get(marker.index)?.nodes.size === 4;
    expect(await cluster.sim.runUntil(all, 60_000), cluster.describe()).toBe(true);
    expect(rootsOf(cluster).get(marker.index)?.roots).toEqual(new Set([root]));
    expect(late.group.status().log.first).toBe(1);
    await cluster.expectEqual(20_000);

    // Build the same cluster again, but write no entry after the checkpoint marker entry.
    const quiet = await snapshottedCluster();
    expect(await quiet.cluster.sim.complete(quiet.taken, 60_000)).toEqual({ marker, root });
  });

  it('are the same after an install and after a replay, as is all later state', async () => {
    const strategies = { install: [snapshotSync(), logReplay()], replay: [logReplay(), snapshotSync()] };
    const cluster = new KvCluster({
      checkpoints: {},
      sync: (id) => [autoSync(id === 'r1' ? strategies.install : strategies.replay, { choose: 'first' })],
      // The leader's in-memory log window is tiny, so all committed entries have to be fetched.
      join: { limits: { windowBytes: 4_096 } },
    });
    await cluster.ready();
    const random = new SimRandom('ways');
    const some = (): KvCommand[] => Array.from({ length: 500 }, () => anyCommand(random));
    await cluster.writeEach(some());
    const { root } = await cluster.sim.complete(cluster.member('n1').group.checkpoints.take());
    await cluster.writeEach(some());
    const [installs, replays] = [await cluster.addReader('r1'), await cluster.addReader('r2')];
    for (const reader of [installs, replays]) await cluster.untilEqual(reader, 20_000);
    expectInstalled(cluster, installs);
    expect(replays.group.status().log.first).toBe(1);
    await cluster.writeEach(some());
    await cluster.sim.runFor(5_000);
    await cluster.expectEqual(cluster.member('n1').machine.size);
    expect(replays.group.checkpoints.list()[0]?.root).toBe(root);
    const last = await cluster.sim.complete(cluster.member('n1').group.checkpoints.take());
    await cluster.sim.runFor(10_000);
    const roots = cluster.running.map(({ group }) => group.checkpoints.list().at(-1)?.root);
    expect(roots).toEqual(roots.map(() => last.root));
  });
});

/**
 * Returns a cluster in which every node has just taken a state snapshot of 20,000 items for its second
 * checkpoint. The leader chunks its snapshot at once, and one follower needs a few seconds. The third node is
 * slowest, and must finish the first checkpoint before it starts the second.
 */
async function snapshottedCluster(): Promise<{
  readonly cluster: KvCluster;
  /** The number of items that each node has read from its second state snapshot. */
  readonly read: () => (number | undefined)[];
  readonly taken: Promise<TakenCheckpoint>;
}> {
  const reads = new Map<KvMachine, number[]>();
  const paces: Readonly<Record<string, number>> = { n1: 256 * KIB, n3: 64 * KIB };
  const begin = (seed: number): KvCluster =>
    new KvCluster({
      simulation: { seed },
      machine: () => new WatchedMachine(reads),
      // The whole log is kept, so a late joiner replays it.
      checkpoints: (id) => ({ cutBytesPerSecond: paces[id] ?? 32 * 1024 * KIB }),
      sync: () => [autoSync([logReplay(), snapshotSync()], { choose: 'first' })],
    });
  let seed = 1;
  let cluster = begin(seed);
  for (await cluster.ready(); (await cluster.untilLeader()).id !== 'n2'; await cluster.ready())
    cluster = begin(++seed);
  await cluster.writeEach(bulkWrite(items(20_000)));
  const { id, group } = await cluster.untilLeader();
  expect(id).toBe('n2');
  await cluster.sim.complete(group.checkpoints.take());
  await cluster.writeEach(bulkWrite(items(1)));
  const taken = group.checkpoints.take();
  const read = (): (number | undefined)[] =>
    cluster.ids.map((each) => reads.get(cluster.member(each).machine)?.[1]);
  expect(await cluster.sim.runUntil(() => !read().includes(undefined), 5_000)).toBe(true);
  return { cluster, read, taken };
}

/** A state machine that counts the reads of its state snapshots. */
class WatchedMachine extends KvMachine {
  readonly #reads: number[] = [];

  constructor(reads: Map<KvMachine, number[]>) {
    super();
    reads.set(this, this.#reads);
  }

  override createSnapshot(): Snapshot {
    const whole = super.createSnapshot();
    const place = this.#reads.push(0) - 1;
    return {
      get length() {
        return whole.length;
      },
      items: (from, to) => {
        const found = whole.items(from, to);
        this.#reads[place] = (this.#reads[place] ?? 0) + found.length;
        return found;
      },
      append: (more) => whole.append(more),
      release: () => whole.release(),
    };
  }
}
