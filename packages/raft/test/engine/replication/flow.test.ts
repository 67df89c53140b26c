import type { Entry, Index } from '@smalti/core';
import { toChunkName } from '@smalti/core/checkpoint';
import { SimRandom } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import type { Append } from '../../../src/engine/messages.ts';
import { refusal } from '../support/catch-up.ts';
import { Cluster } from '../support/cluster.ts';
import {
  ack,
  append,
  at,
  EngineHarness,
  heartbeat,
  heartbeatReply,
  messages,
  messagesTo,
} from '../support/engine-harness.ts';
import { command, TIMING } from '../support/members.ts';

const appendsTo = (cluster: Cluster, name: string, since = 0): Append[] =>
  cluster.sent.flatMap(({ at: when, to: target, message }) =>
    target === name && message.type === 'append' && when >= since ? [message] : [],
  );

const entriesIn = (appends: readonly Append[]): number =>
  appends.reduce((sum, { entries }) => sum + entries.length, 0);

describe('the replication stream to followers', () => {
  it('is not sent twice on a link whose round trip is longer than a heartbeat', () => {
    const cluster = new Cluster({ tune: { electionMinMs: 400, electionMaxMs: 800, diskStallMs: 2000 } });
    cluster.elect('a');
    cluster.run(100);
    cluster.deliveryDelays = () => [3 * TIMING.heartbeatMs];
    cluster.run(1000);
    const since = cluster.now;
    for (let i = 0; i < 200; i++) {
      cluster.propose('a', `${i}`);
      cluster.run(5);
    }
    cluster.run(500);
    expect(cluster.node('b').engine.commit).toBe(202);
    expect(entriesIn(appendsTo(cluster, 'b', since))).toBe(200);
  });

  it('continues after the last append, or a series of appends, was lost', () => {
    const cluster = new Cluster();
    cluster.elect('a');
    cluster.run(50);
    let lost = 0;
    cluster.deliveryDelays = (_from, target, { type }) => {
      if (target !== 'b' || type !== 'append' || lost >= 3) return [1];
      lost += 1;
      return [];
    };
    for (const text of ['x', 'y', 'z']) cluster.propose('a', text);
    cluster.run(3 * TIMING.heartbeatMs);
    expect(lost).toBe(3);
    expect(cluster.node('b').engine.commit).toBe(5);
  });

  it('continues after a probe or its reply was lost repeatedly', () => {
    for (const lossy of ['append', 'append-reply']) {
      const cluster = new Cluster();
      let lost = 0;
      cluster.deliveryDelays = (from, target, { type }) => {
        if ((from !== 'b' && target !== 'b') || type !== lossy || lost >= 4) return [1];
        lost += 1;
        return [];
      };
      cluster.elect('a');
      for (let i = 0; i < 10; i++) cluster.propose('a', `${i}`);
      cluster.run(10 * TIMING.heartbeatMs);
      expect(cluster.node('b').engine.commit).toBe(12);
    }
  });

  it('continues when a third of all messages is lost', () => {
    const cluster = new Cluster();
    cluster.elect('a');
    const random = new SimRandom(1);
    cluster.deliveryDelays = () => (random.chance(1 / 3) ? [] : [1]);
    for (let i = 0; i < 30; i++) {
      cluster.propose('a', `${i}`);
      cluster.run(7);
    }
    cluster.run(20 * TIMING.heartbeatMs);
    for (const name of ['b', 'c']) expect(cluster.node(name).engine.commit).toBe(32);
  });

  it('does not resend entries that a follower with a slow disk has received', () => {
    const cluster = new Cluster({ tune: { electionMinMs: 800, electionMaxMs: 900 } });
    cluster.elect('a');
    cluster.run(100);
    cluster.crash('b');
    for (let i = 0; i < 20; i++) cluster.propose('a', `${i}`);
    cluster.run(100);
    cluster.node('b').disk.delayMs = 10 * TIMING.heartbeatMs;
    cluster.restart('b');
    const since = cluster.now;
    cluster.run(40 * TIMING.heartbeatMs);
    expect(cluster.node('b').engine.commit).toBe(22);
    expect(entriesIn(appendsTo(cluster, 'b', since))).toBe(20);
  });

  it('resumes exactly at the hint of a refusal', () => {
    const harness = new EngineHarness({ log: Array.from({ length: 50 }, () => 1), commit: 5 });
    // A follower that has 40 entries, 5 of which it knows to be committed.
    const refusals = harness.receive('b', append(2, at(60, 1), [2]));
    expect(messages(refusals).filter(({ type }) => type === 'append-reply')).toEqual([
      expect.objectContaining({ refused: { prev: 60, hint: { index: 51, term: 1 } } }),
    ]);
  });

  it('stays within its in-flight limit, and continues as entries are acknowledged', () => {
    const harness = new EngineHarness({ tune: { maxAppendBytes: 100, maxInflightBytes: 1500 } });
    harness.winElection();
    harness.completeAllWrites();
    harness.receive('b', ack(2, 2));
    const drafts = Array.from({ length: 20 }, (_, i) => command(`command ${i}`));
    const first = messagesTo(harness.step({ type: 'propose', drafts }), 'b');
    expect(first.length).toBeLessThan(8);
    const last =
      first.flatMap((message) => (message.type === 'append' ? message.entries : [])).at(-1)?.index ?? 0;
    expect(messagesTo(harness.receive('b', ack(2, last - 1)), 'b').length).toBeGreaterThan(0);
  });

  it('reads evicted entries from the log, despite concurrent changes', () => {
    const cluster = new Cluster({ tune: { windowBytes: 400, maxAppendBytes: 300 } });
    cluster.elect('a');
    cluster.run(20);
    for (const other of ['b', 'c']) cluster.cut('a', other);
    for (let i = 0; i < 60; i++) cluster.propose('a', `${i}`);
    cluster.run(30);
    cluster.heal();
    for (const other of ['b', 'c']) cluster.bond('a', other);
    const since = cluster.now;
    cluster.run(60);
    // None of these entries was committed, so they cannot be fetched from another node.
    expect(cluster.sent.some(({ message }) => message.type === 'catch-up')).toBe(false);
    expect(cluster.node('c').engine.commit).toBe(62);
    expect(entriesIn(appendsTo(cluster, 'c', since))).toBeLessThan(75);
  });

  it('accepts a very long batch', () => {
    const harness = new EngineHarness({ voters: ['a'], tune: { windowBytes: 64 * 1024 * 1024 } });
    harness.tick();
    harness.completeAllWrites();
    const draft = command('');
    harness.step({ type: 'propose', drafts: Array.from({ length: 200_000 }, () => draft) });
    harness.completeAllWrites();
    expect(harness.engine.commit).toBe(200_002);
  });

  it('treats one completion as covering all earlier writes', () => {
    const harness = new EngineHarness({ voters: ['a'] });
    harness.tick();
    harness.completeAllWrites();
    for (let i = 0; i < 3; i++) harness.step({ type: 'propose', drafts: [command(`${i}`)] });
    harness.step({ type: 'persisted', seq: harness.writes.at(-1) ?? 0 });
    expect(harness.engine.commit).toBe(5);
    // The last write's completion covered the earlier writes, so completing them has no further effect.
    for (const seq of harness.writes) expect(harness.step({ type: 'persisted', seq })).toEqual([]);
  });

  it('announces a new commit index once, at the end of a turn', () => {
    const harness = new EngineHarness();
    harness.winElection();
    harness.completeAllWrites();
    harness.receive('b', ack(2, 2));
    const reported = messages(harness.step({ type: 'turn-end' }));
    expect(reported).toEqual([expect.objectContaining({ type: 'heartbeat', commit: 2 })]);
    expect(messages(harness.step({ type: 'turn-end' }))).toEqual([]);
  });

  it('never lets a heartbeat commit what has not been verified', () => {
    const harness = new EngineHarness({ log: [1, 1, 1], commit: 1 });
    harness.receive('b', heartbeat(2, 4, 0, 4));
    expect(harness.engine.commit).toBe(1);
    harness.receive('b', append(2, at(2, 1), [], 4));
    expect(harness.engine.commit).toBe(2);
  });
});

describe('a read of the log for a follower', () => {
  /** Returns a leader of term 3 that is reading the uncommitted entries 2 to 4 for b. */
  function startRead() {
    const harness = new EngineHarness({ log: [1, 2, 2] });
    harness.winElection();
    harness.completeAllWrites();
    const read = harness.receive('b', refusal(3, 4, at(1, 1))).find((effect) => effect.type === 'read-log');
    expect(read).toMatchObject({ first: 2, last: 4 });
    const finishRead = (entries: readonly Entry[] | null) =>
      messagesTo(harness.step({ type: 'log-read', ticket: read?.ticket ?? 0, entries }), 'b');
    return { harness, finishRead, entries: harness.entries.slice(1) };
  }

  function answerNextHeartbeat(harness: EngineHarness) {
    const sent = messagesTo(harness.advanceBy(TIMING.heartbeatMs), 'b').find(
      (each) => each.type === 'heartbeat',
    );
    return harness.receive('b', heartbeatReply(3, sent?.round ?? 0, 1));
  }

  it('is sent if the log still has its entries', () => {
    const { finishRead, entries } = startRead();
    expect(finishRead(entries)).toMatchObject([{ type: 'append', prev: at(1, 1), entries }]);
  });

  it.each([
    ['fails', null],
    ['returns no entries', []],
    ['returns an entry whose term differs from the log', append(3, at(1, 1), [1, 1, 2]).entries],
  ])('is dropped and repeated if it %s', (_, entries) => {
    const { harness, finishRead } = startRead();
    expect(finishRead(entries)).toEqual([]);
    expect(answerNextHeartbeat(harness)).toMatchObject([{ type: 'read-log', first: 2 }]);
  });

  it.each([2, 3])('is dropped if the log was compacted through entry %i meanwhile', (through) => {
    const { harness, finishRead, entries } = startRead();
    harness.receive('c', ack(3, 5));
    harness.step({ type: 'anchor', anchor: { at: at(4, 2), root: toChunkName('a'.repeat(64)) } });
    harness.step({ type: 'prune', through: through as Index });
    expect(finishRead(entries)).toEqual([]);
    expect(messagesTo(answerNextHeartbeat(harness), 'b')).toMatchObject([{ type: 'catch-up' }]);
  });
});
