import { type Cursor, toPeerId } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import type { Lie } from '@smalti/simulation/faulty-provider';
import { describe, expect, it } from 'vitest';
import { CallLog } from '../../src/copy-strategy.ts';
import { capture, catchUpCluster, expectEqual, grow } from '../../src/counter-cluster.ts';
import { LedgerCluster } from '../../src/ledger-cluster.ts';

describe('the end of the log', () => {
  it.each(['memory', 'wal'] as const)(
    'H1: a deposed leader keeps none of its unreplicated entries below those it fetches (%s)',
    async (storage) => {
      const cluster = await catchUpCluster({ storage }).ready();
      const { sim } = cluster;
      const old = await cluster.untilLeader();
      cluster.isolate(old.id);
      const lost = [100, 200, 300, 400, 500].map((n) => capture(old.group.execute(n, { timeoutMs: 30_000 })));
      await sim.runUntil(() => cluster.leader !== null && cluster.leader.id !== old.id, 10_000);
      const phantoms = old.group.status().log.last;
      const leader = await cluster.untilLeader();
      await grow(cluster, leader, 3);
      // At first, the new leader's log is no longer than the old leader's log, including that log's
      // uncommitted tail. Later it grows longer.
      expect(leader.group.status().log.last).toBeLessThanOrEqual(phantoms);
      await grow(cluster, leader, 40);
      cluster.heal();
      await cluster.converge();
      expectEqual(cluster);
      // The commands that no other node had are resent, and are applied last.
      expect(old.machine.applied.map(({ command }) => command).slice(-5)).toEqual([100, 200, 300, 400, 500]);
      expect(old.machine.value).toBe(1543);
      expect(cluster.syncStatus(old.id).totals).toMatchObject({ sessions: 1, done: 1, failed: 0 });
      for (const { error } of await sim.complete(Promise.all(lost))) expect(error).toBeNull();
      expect(cluster.tap.violations).toEqual([]);
    },
  );

  it('H10: two followers that were briefly away get uncommitted entries from the leader, one of them in a session', async () => {
    const cluster = await catchUpCluster({
      simulation: { network: { detectionMs: 100 } },
    }).ready();
    const { sim } = cluster;
    const leader = await cluster.untilLeader();
    const { term } = leader.group.status();
    const [one, two] = await cluster.followers();
    cluster.kill(one.id);
    await grow(cluster, leader, 60);
    // Both followers are cut off while the next entries are written, so only the leader has them.
    sim.network.cut(leader.id, two.id);
    await cluster.boot(one.id);
    sim.network.cut(leader.id, one.id);
    const calls = Promise.all([7, 7, 7, 7, 7].map((n) => leader.group.execute(n, { timeoutMs: 20_000 })));
    await sim.runFor(300);
    const { log, committed } = leader.group.status();
    expect(log.last - committed.index).toBe(5);
    for (const id of [one.id, two.id])
      expect(cluster.member(id).group.status().log.last).toBeLessThan(log.last);
    cluster.heal();
    await sim.complete(calls, 10_000);
    await cluster.converge();
    expectEqual(cluster);
    expect(leader.group.status()).toMatchObject({ role: 'leader', term });
    expect(cluster.syncStatus(one.id).totals).toMatchObject({ done: 1, failed: 0 });
    expect(cluster.tap.violations).toEqual([]);
  });
});

describe('elections', () => {
  it('H11: the leader dies while the other two of three catch up: one is elected, and writes continue', async () => {
    const cluster = await new LedgerCluster({ seed: 3 }).ready();
    const { sim } = cluster;
    const leader = await cluster.untilLeader();
    const [late, later, spare, successor] = cluster.others(leader).map(({ id }) => id);
    if (late === undefined || later === undefined || spare === undefined || successor === undefined)
      throw new Error('a cluster of less than five');
    for (const id of [late, later]) cluster.kill(id);
    await cluster.grow(1000);
    for (const id of [late, later]) await cluster.boot(id);
    await sim.runUntil(() => [late, later].every((id) => cluster.syncStatus(id).totals.entries > 50), 10_000);
    for (const id of [leader.id, spare]) cluster.kill(id);
    const elected = await sim.runUntil(
      () =>
        cluster.leader?.id === successor && cluster.leader.group.status().term > leader.group.status().term,
      5000,
    );
    expect(elected, cluster.describe()).toBe(true);
    // Both lagging nodes have voted, and are still catching up.
    for (const id of [late, later])
      expect(cluster.syncStatus(id).totals).toMatchObject({ sessions: 1, done: 0 });
    const done = await sim.complete(
      cluster.member(successor).group.execute(1_000_000, { timeoutMs: 20_000 }),
    );
    expect(done.result).toBe(1001);
    for (const id of [leader.id, spare]) await cluster.boot(id);
    await cluster.converge();
    expect(cluster.problems()).toEqual([]);
    expect(cluster.tap.violations).toEqual([]);
  });

  it('H28: a long transfer on slow links delays no heartbeat, and causes no election', async () => {
    const cluster = await new LedgerCluster({ seed: 4, replay: { batchEntries: 50 } }).ready();
    const { sim } = cluster;
    const leader = await cluster.untilLeader();
    const { term } = leader.group.status();
    const [joiner] = cluster.others(leader);
    if (joiner === undefined) throw new Error('no follower');
    cluster.kill(joiner.id);
    await cluster.grow(2000);
    sim.network.set({ bytesPerMs: 10 });
    const elections = cluster.tap.countOf('pre-vote');
    await cluster.boot(joiner.id);
    const from = sim.now;
    expect(await sim.runUntil(() => cluster.syncStatus(joiner.id).totals.done > 0, 60_000)).toBe(true);
    // The catch-up lasts more than six maximum election timeouts, and a single reply takes longer than one
    // such timeout.
    expect(sim.now - from).toBeGreaterThan(3000);
    await cluster.converge();
    expect(cluster.tap.countOf('pre-vote')).toBe(elections);
    for (const { group } of cluster.running) expect(group.status().term).toBe(term);
    expect(cluster.tap.counts.get('control sync')).toBeUndefined();
    expect([...cluster.tap.counts.keys()].filter((key) => key.startsWith('bulk'))).toEqual(['bulk sync']);
  });
});

describe('requests and responses', () => {
  it('H12: the gap grows during the session, and the new entries are requested too', async () => {
    const cluster = await new LedgerCluster({ seed: 5 }).ready();
    const { sim } = cluster;
    const [joiner] = cluster.others(await cluster.untilLeader());
    if (joiner === undefined) throw new Error('no follower');
    cluster.kill(joiner.id);
    await cluster.grow(300);
    const before = cluster.leader?.group.status().committed.index ?? 0;
    await cluster.boot(joiner.id);
    await sim.runUntil(() => cluster.syncStatus(joiner.id).totals.entries > 20, 10_000);
    const late = cluster.grow(600);
    await late;
    await cluster.converge();
    const totals = cluster.syncStatus(joiner.id).totals;
    expect(totals.failed).toBe(0);
    expect(totals.entries).toBeGreaterThan(before);
    expect(cluster.problems()).toEqual([]);
    expect(cluster.tap.violations).toEqual([]);
  });

  it.each([
    ['H13: an empty response is discarded', 'empty'],
    ['H14: a response that overlaps its neighbour stalls nothing', 'overlapping'],
    ['H17: a response to an older session is ignored', 'old session'],
    ['H44: genuine entries of a deposed leader are refused', 'phantoms'],
  ] as const)('%s, and other peers serve the request', async (_, lie: Lie) => {
    const cluster = await new LedgerCluster({ seed: 6 }).ready();
    const { sim } = cluster;
    const { id: provider } = await cluster.untilLeader();
    const joiner = cluster.others(cluster.member(provider))[0]?.id ?? '';
    cluster.kill(joiner);
    // Depose the node that serves the sync, so that an entry of its old term could plausibly follow the
    // joiner's log.
    cluster.isolate(provider);
    await sim.runUntil(() => cluster.leader !== null && cluster.leader.id !== provider, 10_000);
    cluster.heal();
    const leader = await cluster.untilLeader();
    expect(leader.id).not.toBe(provider);
    await cluster.grow(300);
    const faultyPeer = cluster.faultyPeer(provider);
    if (lie === 'old session') {
      // Start a first sync session and kill it, so that stale replies exist.
      await cluster.boot(joiner);
      await sim.runUntil(() => cluster.syncStatus(joiner).totals.entries > 30, 10_000);
      cluster.kill(joiner);
    }
    faultyPeer.lie = lie;
    await cluster.boot(joiner);
    await cluster.converge();
    expect(faultyPeer.lieCount).toBeGreaterThan(0);
    expect(cluster.problems()).toEqual([]);
    const totals = cluster.syncStatus(joiner).totals;
    expect(totals).toMatchObject({ sessions: 1, done: 1, failed: 0 });
    const { log } = cluster.member(joiner).group.status();
    expect(log.last).toBe(leader.group.status().log.last);
    if (lie === 'empty' || lie === 'phantoms') expect(totals.bySource[toPeerId(provider)] ?? 0).toBe(0);
  });
});

describe('memory', () => {
  it('H20: with a slow follower and heavy writes, queued, buffered and in-flight data is bounded', async () => {
    const limits = { windowBytes: 8000, maxInflightBytes: 20_000, maxAppendBytes: 2000 };
    const bulkQueueBytes = 30_000;
    const cluster = await new LedgerCluster({
      seed: 7,
      size: 3,
      replay: { batchEntries: 100, batchBytes: 4096, windowBytes: 65_536, servedBytes: 65_536 },
      join: { limits, timing: { heartbeatMs: 50, electionMinMs: 1000, electionMaxMs: 2000 } },
      bonds: { bulkQueueBytes },
      simulation: { network: { bytesPerMs: Number.POSITIVE_INFINITY } },
    }).ready();
    const { sim } = cluster;
    const leader = await cluster.untilLeader();
    const [slow, other] = cluster.others(leader);
    if (slow === undefined || other === undefined) throw new Error('no followers');
    for (const from of [leader.id, other.id]) sim.network.setDirection(from, slow.id, { bytesPerMs: 6 });
    await cluster.grow(4000);
    const behind = leader.group.status().log.last - slow.group.status().log.last;
    expect(behind).toBeGreaterThan(500);
    const { peakQueued } = cluster.tap;
    // The bound is the bytes in flight to one follower, one more message, and other consensus traffic.
    expect(peakQueued.control).toBeLessThanOrEqual(limits.maxInflightBytes + limits.maxAppendBytes + 4000);
    expect(peakQueued.bulk).toBeLessThanOrEqual(bulkQueueBytes);
    await cluster.converge(60_000);
    expect(cluster.syncStatus(slow.id).totals.sessions).toBeGreaterThan(0);
    expect(cluster.syncStatus(slow.id).totals.failed).toBe(0);
    expect(cluster.tap.peakQueued.control).toBeLessThanOrEqual(
      limits.maxInflightBytes + limits.maxAppendBytes + 4000,
    );
    expect(cluster.tap.peakQueued.bulk).toBeLessThanOrEqual(bulkQueueBytes);
    expect(cluster.problems()).toEqual([]);
    expect(cluster.tap.violations).toEqual([]);
  });

  it('H20: the leader’s entries during a session are buffered up to a limit, and the rest is resent', async () => {
    const maxInflightBytes = 6000;
    // The per-entry overhead that the limit counts in addition to the entry's bytes.
    const objectBytes = 256;
    const callLog = new CallLog();
    callLog.batchEntries = 1;
    const cluster = await catchUpCluster({
      sync: (id) => [callLog.strategy(id), logReplay()],
      windowBytes: 100_000,
      join: { limits: { maxAppendBytes: 500 } },
    }).ready();
    const { sim } = cluster;
    const [slow] = await cluster.followers();
    cluster.kill(slow.id);
    const leader = await cluster.untilLeader();
    for (let i = 0; i < 3; i++) await grow(cluster, leader, 600);
    // Give this node a smaller buffer than the amount that the leader would send.
    await cluster.boot(slow.id, { limits: { maxInflightBytes } });
    await sim.runUntil(() => cluster.syncStatus(slow.id).session !== null, 5000);
    for (let i = 0; i < 5; i++) await grow(cluster, leader, 30);
    // An append comes with each heartbeat.
    await sim.runFor(500);
    expect(cluster.syncStatus(slow.id).session, 'it goes on').not.toBeNull();
    type Progress = { readonly position: Cursor; readonly count: number; readonly bytes: number };
    let kept = 0;
    let next = 0;
    let peak = 0;
    for (const { details } of callLog.callsOn(slow.id, 'session.buffer')) {
      const { position, count, bytes } = details as Progress;
      // An append that does not continue the previous one makes the node discard its buffered entries and
      // start again.
      kept = (position.index === next ? kept : 0) + bytes + count * objectBytes;
      next = position.index + count;
      peak = Math.max(peak, kept);
    }
    expect(peak).toBeGreaterThan(maxInflightBytes / 2);
    expect(peak).toBeLessThanOrEqual(maxInflightBytes);
    await cluster.converge(60_000);
    expectEqual(cluster);
  });
});
