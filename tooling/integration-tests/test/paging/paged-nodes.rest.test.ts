import { type ChunkName, SmaltiError } from '@smalti/core';
import type { DefinedMachine } from '@smalti/machine';
import { snapshotSync } from '@smalti/snapshot-sync';
import { describe, expect, it, vi } from 'vitest';
import { Cluster, counters, type Options, PAGING, setUp, slowDown, TOTAL } from './counters-cluster.ts';

const LEARNER = { peers: undefined as never, join: ['n1'], preference: 'observer' } as const;

/** Like {@link setUp}, with the voter n1 and the learner n2. */
async function withLearner() {
  const all = await setUp(1);
  await all.cluster.boot('n2', LEARNER);
  await all.cluster.untilServing('n2');
  return all;
}

describe('paged nodes', () => {
  it('agree with an unpaged one, and can switch at a restart', async () => {
    let unpaged = 'n1';
    const { cluster } = await setUp(3, (id) => (id === unpaged ? {} : { paging: PAGING }));
    unpaged = 'n2';
    for (const id of ['n1', 'n2']) await cluster.restart(id);
    await cluster.expectHealthy(401);
    expect(cluster.ids.map((id) => cluster.paging(id)?.overlayBytes)).toEqual([0, undefined, 0]);
  });

  it('warn of a single copy on the sole voter, and not on a node that joins it', async () => {
    const { cluster } = await withLearner();
    expect(cluster.logs.filter((line) => line.includes('only voter'))).toHaveLength(1);
  });

  it('restart and catch up without appending an item', async () => {
    const emptySnapshot = vi.fn();
    const { cluster } = await setUp(3, undefined, () => Object.assign(counters(), { emptySnapshot }));
    const [{ id }] = await cluster.followers();
    cluster.crash(id);
    for (let round = 0; round < 3; round++) {
      await cluster.add(round, round + 1);
      await cluster.checkpoint();
    }
    await cluster.boot(id);
    await cluster.untilServing(id);
    expect(cluster.syncStatus(id).totals.done).toBe(1);
    await cluster.expectHealthy(404);
    expect(emptySnapshot).not.toHaveBeenCalled();
  });

  it('never hold much more than twice the limit of the overlay, also in a replay', async () => {
    let peak = 0;
    const watched = () => {
      const machine = counters();
      const apply = machine.apply.bind(machine);
      machine.apply = (command, context) => {
        peak = Math.max(peak, machine.overlayBytes ?? 0);
        return apply(command, context);
      };
      return machine;
    };
    let overlayBytes = 1 << 20;
    const cluster = await new Cluster(3, () => ({ paging: { overlayBytes } }), watched).ready();
    for (let i = 0; i < 30; i++) await cluster.add(10 * i, 10 * i + 10);
    for (const id of cluster.ids) cluster.crash(id);
    [overlayBytes, peak] = [4_096, 0];
    for (const id of cluster.ids) await cluster.boot(id);
    for (let i = 30; i < 60; i++) await cluster.add(10 * i, 10 * i + 10);
    await cluster.sim.runFor(3_000);
    expect(peak).toBeGreaterThan(overlayBytes);
    expect(peak).toBeLessThanOrEqual(2 * overlayBytes);
    for (const id of cluster.ids) expect(cluster.paging(id)?.overlayBytes).toBeLessThanOrEqual(overlayBytes);
    await cluster.expectHealthy(600);
  });

  it('go on applying while a full disk keeps the overlay in memory, and then hand over the leadership and wait', async () => {
    const cluster = await new Cluster(3, () => ({ paging: { overlayBytes: 4_096 } })).ready();
    const { id, group } = await cluster.untilLeader();
    const store = cluster.store(id);
    const put = store.put.bind(store);
    store.put = (_, done) =>
      cluster.sim.node(id).ports.scheduler.endOfTurn(() => done(new SmaltiError('STORAGE_FULL', 'full')));
    for (let i = 0; i < 6; i++) await cluster.add(10 * i, 10 * i + 10);
    expect([group.memory.full, cluster.paging(id)?.waiting]).toEqual([[], false]);
    const { group: follower } = (await cluster.followers())[0];
    for (let i = 6; i < 10; i++)
      await cluster.sim.complete(follower.execute(counters.command('add', [10 * i, 10 * i + 10])));
    await cluster.sim.runFor(8_000);
    expect([cluster.leader?.id === id, cluster.paging(id)?.waiting]).toEqual([false, true]);
    expect(cluster.paging(id)?.overlayBytes).toBeLessThan(5 * 4_096);
    store.put = put;
    await cluster.sim.runFor(10_000);
    await cluster.expectHealthy(100);
  });
});

describe('a lost chunk', () => {
  it.each(['leader', 'follower'])(
    'fails a query on a %s with a retryable error, and is fetched from a peer',
    async (role) => {
      const { cluster, shared } = await setUp();
      const { id } = role === 'leader' ? await cluster.untilLeader() : (await cluster.followers())[0];
      cluster.loseChunk(id, shared);
      await expect(cluster.total(id)).rejects.toMatchObject({ code: 'OFFLINE', retryable: true });
      await cluster.sim.runFor(1);
      await cluster.untilServing(id);
      expect(await cluster.total(id, 'weak')).toBe(401);
      await cluster.expectHealthy(401);
    },
  );

  it('never becomes the result of a command that catches the error, nor makes it skippable', async () => {
    const { cluster, shared } = await setUp();
    const [{ id, group }] = await cluster.followers();
    cluster.loseChunk(id, shared);
    const sum = group.execute(counters.command('sum', undefined));
    await expect(cluster.sim.complete(sum)).rejects.toMatchObject({
      code: 'UNKNOWN_OUTCOME',
      outcome: 'unknown',
    });
    expect(group.status().machineFailure).toBeNull();
    await cluster.untilServing(id);
    await cluster.expectHealthy(401);
  });

  it('is refused to a strategy that reads the state machine itself, even if the handler catches the error', async () => {
    const { cluster, shared } = await setUp();
    const [{ id }] = await cluster.followers();
    const strategy = snapshotSync();
    const createProvider = vi.spyOn(strategy, 'createProvider');
    cluster.kill(id);
    await cluster.boot(id, { sync: [strategy] });
    await cluster.untilServing(id);
    const machine = createProvider.mock.calls[0]?.[0].machine as DefinedMachine;
    const snapshot = machine.createSnapshot(1);
    expect(machine.query(TOTAL)).toBe(401);
    cluster.loseChunk(id, shared);
    for (const read of [
      () => machine.query(TOTAL),
      () => machine.createSnapshot(1),
      () => snapshot.items(0, 1),
    ])
      expect(read).toThrow(expect.objectContaining({ code: 'OFFLINE' }));
    snapshot.release();
    await cluster.sim.runFor(1);
    await cluster.untilServing(id);
    expect(machine.query(TOTAL)).toBe(401);
  });

  it('of a sole voter is fetched from a learner that returns later', async () => {
    const { cluster, shared } = await withLearner();
    cluster.kill('n2');
    cluster.loseChunk('n1', shared);
    await expect(cluster.total('n1')).rejects.toMatchObject({ code: 'OFFLINE' });
    await cluster.sim.runFor(30_000);
    await cluster.boot('n2', LEARNER);
    await cluster.untilServing('n1');
    expect(await cluster.total('n1')).toBe(401);
  });

  it.each([
    ['the walk over its chunks', 'get', 2_500],
    ['the install', 'commit', 20_000],
  ] as const)(
    'of a sole voter is repaired although %s outlasts an election timeout',
    async (_, method, ms) => {
      const { cluster, shared } = await withLearner();
      const { group } = cluster.member('n1');
      cluster.loseChunk('n1', shared);
      await expect(cluster.total('n1')).rejects.toMatchObject({ code: 'OFFLINE' });
      await cluster.until('the repair begins', () => cluster.syncStatus('n1').session !== null);
      const [began, { term }] = [cluster.sim.now, group.status()];
      slowDown(cluster, 'n1', method, ms);
      await cluster.sim.runUntil(() => group.status().checkpoints?.diverged === null, 120_000);
      expect(cluster.sim.now - began).toBeGreaterThan(10_000);
      expect(group.status()).toMatchObject({ term, checkpoints: { diverged: null } });
      await cluster.untilServing('n1');
      expect(await cluster.total('n1')).toBe(401);
    },
  );

  it('of a sole voter does not keep it from leading if the install hangs', async () => {
    const { cluster, shared } = await withLearner();
    cluster.loseChunk('n1', shared);
    await expect(cluster.total('n1')).rejects.toMatchObject({ code: 'OFFLINE' });
    await cluster.until('the repair begins', () => cluster.syncStatus('n1').session !== null);
    slowDown(cluster, 'n1', 'commit', 86_400_000);
    const { group } = cluster.member('n1');
    expect(await cluster.sim.runUntil(() => group.status().role === 'leader', 660_000)).toBe(true);
  });

  it('of a sole voter does not keep it from leading once its learner is gone', async () => {
    const { cluster, shared } = await withLearner();
    cluster.loseChunk('n1', shared);
    slowDown(cluster, 'n2', 'get', 1_000);
    await expect(cluster.total('n1')).rejects.toMatchObject({ code: 'OFFLINE' });
    await cluster.until('the repair advances', () =>
      Boolean(cluster.syncStatus('n1').session?.progress?.bytesDone),
    );
    cluster.kill('n2');
    await cluster.sim.runFor(15_000);
    expect(cluster.member('n1').group.status()).toMatchObject({
      role: 'leader',
      trouble: expect.stringContaining('damaged'),
    });
  });

  it('of an installed checkpoint is fetched, although an older checkpoint from before the gap in the log is whole', async () => {
    const { cluster } = await setUp();
    const [{ id }] = await cluster.followers();
    cluster.crash(id);
    await cluster.add(400, 450);
    await cluster.checkpoint();
    await cluster.add(450, 500);
    const leaves = await cluster.checkpoint();
    await cluster.boot(id);
    await cluster.untilServing(id);
    cluster.loseChunk(id, leaves.at(-1));
    // With slow peers, the node searches its own disk first.
    for (const peer of cluster.ids) if (peer !== id) slowDown(cluster, peer, 'get', 6_000);
    await expect(cluster.total(id)).rejects.toMatchObject({ code: 'OFFLINE' });
    await cluster.sim.runFor(1);
    await cluster.untilServing(id);
    await cluster.expectHealthy(501);
  });

  it('of a diverged node is fetched, once the saver has given up on its state', async () => {
    let giveUp = () => {};
    const saving = new Promise<void>((resolve) => {
      giveUp = resolve;
    });
    const saver = { interrupted: [], alarm: null, save: vi.fn(() => saving) };
    const { cluster, shared } = await setUp(3, () => ({ paging: PAGING, saver }));
    const [{ id, group, machine }] = await cluster.followers();
    machine.apply(counters.command('add', [399, 400]), { at: {}, version: 1 } as never);
    await cluster.checkpoint();
    cluster.loseChunk(id, shared);
    const leader = await cluster.untilLeader();
    await cluster.sim.complete(leader.group.execute(counters.command('sum', undefined)));
    await cluster.sim.runFor(10_000);
    expect(saver.save).toHaveBeenCalledOnce();
    expect(group.status().trouble).toContain('diverged');
    expect(group.status().applied.index).toBeLessThan(leader.group.status().applied.index);
    giveUp();
    await cluster.untilServing(id);
    expect(await cluster.total(id)).toBe(401);
  });

  it('on each of three nodes is repaired by the others', async () => {
    const cluster = await new Cluster(3, () => ({ paging: PAGING })).ready();
    await cluster.add(0, 300);
    const leaves = await cluster.checkpoint();
    await cluster.add(300, 301);
    await cluster.checkpoint();
    for (const [i, id] of cluster.ids.entries()) cluster.loseChunk(id, leaves[i]);
    for (const id of cluster.ids)
      await expect(cluster.total(id, 'weak')).rejects.toMatchObject({ code: 'OFFLINE' });
    await cluster.sim.runFor(1);
    for (const id of cluster.ids) await cluster.untilServing(id);
    await cluster.expectHealthy(301);
  });

  it('that no call reads is found by the check of each period', async () => {
    const { cluster, shared } = await setUp(3, () => ({ paging: PAGING, fullEveryMs: 60_000 }));
    const [{ id }] = await cluster.followers();
    const { parts: chunks } = cluster.store(id).data;
    chunks.set(shared as ChunkName, new Uint8Array(9));
    await cluster.sim.runFor(130_000);
    expect(chunks.get(shared as ChunkName)?.length).toBeGreaterThan(9);
    await cluster.expectHealthy(401);
  });

  it('of the newest checkpoint of a sole voter is written again by a replay', async () => {
    const { cluster, newest } = await setUp(1);
    cluster.loseChunk('n1', newest);
    await expect(cluster.total('n1')).rejects.toMatchObject({ code: 'OFFLINE' });
    const { group } = cluster.member('n1');
    const { index } = group.status().applied;
    // The node refuses reads until it is back where it was.
    const served: number[] = [];
    await cluster.until('the node answers again', () => {
      if (group.status().trouble === null) served.push(group.status().applied.index);
      return served.some((each) => each > index);
    });
    expect(Math.min(...served)).toBe(index);
    await cluster.expectHealthy(401);
    expect(cluster.logs[0]).toContain('only voter');
  });

  it('of a sole voter with a whole log is replaced by a replay from the first entry', async () => {
    const cluster = await new Cluster(1, () => ({ paging: PAGING })).ready();
    await cluster.add(0, 300);
    cluster.loseChunk('n1', (await cluster.checkpoint())[2]);
    await expect(cluster.total('n1')).rejects.toMatchObject({ code: 'OFFLINE' });
    await cluster.sim.runFor(1);
    await cluster.untilServing('n1');
    await cluster.expectHealthy(300);
  });

  it('of both checkpoints keeps a sole voter in quarantine, which names the chunk and the restore command', async () => {
    const { cluster, shared } = await setUp(1);
    cluster.loseChunk('n1', shared);
    await expect(cluster.total('n1')).rejects.toMatchObject({ code: 'OFFLINE' });
    await cluster.sim.runFor(60_000);
    const { group } = cluster.member('n1');
    expect(group.status().trouble).toMatch(new RegExp(`${shared}.*smalti restore`));
    expect(group.checkpoints.list()).toHaveLength(2);
  });
});

describe('paging is refused', () => {
  const start = (options: Options, members: object) =>
    new Cluster(
      1,
      () => options,
      () => Object.assign(counters(), members),
    ).ready();

  it.each<[string, Options, object]>([
    ['needs a state machine with openSnapshot', { paging: {} }, { openSnapshot: undefined }],
    ['openSnapshot of example.com/counters is async', { paging: {} }, { openSnapshot: async () => null }],
    ['set the option paging', {}, { needsPaging: true }],
  ])('with "%s"', async (text, options, members) => {
    await expect(start(options, members)).rejects.toMatchObject({
      code: 'PLUGIN_MISMATCH',
      message: expect.stringContaining(text),
    });
  });
});
