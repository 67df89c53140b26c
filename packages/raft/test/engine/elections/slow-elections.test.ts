import type { Term } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import type { Input } from '../../../src/engine/io.ts';
import type { Message } from '../../../src/engine/messages.ts';
import { Cluster } from '../support/cluster.ts';
import { append, at, EngineHarness, heartbeat, messages } from '../support/engine-harness.ts';
import { createLogMetadata, key, TIMING } from '../support/members.ts';

const { electionMinMs, electionMaxMs } = TIMING;
const FIVE = ['a', 'b', 'c', 'd', 'e'];

const reply =
  (type: 'vote-reply' | 'pre-vote-reply') =>
  (term: number, more = {}): Message => ({
    type,
    term: term as Term,
    granted: true,
    doubtful: false,
    ...more,
  });
const vote = reply('vote-reply');
const preVote = reply('pre-vote-reply');
const voteRequest = (term: number): Message => ({
  type: 'vote',
  term: term as Term,
  last: at(1, 1),
  transfer: false,
});
const preVoteRequest = (term: number, last = at(1, 1)): Message => ({
  type: 'pre-vote',
  term: term as Term,
  last,
});

/** Returns a candidate of term 2 among five voters, whose own vote is not stored yet. */
function candidate() {
  const harness = new EngineHarness({ voters: FIVE });
  harness.tick();
  for (const voter of ['b', 'c']) harness.receive(voter, preVote(2), 'slow');
  return harness;
}

/**
 * Returns a candidate that has got the vote of b, has timed out, and asks for pre-votes. It lacks one vote.
 */
function timedOutCandidate() {
  const harness = candidate();
  harness.completeAllWrites();
  const askedAt = harness.now;
  harness.receive('b', vote(2));
  harness.tick();
  expect(harness.engine.view).toMatchObject({ role: 'pre-candidate', term: 2 });
  return { harness, askedAt };
}

describe('while its vote is not stored', () => {
  it('a candidate does not time out, and then waits a whole timeout', () => {
    const harness = candidate();
    for (let i = 0; i < 5; i++) harness.tick();
    harness.now = harness.engine.nextDeadline() - 1;
    expect(messages(harness.completeAllWrites()).map(({ type }) => type)).toEqual(Array(4).fill('vote'));
    expect(harness.engine.role).toBe('candidate');
    expect(harness.engine.nextDeadline()).toBeGreaterThanOrEqual(harness.now + electionMinMs);
  });

  it('a voter neither campaigns nor supports a campaign, until a timeout after the write', () => {
    const harness = new EngineHarness({ tune: { diskStallMs: 10_000 } });
    harness.receive('b', voteRequest(2), 'slow');
    harness.tick();
    harness.receive('c', preVoteRequest(3), 'slow');
    harness.now = harness.engine.nextDeadline() - 1;
    const refusal = preVote(2, { granted: false });
    expect(messages(harness.completeAllWrites())).toEqual([vote(2), refusal]);
    harness.now += electionMinMs - 1;
    expect(messages(harness.receive('c', preVoteRequest(3)))).toEqual([refusal]);
    harness.now += 2;
    expect(messages(harness.receive('c', preVoteRequest(3)))).toContainEqual(preVote(3));
  });

  it('a pre-candidate that has voted for a rival starts no election', () => {
    const harness = new EngineHarness({ term: 2 });
    harness.tick();
    harness.receive('b', voteRequest(2), 'slow');
    harness.receive('c', preVote(3), 'slow');
    expect(harness.engine.term).toBe(2);
  });
});

it('a voter grants no pre-vote while its disk hangs', () => {
  const harness = new EngineHarness({ term: 2 });
  const ask = () => messages(harness.receive('c', preVoteRequest(3, at(2, 2)), 'slow'));
  harness.receive('b', append(2, at(1, 1), [2]), 'slow');
  harness.advanceBy(TIMING.diskStallMs);
  expect(ask()).toMatchObject([{ granted: false }]);
  harness.completeAllWrites();
  expect(ask()).toMatchObject([{ granted: true }]);
});

it('a voter grants no pre-vote while its disk is full', () => {
  const harness = new EngineHarness({ term: 2 });
  harness.receive('b', append(2, at(1, 1), [2]), 'slow');
  harness.step({ type: 'disk-full', seq: 1, shape: createLogMetadata(harness.entries) });
  harness.advanceBy(electionMinMs);
  expect(messages(harness.receive('c', preVoteRequest(3), 'slow'))).toMatchObject([{ granted: false }]);
});

describe('a candidate that has timed out', () => {
  it('wins its term with a late vote, even after its pre-vote was refused', () => {
    const { harness } = timedOutCandidate();
    harness.tick();
    for (const voter of ['b', 'd', 'e']) harness.receive(voter, preVote(2, { granted: false }));
    harness.receive('c', vote(2));
    expect(harness.engine.view).toMatchObject({ role: 'leader', term: 2 });
    for (const voter of ['c', 'd', 'e']) harness.receive(voter, preVote(3));
    expect(harness.engine.view).toMatchObject({ role: 'leader', term: 2 });
  });

  it.each([
    [preVote(3), vote(2)],
    [vote(2), preVote(3)],
  ])('counts votes and pre-votes apart', (first, second) => {
    const harness = candidate();
    harness.completeAllWrites();
    harness.tick();
    harness.receive('b', first);
    harness.receive('c', second);
    expect(harness.engine.view).toMatchObject({ role: 'pre-candidate', term: 2 });
  });

  it('counts a late doubtful vote only in a unanimous election', () => {
    const { harness } = timedOutCandidate();
    for (const voter of ['c', 'd']) harness.receive(voter, vote(2, { doubtful: true }));
    expect(harness.engine.role).toBe('pre-candidate');
    harness.receive('e', vote(2, { doubtful: true }));
    expect(harness.engine.role).toBe('leader');
  });

  it('carries no vote into its next term', () => {
    const { harness } = timedOutCandidate();
    for (const voter of ['d', 'e']) harness.receive(voter, preVote(3));
    harness.receive('c', vote(2));
    harness.receive('d', vote(3));
    expect(harness.engine.view).toMatchObject({ role: 'candidate', term: 3 });
  });

  it.each<[string, Input]>([
    ['a leader', { type: 'message', from: key('e'), message: heartbeat(2) }],
    ['a step-down', { type: 'step-down', reason: 'a test', lasting: false }],
    ['a rollback', { type: 'rolled-back', reporter: key('e'), term: 2 as Term }],
  ])('drops its ballot for %s', (_, input) => {
    const { harness } = timedOutCandidate();
    harness.step(input);
    harness.receive('c', vote(2));
    expect(harness.engine.role).toBe('follower');
    harness.tick();
    harness.receive('d', vote(2));
    expect(harness.engine.role).toBe('pre-candidate');
  });

  it.each(['paused', 'running'])('lets its ballot expire after a fixed time, when it is %s', (state) => {
    const voteAfter = (ms: number) => {
      const { harness, askedAt } = timedOutCandidate();
      while (state === 'running' && harness.engine.nextDeadline() < askedAt + ms) harness.tick();
      harness.now = askedAt + ms;
      const notes = harness.receive('c', vote(2)).filter(({ type }) => type === 'note');
      return { role: harness.engine.role, notes };
    };
    expect(voteAfter(3 * electionMaxMs - 1)).toEqual({ role: 'leader', notes: [] });
    expect(voteAfter(3 * electionMaxMs)).toMatchObject({
      role: 'pre-candidate',
      notes: [
        { level: 'warn', text: expect.stringMatching(/vote of c took more than 600 ms.*electionMinMs/) },
      ],
    });
  });

  it.each<[string, (harness: EngineHarness) => unknown]>([
    ['has answered', (harness) => harness.receive('d', vote(2, { granted: false }))],
    ['has disconnected', (harness) => harness.step({ type: 'unbonded', peer: key('d') })],
    ['is too late', (harness) => harness.advanceBy(3 * electionMaxMs)],
  ])('refuses pre-votes until each voter that granted its own %s', (_, endWait) => {
    const { harness } = timedOutCandidate();
    const ask = () => messages(harness.receive('b', preVoteRequest(3)));
    expect(ask()).toMatchObject([{ granted: false }]);
    harness.receive('d', preVote(2));
    harness.receive('c', vote(2, { granted: false }));
    expect(ask()).toMatchObject([{ granted: false }]);
    endWait(harness);
    expect(ask()).toMatchObject([{ granted: true }]);
  });
});

describe('when pre-votes cross', () => {
  /**
   * Lets a ask for pre-votes, receive the request of `rival`, and then get a quorum. Returns true if a starts
   * an election.
   */
  function campaignsBeside(harness: EngineHarness, rival: string, last = at(2, 1)) {
    harness.tick();
    harness.receive(rival, preVoteRequest(2, last));
    harness.receive(rival, preVote(2));
    return harness.engine.role === 'candidate';
  }
  const middleVoter = () => new EngineHarness({ voters: ['0', 'a', 'b'], log: [1] });

  it('a node yields to a lower key, once in a term', () => {
    const harness = middleVoter();
    expect([campaignsBeside(harness, '0'), campaignsBeside(harness, '0')]).toEqual([false, true]);
  });

  it('a node yields neither to a higher key, nor to a log that is behind', () => {
    expect(campaignsBeside(middleVoter(), 'b')).toBe(true);
    expect(campaignsBeside(middleVoter(), '0', at(1, 1))).toBe(true);
  });
});

describe('a stalled voter', () => {
  function stalledFollower(...stalled: string[]) {
    const harness = new EngineHarness({ log: [1] });
    for (const name of stalled) harness.step({ type: 'stall', member: key(name), stalled: true });
    harness.receive('b', heartbeat(2));
    return harness;
  }
  const isLate = ({ engine, now }: EngineHarness) => engine.nextDeadline() > now + electionMaxMs;

  it('campaigns late only while a healthy voter could win', () => {
    expect(isLate(stalledFollower('a'))).toBe(true);
    expect(isLate(stalledFollower('a', 'c'))).toBe(false);

    const alone = stalledFollower('a');
    for (const peer of ['b', 'c']) alone.step({ type: 'unbonded', peer: key(peer) });
    alone.tick();
    expect(isLate(alone)).toBe(false);

    const ahead = stalledFollower('a');
    ahead.advanceBy(electionMinMs);
    ahead.receive('c', preVoteRequest(3));
    ahead.tick();
    expect(isLate(ahead)).toBe(false);
  });

  it('campaigns on time once its stall has ended', () => {
    const harness = stalledFollower('a');
    harness.step({ type: 'stall', member: key('a'), stalled: false });
    expect(isLate(harness)).toBe(false);
  });
});

it.each([
  ['all disks are slow', ['c', 'd', 'e']],
  ['one disk is slow', ['e']],
])('a bare majority elects a leader in one term if %s', (_, slow) => {
  for (let seed = 1; seed <= 10; seed++) {
    const cluster = new Cluster({ size: 5, seed });
    cluster.elect('a');
    cluster.run(electionMinMs);
    for (const name of slow) cluster.node(name).disk.delayMs = 2 * electionMaxMs;
    for (const name of ['a', 'b']) cluster.crash(name);
    cluster.run(15 * electionMaxMs);
    expect(cluster.leader?.engine.view, `seed ${seed}`).toMatchObject({ term: 3, commit: 3 });
  }
});

it('three slow voters that are all up elect a leader in one term', () => {
  for (let seed = 1; seed <= 30; seed++) {
    const cluster = new Cluster({ seed });
    for (const { disk } of cluster.liveNodes) disk.delayMs = 1.5 * electionMaxMs;
    cluster.run(15 * electionMaxMs);
    expect(cluster.leader?.engine.term, `seed ${seed}`).toBe(2);
  }
});
