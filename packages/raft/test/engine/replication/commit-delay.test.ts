import { describe, expect, it } from 'vitest';
import type { Effect } from '../../../src/engine/io.ts';
import { ack, Bench, beat, to } from '../support/engine-harness.ts';
import { command, key } from '../support/members.ts';

const DELAY_MS = 3;

/** Node a leads b and c, which know the commit index. The leader is allowed to delay sending a new commit index. */
function led(): Bench {
  const bench = new Bench({ tune: { commitDelayMs: DELAY_MS } });
  bench.lead();
  bench.sync();
  for (const peer of ['b', 'c']) bench.hear(peer, ack(2, 2));
  bench.step({ type: 'turn-end' });
  bench.after(DELAY_MS);
  return bench;
}

/** Commits a command. @returns the messages that the leader sends at the end of that event loop turn. */
function commit(bench: Bench, index: number, writers: readonly string[] = []): readonly Effect[] {
  bench.step({ type: 'propose', drafts: [command(`${index}`)], writers: writers.map((name) => key(name)) });
  bench.sync();
  for (const peer of ['b', 'c']) bench.hear(peer, ack(2, index));
  expect(bench.engine.commit).toBe(index);
  return bench.step({ type: 'turn-end' });
}

describe('a new commit index', () => {
  it('travels with the next entries', () => {
    const bench = led();
    expect(to(commit(bench, 3), 'b')).toEqual([]);
    const next = bench.step({ type: 'propose', drafts: [command('next')] });
    expect(to(next, 'b')).toMatchObject([{ type: 'append', commit: 3 }]);
    bench.step({ type: 'turn-end' });
    expect(bench.engine.nextDeadline()).toBeGreaterThan(bench.now + DELAY_MS);
  });

  it('is sent on its own if no entries follow', () => {
    const bench = led();
    commit(bench, 3);
    expect(bench.engine.nextDeadline()).toBe(bench.now + DELAY_MS);
    const reported = bench.tick();
    for (const peer of ['b', 'c'])
      expect(to(reported, peer)).toMatchObject([{ type: 'heartbeat', commit: 3 }]);
    expect(to(bench.after(DELAY_MS), 'b')).toEqual([]);
  });

  it('is sent immediately to a follower with a waiting caller', () => {
    const bench = led();
    const reported = commit(bench, 3, ['b']);
    expect(to(reported, 'b')).toMatchObject([{ type: 'heartbeat', commit: 3 }]);
    expect(to(reported, 'c')).toEqual([]);
  });

  it('is sent immediately to a reading follower, even if its entries arrive late', () => {
    const bench = led();
    bench.step({ type: 'propose', drafts: [command('x')] });
    bench.sync();
    bench.hear('b', ack(2, 3));
    bench.hear('c', { type: 'read-index', term: bench.engine.view.term, id: 1 });
    const [asked] = to(bench.step({ type: 'turn-end' }), 'c');
    expect(asked).toMatchObject({ type: 'heartbeat', commit: 2, leaderCommit: 3 });
    const round = asked?.type === 'heartbeat' ? asked.round : 0;
    expect(to(bench.hear('c', beat(2, round, 2, 3)), 'c')).toMatchObject([
      { type: 'read-index-reply', index: 3 },
    ]);
    bench.hear('c', ack(2, 3));
    expect(to(bench.step({ type: 'turn-end' }), 'c')).toMatchObject([{ type: 'heartbeat', commit: 3 }]);
  });

  it('is sent immediately by a leader that no longer votes, since it sends no further entries', () => {
    const bench = new Bench({
      voters: ['b', 'c'],
      outgoing: ['a', 'b', 'c'],
      tune: { commitDelayMs: DELAY_MS },
    });
    bench.lead('b', 'c');
    bench.sync();
    for (const peer of ['b', 'c']) bench.hear(peer, ack(2, 2));
    expect(bench.engine.last).toMatchObject({ index: 3 });
    bench.sync();
    bench.hear('b', ack(2, 3));
    const reported = bench.hear('c', ack(2, 3));
    expect(to(reported, 'b')).toContainEqual(expect.objectContaining({ type: 'heartbeat', commit: 3 }));
  });
});
