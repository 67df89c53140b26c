import { often } from '@smalti/config/thorough';
import type { Term } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import type { Effect } from '../../../src/engine/io.ts';
import { Chaos } from '../support/chaos.ts';
import { Cluster } from '../support/cluster.ts';
import {
  ack,
  at,
  EngineHarness,
  type EngineHarnessOptions,
  heartbeat,
  heartbeatReply,
  messages,
  messagesTo,
} from '../support/engine-harness.ts';
import { runPausedLeader, runRestartedVoter, runSlowAnswers } from '../support/lease-scenarios.ts';
import { TIMING } from '../support/members.ts';

const LEASE = { tune: { leaseMs: 90 } } as const;

function ready(effects: readonly Effect[]): number[] {
  return effects.flatMap((effect) => (effect.type === 'read-ready' ? [effect.id] : []));
}

/**
 * Returns a leader that has made its first commit. Node b has just answered the first heartbeat round after
 * that commit.
 */
function leading(options: EngineHarnessOptions = LEASE): { harness: EngineHarness; begun: number } {
  const harness = new EngineHarness(options);
  harness.winElection();
  harness.completeAllWrites();
  harness.receive('b', ack(2, 2));
  const [sent] = messagesTo(harness.tick(), 'b');
  const begun = harness.now;
  harness.receive('b', heartbeatReply(2, sent?.type === 'heartbeat' ? sent.round : -1, 2));
  return { harness, begun };
}

describe('leases (Thesis §6.4.1)', () => {
  it('let a leader answer reads locally until they expire', () => {
    const { harness, begun } = leading();
    for (const [id, late] of [
      [1, 0],
      [2, 89],
    ] as const) {
      harness.now = begun + late;
      harness.step({ type: 'read', id });
      expect(ready(harness.step({ type: 'turn-end' }))).toEqual([id]);
    }
    harness.now = begun + 90;
    harness.step({ type: 'read', id: 3 });
    const asked = harness.step({ type: 'turn-end' });
    expect(ready(asked)).toEqual([]);
    expect(messages(asked).map(({ type }) => type)).toContain('heartbeat');
  });

  it('are off by default', () => {
    const { harness } = leading({});
    harness.step({ type: 'read', id: 1 });
    expect(ready(harness.step({ type: 'turn-end' }))).toEqual([]);
  });

  it('answer a follower’s read without a round', () => {
    const { harness } = leading();
    harness.receive('b', { type: 'read-index', term: 2 as Term, id: 7 });
    const sent = messages(harness.step({ type: 'turn-end' }));
    expect(sent).toEqual([expect.objectContaining({ type: 'read-index-reply', id: 7, index: 2 })]);
  });

  it('do not begin with a round that no quorum has answered', () => {
    const harness = new EngineHarness({ ...LEASE, voters: ['a', 'b', 'c', 'd', 'e'] });
    harness.winElection('b', 'c');
    harness.completeAllWrites();
    for (const peer of ['b', 'c']) harness.receive(peer, ack(2, 2));
    const [sent] = messagesTo(harness.tick(), 'b');
    const round = sent?.type === 'heartbeat' ? sent.round : -1;
    harness.receive('b', heartbeatReply(2, round, 2));
    harness.step({ type: 'read', id: 1 });
    expect(ready(harness.step({ type: 'turn-end' }))).toEqual([]);
  });

  it.each(['vote', 'pre-vote'] as const)('keep a voter that restarted from giving a %s', (type) => {
    for (const [tune, granted] of [
      [{ leaseMs: 90 }, false],
      // The node's own lease would be short, but the leader's may be longer.
      [{ leaseMs: 1 }, false],
      [{ leaseMs: 0 }, true],
    ] as const) {
      const harness = new EngineHarness({ tune });
      harness.now = TIMING.electionMinMs - 1;
      const effects = harness.receive('b', { type, term: 2 as Term, last: at(5, 1), transfer: false });
      const given = messages(effects).some((message) => 'granted' in message && message.granted);
      expect(given).toBe(granted);
    }
    const harness = new EngineHarness(LEASE);
    harness.now = TIMING.electionMinMs;
    const effects = harness.receive('b', { type, term: 2 as Term, last: at(5, 1), transfer: false });
    expect(messages(effects)).toContainEqual(expect.objectContaining({ granted: true }));
  });

  it('keep a voter from voting even after it has learned a higher term from another node', () => {
    const harness = new EngineHarness(LEASE);
    harness.receive('b', heartbeat(2));
    harness.now += 10;
    harness.receive('c', { type: 'vote-reply', term: 7 as Term, granted: false, doubtful: false });
    expect(harness.engine.view.leader).toBeNull();
    const effects = harness.receive('c', { type: 'vote', term: 7 as Term, last: at(5, 2), transfer: false });
    expect(messages(effects)).toContainEqual(expect.objectContaining({ type: 'vote-reply', granted: false }));
    harness.now += TIMING.electionMinMs;
    const later = harness.receive('c', { type: 'vote', term: 7 as Term, last: at(5, 2), transfer: false });
    expect(messages(later)).toContainEqual(expect.objectContaining({ type: 'vote-reply', granted: true }));
  });

  it('H9, H34: end on a leader that was stopped, before another can have been elected', () => {
    const cluster = new Cluster(LEASE);
    cluster.elect('a');
    cluster.propose('a', 'x');
    cluster.run(100);
    cluster.pause('a');
    cluster.run(60_000);
    cluster.propose(cluster.leader?.name ?? '', 'y');
    cluster.run(20);
    let read = 0;
    cluster.resume('a', () => {
      read = cluster.read('a');
    });
    expect(cluster.node('a').ready.has(read)).toBe(false);
  });

  it.each([runPausedLeader, runRestartedVoter, runSlowAnswers])(
    'H9: are not trusted for too long: $name',
    (story) => {
      for (let seed = 1; seed <= often(15, 50); seed++) story(seed);
    },
  );

  it('never allow a stale read while the clocks run at the same rate', () => {
    const end = 2000 + often(10, 40);
    for (let seed = 2000; seed < end; seed++) new Chaos({ size: seed % 2 === 0 ? 3 : 5, seed, leaseMs: 90 });
  });
});
