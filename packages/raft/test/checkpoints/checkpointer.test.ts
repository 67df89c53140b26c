import { THOROUGH } from '@smalti/config/thorough';
import { type Anchor, type ChunkName, EntryKind, type Index, payloadOf, SmaltiError } from '@smalti/core';
import { CHECKPOINT_VERSION, DEFAULT_CHECKPOINT_FORMAT } from '@smalti/core/checkpoint';
import { describe, expect, it } from 'vitest';
import { encodeMarker } from '../../src/cutting/marker.ts';
import { configuration } from '../engine/support/members.ts';
import { CheckpointerWorld, REPEAT_MS } from './support/checkpointer-world.ts';

const MINUTE = 60_000;
/** Bytes per second, for tests in which chunking must be slow. The rate is low so that hashing stays fast. */
const SLOW_BYTES_PER_SECOND = 128 * 1024;

async function createGrownWorld(size = 3, options = {}): Promise<CheckpointerWorld> {
  const world = new CheckpointerWorld(size, { everyEntries: 10, ...options });
  await world.sim.runFor(100);
  for (let i = 0; i < 10; i++) world.command(`c${i}`);
  return world;
}

describe('the checkpoints of a group', () => {
  it('are marked by the leader, agreed on, kept by all and announced', async () => {
    const world = await createGrownWorld();
    await world.sim.runFor(2_000);
    const [marker] = world.markers();
    expect(world.outcomes()).toEqual([`agreed ${marker}`]);
    const roots = world.nodes.map(({ store }) => store.manifests().map(({ root, agreed }) => [root, agreed]));
    expect(roots[0]).toEqual([[expect.any(String), true]]);
    expect(new Set(roots.map(String)).size).toBe(1);
    for (const node of world.nodes) {
      expect(node.announced.map(({ at }) => at.index)).toEqual([marker]);
      expect(node.events.map(({ stage }) => stage)).toEqual(['agreed']);
      expect([node.captures, node.openSnapshots]).toEqual([1, 0]);
      expect(node.checkpointer.status()).toMatchObject({ open: null, cutting: null, waiting: null });
    }
  });

  it('do not replace a state with one that a healthy node has applied', async () => {
    const world = await createGrownWorld(1);
    await world.sim.runFor(2_000);
    const refusals = world.nodes.map((node) => node.checkpointer.refuseInstall(node.announced[0] as Anchor));
    expect(refusals).toEqual([expect.stringContaining('has already applied')]);
  });

  it.each([false, true])('allow log compaction unless the log would outlast them: %s', async (logLasts) => {
    const world = new CheckpointerWorld(1, { everyEntries: 10, keepBytes: 0 });
    const node = world.at(0);
    node.isLogDurable = logLasts;
    node.begin({ everyEntries: 10, keepBytes: 0 });
    node.safeToPrune = 1_000 as Index;
    for (let i = 0; i < 30; i++) {
      world.command(`c${i}`);
      await world.sim.runFor(1_000);
    }
    expect(node.store.manifests().length).toBeGreaterThan(1);
    expect(node.prunedTo.length > 0).toBe(!logLasts);
  });

  it('are recomputed, and stay agreed, on a node whose start has passed over them', async () => {
    const world = await createGrownWorld();
    await world.sim.runFor(2_000);
    const node = world.at(1);
    const kept = node.store.manifests();
    node.begin({ everyEntries: 10 });
    node.advance(world.markers()[0]);
    expect([node.captures, node.openSnapshots]).toEqual([2, 1]);
    await world.sim.runFor(2_000);
    expect(node.store.manifests()).toEqual(kept);
  });

  it('are agreed once, however often the log repeats the outcome', async () => {
    const world = await createGrownWorld();
    await world.sim.runFor(2_000);
    const output = world.log.filter(({ kind }) => kind === EntryKind.outcome);
    world.append(output.map((entry) => ({ kind: entry.kind, payload: payloadOf(entry) })));
    await world.sim.runFor(2_000);
    for (const node of world.nodes) {
      expect(node.applied.index).toBe(world.log.length);
      expect(node.events.map(({ stage }) => stage)).toEqual(['agreed']);
    }
  });

  it('cost nothing while nothing happens', async () => {
    const world = await createGrownWorld();
    await world.sim.runFor(MINUTE);
    const { events } = world.sim;
    await world.sim.runFor(100 * MINUTE);
    expect(world.sim.events).toBe(events);
    expect(world.markers()).toHaveLength(1);
  });

  it('are due after a time if anything has changed, but never after only their own entries', async () => {
    const world = new CheckpointerWorld(3, { everyMs: MINUTE });
    await world.sim.runFor(MINUTE + 2_000);
    expect(world.markers()).toHaveLength(1);
    world.lead(1);
    await world.sim.runFor(10 * MINUTE);
    expect(world.markers()).toHaveLength(1);
    world.command();
    await world.sim.runFor(2_000);
    expect(world.markers()).toHaveLength(2);
  });

  it('are agreed however long chunking takes, while it makes progress', async () => {
    const world = await createGrownWorld(3, { cutBytesPerSecond: SLOW_BYTES_PER_SECOND, abandonMs: 2_000 });
    world.at(2).connected = false;
    // Only the follower is slow, so the leader depends on its reports.
    world.at(0).begin({ everyEntries: 10, abandonMs: 2_000 });
    for (const node of world.nodes) node.paddingBytes = 10 * SLOW_BYTES_PER_SECOND;
    await world.sim.runFor(9_000);
    expect(world.outcomes()).toEqual([]);
    await world.sim.runFor(3_000);
    expect(world.outcomes()).toEqual([expect.stringContaining('agreed')]);
  });

  it('are abandoned if a voter that is needed keeps reporting the same progress', async () => {
    const world = await createGrownWorld(3, { abandonMs: 2_000 });
    world.at(2).connected = false;
    world.at(1).store.capacity = 0;
    await world.sim.runFor(3_000);
    expect(world.at(1).sent.filter((body) => 'progress' in body).length).toBeGreaterThan(5);
    expect(world.outcomes()).toEqual([expect.stringContaining('abandoned')]);
  });

  it('reveal corrupt data in an idle group, once in each period of fullEveryMs', async () => {
    const world = await createGrownWorld(3, { fullEveryMs: 10 * MINUTE });
    await world.sim.runFor(MINUTE);
    world.at(1).divergentData = 'rot';
    await world.sim.runFor(10 * MINUTE);
    expect(world.markers()).toHaveLength(2);
    expect(world.nodes.map(({ repairs }) => repairs.length > 0)).toEqual([false, true, false]);
  });

  it.runIf(THOROUGH)(
    'are kept by a node so slow that dozens were agreed meanwhile, and reveal its divergence',
    async () => {
      const world = new CheckpointerWorld(3, { everyEntries: 4 });
      const slow = world.at(2);
      slow.begin({ everyEntries: 4, cutBytesPerSecond: 64 * 1024 });
      for (const node of world.nodes) node.paddingBytes = 96 * 1024;
      const grow = async (): Promise<void> => {
        for (let i = 0; i < 250; i++) {
          world.command();
          await world.sim.runFor(20);
        }
      };
      await grow();
      expect(world.outcomes().length).toBeGreaterThan(70);
      expect(slow.announced.length).toBeGreaterThan(1);
      const newest = slow.store.manifests().findLast(({ agreed }) => agreed);
      expect(newest?.anchor).toEqual(slow.announced.at(-1)?.at);
      expect(slow.quarantined).toBeNull();
      slow.divergentData = 'rot';
      await grow();
      expect(slow.quarantined).not.toBeNull();
    },
  );

  it('H26: are shared by fifty requests per node, with one more for requests made meanwhile', async () => {
    const world = new CheckpointerWorld(3);
    const taken: Promise<Anchor>[] = [];
    const ask = (): void => {
      for (const node of world.nodes) for (let i = 0; i < 50; i++) taken.push(node.checkpointer.take());
    };
    world.command();
    await world.sim.runFor(100);
    ask();
    await world.sim.runUntil(() => world.markers().length === 1, MINUTE);
    // The state changes while the first checkpoint is being written.
    world.command();
    await world.sim.runFor(2);
    ask();
    await world.sim.runFor(5 * MINUTE);
    const [first, second] = world.markers();
    expect(world.markers()).toHaveLength(2);
    const indices = (await Promise.all(taken)).map(({ at }) => at.index);
    expect(indices).toEqual([...Array(150).fill(first), ...Array(150).fill(second)]);
    expect(world.outcomes().map((output) => output.split(' ')[0])).toEqual(['agreed', 'agreed']);
  });

  it('H40: follow the majority, and a leader with another root hands over and is repaired', async () => {
    const world = new CheckpointerWorld(3, { everyEntries: 10 });
    world.at(0).divergentData = 'rot';
    await world.sim.runFor(100);
    for (let i = 0; i < 10; i++) world.command();
    await world.sim.runFor(20_000);
    expect(world.outcomes()).toEqual([`agreed ${world.markers()[0]}`]);
    const [leader, other] = [world.at(0), world.at(1)];
    expect(leader.quarantined).toMatchObject({ index: world.markers()[0] });
    expect(leader.handedOver).toBeGreaterThan(0);
    expect(other.quarantined).toBeNull();
    expect(leader.events.map(({ stage }) => stage)).toEqual(['agreed', 'diverged']);
    expect(leader.store.manifests()).toEqual([]);
    expect(leader.announced).toEqual([]);
    const root = other.store.manifests()[0]?.root as ChunkName;
    expect(leader.repairs[0]).toMatchObject({ root });
    expect(leader.checkpointer.status().diverged).toContain('diverged from the majority');
    const anchor = leader.repairs[0];
    if (anchor === undefined) throw new Error('no repair was asked for');
    leader.divergentData = '';
    leader.checkpointer.installed(world.loaded(anchor));
    expect(leader.quarantined).toBeNull();
    expect(leader.events.at(-1)).toEqual({ stage: 'repaired' });
  });

  it('stop a node that diverges again soon after a repair, but not much later', async () => {
    const diverge = async (between: number): Promise<CheckpointerWorld> => {
      const world = new CheckpointerWorld(3, { everyEntries: 3, divergenceSpan: 2 });
      const node = world.at(2);
      const more = async (): Promise<void> => {
        for (let i = 0; i < 5; i++) world.command();
        await world.sim.runFor(10_000);
      };
      node.divergentData = 'rot';
      await more();
      expect(node.quarantined).not.toBeNull();
      const anchor = node.repairs.at(-1);
      if (anchor === undefined) throw new Error('no repair was asked for');
      node.divergentData = '';
      node.checkpointer.installed(world.loaded(anchor));
      for (let i = 0; i < between; i++) await more();
      node.divergentData = 'rot';
      await more();
      return world;
    };
    const soon = (await diverge(1)).at(2);
    expect(soon.failure).toMatchObject({ code: 'DIVERGED' });
    expect(soon.failure?.message).toContain('2 checkpoints after it was repaired');
    const late = (await diverge(2)).at(2);
    expect(late.failure).toBeNull();
    expect(late.quarantined).not.toBeNull();
  });

  it('are disputed with an alarm if no root can reach a majority, and the next one may be agreed', async () => {
    const world = new CheckpointerWorld(3, { everyEntries: 10 });
    for (const [i, node] of world.nodes.entries()) node.divergentData = `${i}`;
    await world.sim.runFor(100);
    for (let i = 0; i < 10; i++) world.command();
    await world.sim.runFor(20_000);
    expect(world.outcomes()).toEqual([`disputed ${world.markers()[0]}`]);
    for (const node of world.nodes) {
      expect(node.events.map(({ stage }) => stage)).toEqual(['disputed']);
      expect([node.quarantined, node.openSnapshots]).toEqual([null, 0]);
      expect(node.store.manifests()).toEqual([]);
      node.divergentData = '';
    }
    for (let i = 0; i < 10; i++) world.command();
    await world.sim.runFor(20_000);
    expect(world.outcomes().at(-1)).toBe(`agreed ${world.markers()[1]}`);
  });

  it('H43: use a format that both old and new nodes can write', async () => {
    const format = { ...DEFAULT_CHECKPOINT_FORMAT, version: CHECKPOINT_VERSION + 1 };
    const world = new CheckpointerWorld(3, { everyEntries: 10, format });
    world.at(1).format = CHECKPOINT_VERSION + 1;
    await world.sim.runFor(100);
    for (let i = 0; i < 10; i++) world.command();
    await world.sim.runFor(20_000);
    expect(world.outcomes()).toEqual([`agreed ${world.markers()[0]}`]);
    expect(world.at(1).store.manifests()).toMatchObject([{ agreed: true, format: CHECKPOINT_VERSION }]);
  });

  it('neither need a report from a voter that keeps none, nor wait for it', async () => {
    const world = new CheckpointerWorld(3, { everyEntries: 10 });
    world.at(2).format = 0;
    await world.sim.runFor(100);
    for (let i = 0; i < 10; i++) world.command();
    await world.sim.runFor(20_000);
    expect(world.outcomes()).toEqual([`agreed ${world.markers()[0]}`]);
  });

  it('H43: are not reported by a node that cannot write them, which does not look like divergence', async () => {
    const world = new CheckpointerWorld(3, { everyEntries: 10 });
    world.at(2).writesCheckpoints = false;
    await world.sim.runFor(100);
    for (let i = 0; i < 10; i++) world.command();
    await world.sim.runFor(20_000);
    expect(world.outcomes()).toEqual([`agreed ${world.markers()[0]}`]);
    expect(world.at(2).captures).toBe(0);
    expect(world.at(2).quarantined).toBeNull();
    expect(world.at(2).store.manifests()).toEqual([]);
  });

  it('do not start before a majority is known to support their format', async () => {
    const world = new CheckpointerWorld(3, { everyEntries: 10 });
    world.at(1).connected = false;
    world.at(2).connected = false;
    for (let i = 0; i < 20; i++) world.command();
    await world.sim.runFor(MINUTE);
    expect(world.markers()).toEqual([]);
    world.at(1).connected = true;
    world.at(1).reports.bonded(world.at(0).key);
    await world.sim.runFor(1_000);
    expect(world.markers()).toHaveLength(1);
  });

  it('start on reports of this term, and not of another', async () => {
    const world = new CheckpointerWorld(3, { everyEntries: 10 });
    await world.sim.runFor(100);
    world.lead(1);
    await world.sim.runFor(100);
    world.at(1).connected = false;
    world.at(2).connected = false;
    world.lead(0);
    for (let i = 0; i < 10; i++) world.command();
    await world.sim.runFor(MINUTE);
    expect(world.markers()).toEqual([]);
  });

  it('are taken without any change if the previous one failed', async () => {
    const world = await createGrownWorld(3, { abandonMs: 20_000 });
    world.dropsReports = true;
    await world.sim.runFor(MINUTE);
    world.dropsReports = false;
    const [marker] = world.markers();
    expect(world.outcomes()).toEqual([`abandoned ${marker}`]);
    const taken = await Promise.all(
      world.nodes.map(({ checkpointer }) => world.sim.complete(checkpointer.take(), MINUTE)),
    );
    expect(world.outcomes()).toEqual([`abandoned ${marker}`, `agreed ${taken[0]?.at.index}`]);
    await world.sim.runFor(10 * MINUTE);
    expect(world.markers()).toHaveLength(2);
  });

  it('are abandoned at once if they fail on a majority, and the next one succeeds', async () => {
    const world = await createGrownWorld();
    for (const at of [1, 2]) world.at(at).writesCheckpoints = false;
    const { checkpointer } = world.at(0);
    await expect(world.sim.complete(checkpointer.take(), 1_000)).rejects.toThrow(
      'too few voters completed it',
    );
    expect(world.outcomes()).toEqual([`abandoned ${world.markers()[0]}`]);
    world.at(1).writesCheckpoints = true;
    const taken = await world.sim.complete(checkpointer.take(), 3_000);
    expect(world.outcomes()[1]).toBe(`agreed ${taken.at.index}`);
  });

  it('stay open while a voter that has failed is disconnected, because it may restart and succeed', async () => {
    const world = await createGrownWorld();
    world.at(1).writesCheckpoints = false;
    world.at(0).store.capacity = 0;
    world.at(2).store.capacity = 0;
    await world.sim.runFor(1_000);
    world.at(1).connected = false;
    world.at(0).reports.unbonded(world.at(1).key);
    world.at(2).checkpointer.freeMemory();
    await world.sim.runFor(1_000);
    expect(world.outcomes()).toEqual([]);
    world.at(0).checkpointer.freeMemory();
    await world.sim.runFor(10);
    expect(world.outcomes()).toEqual([expect.stringContaining('abandoned')]);
  });

  it('that keep failing follow each other after pauses that double, up to abandonMs', async () => {
    const world = await createGrownWorld(3, { abandonMs: 8_000 });
    for (const node of world.nodes) node.writesCheckpoints = false;
    for (let ms = 0; ms < 35_000; ms += 500) {
      for (let i = 0; i < 10; i++) world.command();
      await world.sim.runFor(500);
    }
    // At 0, 1, 3, 7, 15, 23 and 31 seconds.
    expect(world.markers()).toHaveLength(7);
  });

  it('are taken without any change if a node could not chunk the previous one', async () => {
    const world = await createGrownWorld();
    const odd = world.at(1);
    odd.writesCheckpoints = false;
    await world.sim.runFor(MINUTE);
    expect([odd.store.manifests().length, world.outcomes().length]).toEqual([0, 1]);
    odd.writesCheckpoints = true;
    const taken = await world.sim.complete(odd.checkpointer.take(), MINUTE);
    expect(world.markers()).toEqual([expect.any(Number), taken.at.index]);
  });

  it('are awaited, and not repeated, while an agreed one is still being chunked', async () => {
    const world = await createGrownWorld(3);
    for (const node of world.nodes) node.paddingBytes = 3 * SLOW_BYTES_PER_SECOND;
    const leader = world.at(0);
    leader.begin({ everyEntries: 10, cutBytesPerSecond: SLOW_BYTES_PER_SECOND });
    await world.sim.runUntil(() => world.outcomes().length > 0, MINUTE);
    await world.sim.runFor(10);
    expect(leader.store.manifests()).toEqual([]);
    const taken = await world.sim.complete(leader.checkpointer.take(), MINUTE);
    expect(world.markers()).toEqual([taken.at.index]);
  });

  it('H46: are agreed on although reports are lost, since they are repeated', async () => {
    const world = new CheckpointerWorld(3, { everyEntries: 10, abandonMs: 20_000 });
    await world.sim.runFor(100);
    for (let i = 0; i < 10; i++) world.command();
    world.dropsReports = true;
    await world.sim.runFor(10_000);
    for (const { store } of world.nodes) expect(store.manifests()).toHaveLength(1);
    expect(world.outcomes()).toEqual([]);
    world.dropsReports = false;
    await world.sim.runFor(REPEAT_MS + 10);
    expect(world.outcomes()).toEqual([`agreed ${world.markers()[0]}`]);
    const { length } = world.at(1).sent;
    await world.sim.runFor(MINUTE);
    expect(world.at(1).sent).toHaveLength(length);
  });

  it('H46: that are open are taken over by the next leader, which writes no other one meanwhile', async () => {
    const world = await createGrownWorld();
    await world.sim.runUntil(() => world.markers().length > 0, 1_000);
    world.at(1).connected = false;
    world.at(2).connected = false;
    await world.sim.runFor(10_000);
    const [marker, ...more] = world.markers();
    expect(more).toEqual([]);
    for (let i = 0; i < 30; i++) world.command();
    world.at(1).connected = true;
    world.at(2).connected = true;
    world.at(0).connected = false;
    world.lead(1);
    await world.sim.runFor(6_000);
    expect(world.outcomes()[0]).toBe(`agreed ${marker}`);
    expect(world.markers().length).toBe(2);
    const second = world.markers()[1] ?? 0;
    const closed = world.log.findIndex(({ kind }) => kind === EntryKind.outcome) + 1;
    expect(second).toBeGreaterThan(closed);
  });

  it('H46: are not written by a leader that has not yet applied its predecessors’ entries', async () => {
    const world = await createGrownWorld();
    const late = world.at(1);
    late.applies = false;
    late.advance();
    world.dropsReports = true;
    await world.sim.runFor(100);
    expect(world.markers()).toHaveLength(1);
    expect(late.applied.index).toBeLessThan(world.markers()[0] ?? 0);
    world.lead(1);
    for (const node of world.nodes) node.reports.bonded(late.key);
    await world.sim.runFor(10_000);
    expect(world.markers()).toHaveLength(1);
  });

  it('H46: are abandoned with an alarm if there is no agreement for long', async () => {
    const world = await createGrownWorld(3, { abandonMs: MINUTE });
    world.at(1).store.capacity = 0;
    world.at(2).store.capacity = 0;
    await world.sim.runFor(MINUTE - 1_000);
    expect(world.outcomes()).toEqual([]);
    await world.sim.runFor(2_000);
    expect(world.outcomes()).toEqual([`abandoned ${world.markers()[0]}`]);
    for (const node of world.nodes) {
      expect(node.events).toEqual([{ stage: 'abandoned', marker: expect.anything() }]);
      expect(node.openSnapshots).toBe(0);
      expect(node.checkpointer.status().cutting).toBeNull();
    }
  });

  it('count the voters at the marker: of both configurations if it is joint, and never learners', async () => {
    const joint = configuration(['a', 'b', 'c'], ['e'], ['a', 'd']);
    const world = new CheckpointerWorld(joint, { everyEntries: 10 });
    world.at(3).store.capacity = 0;
    await world.sim.runFor(100);
    for (let i = 0; i < 10; i++) world.command();
    await world.sim.runFor(30_000);
    expect(world.markers()).toHaveLength(1);
    expect(world.outcomes()).toEqual([]);
    expect(world.at(0).checkpointer.status().reports).toHaveLength(4);
    // A voter added since the checkpoint marker entry does not count, and removing another voter does not
    // help.
    world.change(configuration(['a', 'b', 'c']));
    await world.sim.runFor(10_000);
    expect(world.outcomes()).toEqual([]);
    world.at(3).store.capacity = Number.POSITIVE_INFINITY;
    await world.sim.runFor(10_000);
    expect(world.outcomes()).toEqual([`agreed ${world.markers()[0]}`]);
  });

  it('are deleted except for the two newest', async () => {
    const world = new CheckpointerWorld(3, { everyEntries: 10 });
    for (let round = 0; round < 5; round++) {
      for (let i = 0; i < 10; i++) world.command();
      await world.sim.runFor(10_000);
    }
    expect(world.markers()).toHaveLength(5);
    for (const { store } of world.nodes) {
      expect(store.manifests().map(({ anchor, agreed }) => [anchor.index, agreed])).toEqual(
        world
          .markers()
          .slice(-2)
          .map((index) => [index, true]),
      );
    }
  });
});

describe('a restart', () => {
  it('resumes from its checkpoint, which is reported until its outcome is applied and is not chunked again', async () => {
    const world = await createGrownWorld();
    world.dropsReports = true;
    await world.sim.runFor(10_000);
    const [marker] = world.markers();
    const node = world.at(2);
    // The node's checkpoint is not agreed yet, so it replays from the first entry and chunks the resulting
    // state.
    node.connected = false;
    node.checkpointer.close(new Error('restarted') as never);
    node.begin({ everyEntries: 10 });
    node.connected = true;
    node.advance();
    world.dropsReports = false;
    await world.sim.runFor(10_000);
    expect([node.captures, node.openSnapshots]).toEqual([2, 0]);
    expect(world.outcomes()).toEqual([`agreed ${marker}`]);
    // Now the checkpoint is agreed.
    const [manifest] = node.store.manifests();
    if (manifest === undefined) throw new Error('nothing was kept');
    node.checkpointer.close(new Error('restarted') as never);
    node.announced.length = 0;
    node.begin({ everyEntries: 10 }, world.loaded({ at: manifest.anchor, root: manifest.root }));
    await world.sim.runFor(10);
    expect(node.checkpointer.status().open).toEqual({ marker: manifest.anchor, own: manifest.root });
    expect(node.announced).toEqual([{ at: manifest.anchor, root: manifest.root }]);
    node.advance();
    await world.sim.runFor(10_000);
    expect(node.checkpointer.status().open).toBeNull();
    expect(node.captures).toBe(2);
    expect(world.outcomes()).toHaveLength(1);
  });

  it('without a state asks for one until it is installed', async () => {
    const world = await createGrownWorld();
    await world.sim.runFor(2_000);
    const [anchor] = world.at(0).announced;
    if (anchor === undefined) throw new Error('nothing was announced');
    const node = world.at(2);
    world.autoApplies = false;
    node.checkpointer.close(new Error('restarted') as never);
    const damage = new SmaltiError('STORAGE_CORRUPT', 'a chunk is missing');
    node.begin({ everyEntries: 10 }).onStateMissing(anchor, damage);
    await world.sim.runFor(12_000);
    expect(node.repairs).toEqual([anchor, anchor, anchor]);
    expect(node.quarantined).toEqual(anchor.at);
    node.checkpointer.installed(world.loaded(anchor));
    await world.sim.runFor(60_000);
    expect(node.quarantined).toBeNull();
    expect(node.repairs).toHaveLength(3);
    expect(node.events.map(({ stage }) => stage)).toEqual(['agreed', 'repaired']);
  });
});

describe('a requested checkpoint', () => {
  it('is agreed and stored on the requesting node, and concurrent requests share it', async () => {
    const world = new CheckpointerWorld(3);
    world.command();
    await world.sim.runFor(100);
    const taken = await Promise.all(
      world.nodes.map(({ checkpointer }) => world.sim.complete(checkpointer.take())),
    );
    const [marker] = world.markers();
    expect(world.markers()).toHaveLength(1);
    for (const [i, { at, root }] of taken.entries()) {
      expect(at.index).toBe(marker);
      expect(world.at(i).store.manifests()).toMatchObject([{ root, agreed: true }]);
    }
    // Nothing has changed, so the same checkpoint is returned.
    expect(await world.sim.complete(world.at(1).checkpointer.take())).toEqual(taken[1]);
    expect(world.markers()).toHaveLength(1);
  });

  it("shows in the leader's status, also if the follower had it already", async () => {
    const world = await createGrownWorld();
    await world.sim.runFor(2_000);
    const [leader, follower] = [world.at(0).checkpointer, world.at(1).checkpointer];
    expect(leader.status().requested).toBeUndefined();
    for (const markerCount of [1, 2]) {
      const { at } = await world.sim.complete(follower.take());
      world.command();
      await world.sim.runFor(100);
      expect(world.markers()).toHaveLength(markerCount);
      expect(leader.status().requested).toBe(at.index);
    }
  });

  it('fails without agreement, on abort, and when the group ends', async () => {
    const world = new CheckpointerWorld(3);
    for (const [i, node] of world.nodes.entries()) node.divergentData = `${i}`;
    world.command();
    await world.sim.runFor(100);
    await expect(world.sim.complete(world.at(1).checkpointer.take())).rejects.toMatchObject({
      code: 'CHECKPOINT_FAILED',
      message: expect.stringContaining('disputed'),
    });
    world.leader = null;
    world.command();
    await world.sim.runFor(100);
    const abort = new AbortController();
    const left = world.at(1).checkpointer.take(abort.signal);
    abort.abort();
    await expect(left).rejects.toMatchObject({ code: 'ABORTED' });
    const over = world.at(2).checkpointer.take();
    world.at(2).checkpointer.close(new Error('over') as never);
    await expect(over).rejects.toThrow('over');
  });

  it('is released if the group ends while it is being chunked', async () => {
    const world = await createGrownWorld();
    const node = world.at(1);
    node.paddingBytes = 8 * 1024 * 1024;
    expect(await world.sim.runUntil(() => node.openSnapshots === 1, 1_000)).toBe(true);
    await world.sim.runFor(50);
    node.checkpointer.close(new Error('over') as never);
    expect(node.openSnapshots).toBe(0);
    await world.sim.runFor(10_000);
    expect(node.store.manifests()).toEqual([]);
  });
});

describe('a checkpoint entry', () => {
  it('H43: is skipped with a warning if its format is unknown or the state cannot be captured', async () => {
    const world = new CheckpointerWorld(1);
    const node = world.at(0);
    node.writesCheckpoints = false;
    const format = DEFAULT_CHECKPOINT_FORMAT;
    const newer = encodeMarker({ format });
    newer[1] = 3;
    world.append([
      { kind: EntryKind.marker, payload: encodeMarker({ format }) },
      { kind: EntryKind.marker, payload: newer },
      { kind: EntryKind.marker, payload: new Uint8Array([9]) },
      { kind: EntryKind.outcome, payload: new Uint8Array([7]) },
    ]);
    await world.sim.runFor(100);
    expect(node.applied.index).toBe(world.log.length);
    expect(node.captures).toBe(0);
    expect(node.notes.slice(0, 4)).toEqual([
      'skipping the checkpoint at entry 3: cannot take a snapshot of the state machine: it is not what this node writes',
      'skipping the checkpoint at entry 4: unsupported checkpoint format 3; this program supports 1 and 2 (at byte 1)',
      'skipping the checkpoint at entry 5: unsupported marker layout 9; expected 1 (at byte 0)',
      'entry 6 has an invalid checkpoint record: unsupported outcome layout 7; expected 1 (at byte 0)',
    ]);
  });
});
