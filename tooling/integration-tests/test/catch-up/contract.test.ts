import type { Cursor, Entry, Index } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import { describe, expect, it } from 'vitest';
import { CallLog, type CopyMessage } from '../../src/copy-strategy.ts';
import { type CounterCluster, catchUpCluster, expectEqual, grow, write } from '../../src/counter-cluster.ts';

/** Returns a cluster whose nodes have two sync strategies: log replay, and one that records its calls. */
async function recordingCluster(
  callLog = new CallLog(),
  windowBytes?: number,
): Promise<[CounterCluster, CallLog]> {
  const cluster = await catchUpCluster({
    sync: (id) => [callLog.strategy(id), logReplay()],
    ...(windowBytes === undefined ? {} : { windowBytes }),
  }).ready();
  return [cluster, callLog];
}

/** Makes a follower miss `count` entries and come back. */
async function makeFollowerLag(cluster: CounterCluster, count: number): Promise<string> {
  const [victim] = await cluster.followers();
  cluster.kill(victim.id);
  await grow(cluster, await cluster.untilLeader(), count);
  await cluster.boot(victim.id);
  return victim.id;
}

describe('bonds and providers', () => {
  it('SS1: members with other strategies are another group, and never bond', async () => {
    const cluster = catchUpCluster({
      sync: (id) => (id === 'n3' ? [new CallLog().strategy(id), logReplay()] : [logReplay()]),
    });
    await cluster.start();
    await cluster.sim.runFor(10_000);
    expect(cluster.member('n1').group.id).toBe(cluster.member('n2').group.id);
    expect(cluster.member('n3').group.id).not.toBe(cluster.member('n1').group.id);
    const bonds = cluster.running.map(({ group }) => group.status().bonds.map(({ id }) => id));
    expect(bonds).toEqual([['n2'], ['n1'], []]);
    const refusals = cluster
      .member('n3')
      .group.status()
      .refusals.map(({ code }) => code);
    expect(refusals).toContain('UNKNOWN_GROUP');
  });

  it('SS2: each node has one provider for its lifetime, whatever its role', async () => {
    const [cluster, callLog] = await recordingCluster();
    const first = await cluster.untilLeader();
    cluster.isolate(first.id);
    await cluster.sim.runUntil(() => cluster.leader !== null && cluster.leader.id !== first.id, 10_000);
    cluster.heal();
    await cluster.converge();
    for (const { id } of cluster.running) expect(callLog.callsOn(id, 'createProvider'), id).toHaveLength(1);
    const [victim] = await cluster.followers();
    cluster.kill(victim.id);
    cluster.wipe(victim.id);
    await cluster.boot(victim.id);
    await cluster.converge();
    expect(victim.group.status().voter).toBe(true);
    expect(cluster.member(victim.id).group.status().voter).toBe(false);
    expect(callLog.callsOn(victim.id, 'createProvider')).toHaveLength(2);
  });

  it('SS4: a provider that returns again is polled again in the same turn, and otherwise waits', async () => {
    const callLog = new CallLog();
    callLog.repeatPolls = 3;
    const [cluster] = await recordingCluster(callLog);
    for (const { id } of cluster.running) {
      const [first, ...more] = callLog.callsOn(id, 'provider.poll').map(({ at }) => at);
      expect(more.slice(0, 3)).toEqual([first, first, first]);
    }
    const before = callLog.callsOn('n1', 'provider.poll').length;
    await cluster.sim.runFor(5000);
    expect(callLog.callsOn('n1', 'provider.poll')).toHaveLength(before);
  });

  it('SS6: nothing is pruned without a checkpoint, even if a strategy needs no log', async () => {
    const callLog = new CallLog();
    callLog.prunable = (context) => context.committed.index;
    const [cluster] = await recordingCluster(callLog);
    await grow(cluster, await cluster.untilLeader(), 300);
    await cluster.converge();
    for (const { group } of cluster.running) expect(group.status().log.first).toBe(1);
    const id = await makeFollowerLag(cluster, 50);
    await cluster.converge();
    expect(cluster.member(id).group.status().log.first).toBe(1);
  });

  it('SS7: every provider is notified as the commit index advances, up to the newest', async () => {
    const [cluster, callLog] = await recordingCluster();
    const leader = await cluster.untilLeader();
    for (let i = 0; i < 20; i++) {
      await write(cluster, leader, [1]);
      await cluster.converge();
      await cluster.sim.runFor(1);
      for (const { id, group } of cluster.running) {
        expect(callLog.callsOn(id, 'provider.committed').at(-1)?.details, id).toEqual(
          group.status().committed,
        );
      }
    }
    for (const { id } of cluster.running) {
      const reported = callLog
        .callsOn(id, 'provider.committed')
        .map(({ details }) => (details as Cursor).index);
      expect(reported).toEqual([...new Set(reported)].sort((a, b) => a - b));
      expect(reported.length).toBeGreaterThanOrEqual(20);
    }
  });
});

describe('a session', () => {
  it('SS3: begins with a committed position when more is missing than the window holds', async () => {
    const [cluster, callLog] = await recordingCluster(new CallLog(), 4000);
    const near = await makeFollowerLag(cluster, 3);
    await cluster.converge();
    expect(callLog.callsOn(near, 'createSession')).toEqual([]);
    expect(cluster.syncStatus(near).totals.sessions).toBe(0);
    const far = await makeFollowerLag(cluster, 40);
    await cluster.converge();
    expect(callLog.callsOn(far, 'createSession')).toHaveLength(1);
    const { position, leaderCommit, entries } = callLog.last<{
      readonly position: Cursor;
      readonly leaderCommit: Index;
      readonly entries: readonly Entry[];
    }>(far, 'createSession');
    const { committed } = cluster.member(far).group.status();
    expect(position.index).toBeGreaterThan(20);
    expect(position.index).toBeLessThanOrEqual(leaderCommit);
    expect(leaderCommit).toBeLessThanOrEqual(committed.index);
    expect(position.term).toBe(committed.term);
    // The leader immediately sends the entries in its in-memory log window.
    expect(entries.length).toBeGreaterThan(1);
    expect(entries.map(({ index }) => index)).toEqual(entries.map((_, i) => position.index + 1 + i));
    expect(cluster.tap.violations).toEqual([]);
    expectEqual(cluster);
  });

  it('SS5 and SS9: gets what its provider hands back, in order, and nothing else', async () => {
    const [cluster, callLog] = await recordingCluster();
    const id = await makeFollowerLag(cluster, 40);
    await cluster.converge();
    type Received = { readonly message: CopyMessage; readonly sender: string; readonly taken?: boolean };
    const seen = callLog.callsOn(id, 'provider.receive').map(({ details }) => details as Received);
    const handed = seen.filter(({ taken }) => taken === false);
    const got = callLog.callsOn(id, 'session.receive').map(({ details }) => details as Received);
    expect(got.length).toBeGreaterThan(5);
    expect(got.map(({ message }) => message.type)).toEqual(got.map(() => 'give'));
    expect(got).toEqual(handed.map(({ message, sender }) => ({ message, sender })));
    // The other nodes have no sync session, and only acted as sync providers. A short session may end before
    // all are connected.
    for (const other of cluster.ids.filter((other) => other !== id)) {
      expect(callLog.callsOn(other, 'session.receive')).toEqual([]);
      const answers = got.filter(({ sender }) => sender === other);
      expect(callLog.callsOn(other, 'provider.receive')).toHaveLength(answers.length);
    }
  });

  it('SS8: is dropped when it reports the end of the log, and the node is then online', async () => {
    const [cluster, callLog] = await recordingCluster();
    const id = await makeFollowerLag(cluster, 40);
    const member = cluster.member(id);
    await cluster.sim.runUntil(() => cluster.syncStatus(id).session !== null, 5000);
    expect(cluster.syncStatus(id).session?.strategy).toBe('copy');
    await cluster.sim.runUntil(() => cluster.syncStatus(id).totals.done === 1, 20_000);
    const [done] = callLog.callsOn(id, 'session.done');
    expect(done?.details).toMatchObject({ index: expect.any(Number) });
    expect(cluster.syncStatus(id).session).toBeNull();
    await write(cluster, await cluster.untilLeader(), [1]);
    await cluster.sim.complete(member.group.when.online(), 1000);
    const calls = callLog.calls.filter(({ owner }) => owner === done?.owner);
    expect(calls.at(-1)?.what).toBe('session.close');
    expect(calls.filter(({ what }) => what === 'session.close')).toHaveLength(1);
    await cluster.converge();
    expectEqual(cluster);
  });

  it('SS10: is notified in order of the entries that the leader sends meanwhile, and the runtime buffers them', async () => {
    const callLog = new CallLog();
    callLog.batchEntries = 1;
    const [cluster] = await recordingCluster(callLog);
    const id = await makeFollowerLag(cluster, 60);
    await cluster.sim.runUntil(() => cluster.syncStatus(id).session !== null, 5000);
    const leader = await cluster.untilLeader();
    const before = cluster.syncStatus(id).totals.entries;
    for (let i = 0; i < 10; i++) await write(cluster, leader, [1]);
    expect(cluster.syncStatus(id).totals.done).toBe(0);
    expect(cluster.syncStatus(id).totals.entries).toBeGreaterThan(before);
    type Progress = { readonly position: Cursor; readonly count: number; readonly bytes: number };
    await cluster.sim.runFor(0);
    const reported = callLog.callsOn(id, 'session.buffer').map(({ details }) => details as Progress);
    expect(reported.length).toBeGreaterThan(5);
    for (const [i, { position, count, bytes }] of reported.entries()) {
      const next = reported[i + 1]?.position.index ?? position.index + count;
      expect(next).toBe(position.index + count);
      expect(bytes).toBeGreaterThan(count * 36);
    }
    const kept = reported.reduce((total, { count }) => total + count, 0);
    // The entries that came with the request were passed to the new sync session.
    const shown = callLog.last<{ readonly entries: readonly Entry[] }>(id, 'createSession').entries;
    expect(cluster.syncStatus(id).totals.buffered).toBe(kept + shown.length);
    expect(reported[0]?.position.index).toBe(shown.at(-1)?.index);
    await cluster.converge();
    // The buffered entries were not fetched.
    const { totals } = cluster.syncStatus(id);
    const last = cluster.member(id).group.status().log.last;
    expect(totals.entries).toBeLessThanOrEqual(last - kept);
    expectEqual(cluster);
  });
});

describe('a context', () => {
  it('CX1: exposes machine, log, commit index, identity and bonds, and returns the receivers of a broadcast', async () => {
    const [cluster, callLog] = await recordingCluster();
    await write(cluster, await cluster.untilLeader(), [3, 4]);
    await cluster.converge();
    // A peer's wire versions are looked up only when the first message is sent to that peer.
    for (const context of callLog.providers.values()) context.broadcast({ type: 'hello', text: 'is there' });
    await cluster.sim.runFor(10);
    for (const { id, group } of cluster.running) {
      const context = callLog.providers.get(id);
      const { committed, log, bonds } = group.status();
      expect(context).toMatchObject({ localId: id, groupId: group.id, networkId: 'test', committed });
      expect(context?.machine.query(undefined)).toBe(7);
      expect(context?.log.last.index).toBe(log.last);
      const peers = bonds.map((bond) => bond.id).sort();
      expect(context?.bonds.map((bond) => bond.id)).toEqual(peers);
      expect(context?.broadcast({ type: 'hello', text: id })).toEqual(peers);
    }
  });

  it('CX2: of a session knows the leader, and applies the entries that it commits', async () => {
    const [cluster, callLog] = await recordingCluster();
    const id = await makeFollowerLag(cluster, 40);
    const leader = await cluster.untilLeader();
    await cluster.sim.runUntil(() => callLog.callsOn(id, 'session.durable').length > 2, 10_000);
    const [context] = callLog.sessions;
    expect(context?.leader()).toBe(leader.id);
    const { index } = callLog.last<{ readonly index: number }>(id, 'session.durable');
    const { group } = cluster.member(id);
    expect(index).toBeLessThan(leader.group.status().committed.index);
    await cluster.sim.runUntil(() => group.status().applied.index >= index, 100);
    expect(group.status().applied.index).toBeGreaterThanOrEqual(index);
    expect(cluster.syncStatus(id).session).not.toBeNull();
    await cluster.converge();
  });

  it('CX3: of a provider knows the leader, and feeds commands only on the leader', async () => {
    const [cluster, callLog] = await recordingCluster();
    const leader = await cluster.untilLeader();
    expect(callLog.callsOn('n1', 'createProvider')[0]?.details).toEqual({ leader: null });
    for (const { id } of cluster.running) {
      const context = callLog.providers.get(id);
      expect(context?.leader()).toBe(leader.id);
      expect(context?.isLeader()).toBe(id === leader.id);
      expect(context?.feedCommand({ command: 5 })).toBe(id === leader.id);
    }
    await cluster.sim.runFor(500);
    await cluster.converge();
    for (const { machine } of cluster.running) expect(machine.value).toBe(5);
    cluster.isolate(leader.id);
    await cluster.sim.runFor(5000);
    expect(callLog.providers.get(leader.id)?.isLeader()).toBe(false);
    expect(callLog.providers.get(leader.id)?.feedCommand({ command: 7 })).toBe(false);
  });

  it('MSG: carries only the strategy’s messages, to the named peers, over the group’s bonds', async () => {
    const [cluster, callLog] = await recordingCluster();
    expect(callLog.providers.get('n1')?.sendTo('n2' as never, { type: 'hello', text: 'grüezi' })).toBe(true);
    expect(callLog.providers.get('n1')?.sendTo('n9' as never, { type: 'hello', text: 'nobody' })).toBe(false);
    await cluster.sim.runFor(100);
    const [got, ...more] = callLog.callsOn('n2', 'provider.receive');
    expect(got?.details).toEqual({
      message: { type: 'hello', text: 'grüezi' },
      sender: 'n1',
      taken: true,
    });
    expect(more).toEqual([]);
    expect(callLog.callsOn('n3', 'provider.receive')).toEqual([]);
    expect(cluster.tap.counts.get('bulk sync')).toBe(1);
    expect(cluster.tap.counts.get('control sync')).toBeUndefined();
  });
});
