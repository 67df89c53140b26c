import { describe, expect, it } from 'vitest';
import type { Effect } from '../../../src/engine/io.ts';
import { ack, EngineHarness, heartbeatReply, messagesTo } from '../support/engine-harness.ts';
import { command, key } from '../support/members.ts';

const DELAY_MS = 3;

/**
 * Node a leads b and c, which know the commit index. The leader is allowed to delay sending a new commit
 * index.
 */
function createLeader(): EngineHarness {
  const harness = new EngineHarness({ tune: { commitDelayMs: DELAY_MS } });
  harness.winElection();
  harness.completeAllWrites();
  for (const peer of ['b', 'c']) harness.receive(peer, ack(2, 2));
  harness.step({ type: 'turn-end' });
  harness.advanceBy(DELAY_MS);
  return harness;
}

/**
 * Commits a command.
 * @returns the messages that the leader sends at the end of that event loop turn.
 */
function commit(harness: EngineHarness, index: number, writers: readonly string[] = []): readonly Effect[] {
  harness.step({ type: 'propose', drafts: [command(`${index}`)], writers: writers.map((name) => key(name)) });
  harness.completeAllWrites();
  for (const peer of ['b', 'c']) harness.receive(peer, ack(2, index));
  expect(harness.engine.commit).toBe(index);
  return harness.step({ type: 'turn-end' });
}

describe('a new commit index', () => {
  it('travels with the next entries', () => {
    const harness = createLeader();
    expect(messagesTo(commit(harness, 3), 'b')).toEqual([]);
    const next = harness.step({ type: 'propose', drafts: [command('next')] });
    expect(messagesTo(next, 'b')).toMatchObject([{ type: 'append', commit: 3 }]);
    harness.step({ type: 'turn-end' });
    expect(harness.engine.nextDeadline()).toBeGreaterThan(harness.now + DELAY_MS);
  });

  it('is sent on its own if no entries follow', () => {
    const harness = createLeader();
    commit(harness, 3);
    expect(harness.engine.nextDeadline()).toBe(harness.now + DELAY_MS);
    const reported = harness.tick();
    for (const peer of ['b', 'c'])
      expect(messagesTo(reported, peer)).toMatchObject([{ type: 'heartbeat', commit: 3 }]);
    expect(messagesTo(harness.advanceBy(DELAY_MS), 'b')).toEqual([]);
  });

  it('is sent immediately to a follower with a waiting caller', () => {
    const harness = createLeader();
    const reported = commit(harness, 3, ['b']);
    expect(messagesTo(reported, 'b')).toMatchObject([{ type: 'heartbeat', commit: 3 }]);
    expect(messagesTo(reported, 'c')).toEqual([]);
  });

  it('is sent immediately to a reading follower, even if its entries arrive late', () => {
    const harness = createLeader();
    harness.step({ type: 'propose', drafts: [command('x')] });
    harness.completeAllWrites();
    harness.receive('b', ack(2, 3));
    harness.receive('c', { type: 'read-index', term: harness.engine.view.term, id: 1 });
    const [asked] = messagesTo(harness.step({ type: 'turn-end' }), 'c');
    expect(asked).toMatchObject({ type: 'heartbeat', commit: 2, leaderCommit: 3 });
    const round = asked?.type === 'heartbeat' ? asked.round : 0;
    expect(messagesTo(harness.receive('c', heartbeatReply(2, round, 2, 3)), 'c')).toMatchObject([
      { type: 'read-index-reply', index: 3 },
    ]);
    harness.receive('c', ack(2, 3));
    expect(messagesTo(harness.step({ type: 'turn-end' }), 'c')).toMatchObject([
      { type: 'heartbeat', commit: 3 },
    ]);
  });

  it('is sent immediately by a leader that no longer votes, since it sends no further entries', () => {
    const harness = new EngineHarness({
      voters: ['b', 'c'],
      outgoing: ['a', 'b', 'c'],
      tune: { commitDelayMs: DELAY_MS },
    });
    harness.winElection('b', 'c');
    harness.completeAllWrites();
    for (const peer of ['b', 'c']) harness.receive(peer, ack(2, 2));
    expect(harness.engine.last).toMatchObject({ index: 3 });
    harness.completeAllWrites();
    harness.receive('b', ack(2, 3));
    const reported = harness.receive('c', ack(2, 3));
    expect(messagesTo(reported, 'b')).toContainEqual(
      expect.objectContaining({ type: 'heartbeat', commit: 3 }),
    );
  });
});
