import type { Term } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import type { Message } from '../../../src/engine/messages.ts';
import { Cluster } from '../support/cluster.ts';
import {
  append,
  at,
  EngineHarness,
  heartbeat,
  messages,
  messagesTo,
  persists,
} from '../support/engine-harness.ts';
import { hardState, key, TIMING } from '../support/members.ts';

const term = (value: number): Term => value as Term;
const vote = (of: number, last = at(1, 1)): Message => ({
  type: 'vote',
  transfer: false,
  term: term(of),
  last,
});
const preVote = (of: number, last = at(1, 1)): Message => ({ type: 'pre-vote', term: term(of), last });
const reply = (of: number, granted = true, doubtful = false): Message => {
  return { type: 'vote-reply', term: term(of), granted, doubtful };
};
const preReply = (of: number, granted = true): Message => {
  return { type: 'pre-vote-reply', term: term(of), granted, doubtful: false };
};

describe('elections (Raft §5.1, §5.2)', () => {
  it('begin as followers, and campaign when no leader is heard for an election timeout', () => {
    const harness = new EngineHarness();
    expect(harness.engine.role).toBe('follower');
    const due = harness.engine.nextDeadline();
    expect(due).toBeGreaterThanOrEqual(TIMING.electionMinMs);
    expect(due).toBeLessThan(TIMING.electionMaxMs);
    harness.tick();
    expect(harness.engine.role).toBe('pre-candidate');
  });

  it('are postponed by a live leader', () => {
    const harness = new EngineHarness();
    for (let i = 0; i < 50; i++) {
      harness.now += TIMING.heartbeatMs;
      harness.receive('b', i % 2 === 0 ? heartbeat(2) : append(2, at(1, 1), []));
      expect(harness.engine.role).toBe('follower');
    }
  });

  it('pick a new random timeout each time', () => {
    const harness = new EngineHarness({ voters: ['a', 'b', 'c'] });
    const waits = new Set<number>();
    for (let i = 0; i < 20; i++) {
      harness.tick();
      waits.add(harness.engine.nextDeadline() - harness.now);
    }
    expect(waits.size).toBe(20);
  });

  it('elect only a candidate with a majority of votes', () => {
    for (const [voters, needed] of [
      [['a', 'b', 'c'], 1],
      [['a', 'b', 'c', 'd'], 2],
      [['a', 'b', 'c', 'd', 'e'], 2],
    ] as const) {
      const harness = new EngineHarness({ voters });
      harness.tick();
      for (const from of voters.slice(1)) harness.receive(from, preReply(2));
      harness.completeAllWrites();
      for (const [i, from] of voters.slice(1).entries()) {
        expect(harness.engine.role).toBe(i >= needed ? 'leader' : 'candidate');
        harness.receive(from, reply(2), 'slow');
        harness.receive(from, reply(2), 'slow');
      }
    }
  });

  it('end on a message from a leader of the term, or with a higher term', () => {
    for (const message of [append(2, at(1, 1), []), heartbeat(2), heartbeat(3), vote(3), reply(9, false)]) {
      const harness = new EngineHarness();
      harness.tick();
      harness.receive('b', preReply(2));
      expect(harness.engine.view).toMatchObject({ role: 'candidate', term: 2 });
      harness.receive('c', message);
      expect(harness.engine.view).toMatchObject({ role: 'follower', term: message.term });
    }
  });

  it('make a leader step down when it sees a higher term', () => {
    const harness = new EngineHarness();
    harness.winElection();
    harness.receive('b', { type: 'append-reply', term: term(5), match: 0, refused: null } as Message);
    expect(harness.engine.view).toMatchObject({ role: 'follower', term: 5, leader: null });
  });

  it('grant one vote per term, first come first served, and repeat that vote', () => {
    const harness = new EngineHarness();
    expect(messages(harness.receive('b', vote(2)))).toContainEqual(reply(2, true));
    expect(messages(harness.receive('c', vote(2)))).toContainEqual(reply(2, false));
    expect(messages(harness.receive('b', vote(2)))).toContainEqual(reply(2, true));
    expect(messages(harness.receive('c', vote(3)))).toContainEqual(reply(3, true));
    expect(messages(harness.receive('b', vote(2)))).toContainEqual(reply(3, false));
  });

  it('refuse candidates whose log is behind (Raft §5.4.1)', () => {
    for (const [last, granted] of [
      [at(3, 3), true],
      [at(4, 3), true],
      [at(2, 4), true],
      [at(2, 3), false],
      [at(9, 2), false],
    ] as const) {
      const harness = new EngineHarness({ log: [2, 3], term: 4 });
      expect(messages(harness.receive('b', vote(5, last)))).toContainEqual(reply(5, granted));
      const asked = new EngineHarness({ log: [2, 3], term: 4 });
      expect(messages(asked.receive('b', preVote(5, last)))[0]).toMatchObject({ granted });
    }
  });

  it('H5: store a vote before it is sent, and a candidate’s own before it is counted', () => {
    const harness = new EngineHarness();
    const received = harness.receive('b', vote(2), 'slow');
    expect(messages(received)).toEqual([]);
    expect(persists(received)[0]?.hardState).toMatchObject({ term: 2, vote: key('b') });
    expect(messages(harness.completeWrite())).toEqual([reply(2)]);

    const single = new EngineHarness({ voters: ['a'] });
    const tick = single.tick();
    expect(persists(tick)[0]?.hardState).toMatchObject({ term: 2, vote: key('a') });
    expect(single.engine.role).toBe('candidate');
    single.completeWrite();
    expect(single.engine.role).toBe('leader');
  });

  it('H5: remember a vote across a restart, and refuse another one in that term', () => {
    const cluster = new Cluster();
    cluster.deliver('c', 'b', vote(2));
    cluster.run(5);
    cluster.restart('c');
    cluster.deliver('c', 'a', vote(2));
    cluster.run(5);
    const reported = cluster.sent.filter(({ message }) => message.type === 'vote-reply');
    expect(
      reported.map(({ to: target, message }) => [target, message.type === 'vote-reply' && message.granted]),
    ).toEqual([
      ['b', true],
      ['a', false],
    ]);
  });

  it('H5: forget a vote that a crash lost, since it was never sent', () => {
    const cluster = new Cluster();
    cluster.node('c').disk.held = true;
    cluster.deliver('c', 'b', vote(2));
    cluster.run(5);
    cluster.restart('c');
    cluster.release('c');
    cluster.deliver('c', 'a', vote(2));
    cluster.run(5);
    expect(cluster.sent.filter(({ message }) => message.type === 'vote-reply')).toMatchObject([{ to: 'a' }]);
  });

  it('H5: count no vote of a node that came back under its old id without its disk', () => {
    const harness = new EngineHarness();
    harness.tick();
    harness.step({ type: 'message', from: key('b', 1), message: preReply(2) });
    expect(harness.engine.role).toBe('pre-candidate');
    harness.receive('c', preReply(2));
    harness.step({ type: 'message', from: key('b', 1), message: reply(2) });
    expect(harness.engine.role).toBe('candidate');
  });

  it('H2: succeed only on the side of a partition that has a majority of the configuration', () => {
    const cluster = new Cluster({ size: 5 });
    cluster.elect('a');
    cluster.partition(['a', 'b'], ['c', 'd', 'e']);
    cluster.run(10 * TIMING.electionMaxMs);
    expect(
      cluster.liveNodes.filter(({ engine }) => engine.role === 'leader').map(({ name }) => name),
    ).toHaveLength(1);
    expect(['c', 'd', 'e']).toContain(cluster.leader?.name);
    cluster.propose('a', 'lost');
    cluster.run(50);
    expect(cluster.node('a').engine.role).not.toBe('leader');
  });

  it('H3: keep one leader when one link is cut, and the third node votes for an up-to-date candidate', () => {
    const cluster = new Cluster();
    cluster.elect('a');
    cluster.cut('a', 'b');
    cluster.cut('b', 'a');
    cluster.run(20 * TIMING.electionMaxMs);
    expect(cluster.liveNodes.filter(({ engine }) => engine.role === 'leader')).toHaveLength(1);
    cluster.propose('a', 'x');
    cluster.run(50);
    expect(cluster.node('c').engine.commit).toBe(cluster.node('a').engine.commit);
    // Node b now lags, but that does not prevent it from voting.
    cluster.crash('a');
    cluster.heal();
    cluster.runUntil(() => cluster.leader?.name === 'c');
  });

  it('H21: do not depose a healthy leader when a node comes back from a partition (Thesis §4.2.3, §9.6)', () => {
    const cluster = new Cluster();
    cluster.elect('a');
    cluster.isolate('c');
    cluster.run(20 * TIMING.electionMaxMs);
    expect(cluster.node('c').engine.view.term).toBe(2);
    cluster.heal();
    cluster.run(5 * TIMING.electionMaxMs);
    expect(cluster.leader?.name).toBe('a');
    for (const node of cluster.liveNodes) expect(node.engine.view.term).toBe(2);
  });

  it('H21: ignore a candidate while a leader is active', () => {
    const harness = new EngineHarness();
    harness.receive('b', heartbeat(2));
    expect(harness.receive('c', vote(3, at(9, 2)))).toEqual([]);
    expect(messages(harness.receive('c', preVote(3, at(9, 2))))[0]).toMatchObject({ granted: false });
    harness.now += TIMING.electionMinMs;
    expect(messages(harness.receive('c', preVote(3, at(9, 2))))[0]).toMatchObject({ granted: true });
    expect(harness.engine.view.term).toBe(2);
  });

  it('H21: refuse absurd terms in every message, and accept those that an outage can explain', () => {
    for (const absurd of [2 ** 32 + 2, Number.MAX_SAFE_INTEGER, 2 ** 64 - 1, Number.NaN, 1.5]) {
      for (const make of [vote, preVote, heartbeat, reply, (of: number) => reply(of, false)]) {
        const harness = new EngineHarness();
        const effects = harness.receive('b', make(absurd));
        expect(messages(effects)).toEqual([]);
        expect(harness.engine.view.term).toBe(1);
      }
    }
    const harness = new EngineHarness();
    harness.receive('b', heartbeat(2 ** 32 + 1));
    expect(harness.engine.view.term).toBe(2 ** 32 + 1);
  });

  it('do not raise the term during pre-vote, however long no node answers (Thesis §9.6)', () => {
    const harness = new EngineHarness();
    for (let i = 0; i < 100; i++) expect(persists(harness.tick())).toEqual([]);
    expect(harness.engine.view.term).toBe(1);
  });

  it('converge when a node has a higher term than the leader', () => {
    const cluster = new Cluster();
    cluster.crash('c');
    cluster.node('c').disk.hardState = hardState(9, key('c'), 1);
    cluster.elect('a');
    cluster.propose('a', 'x');
    cluster.run(50);
    cluster.restart('c');
    cluster.runUntil(() =>
      cluster.liveNodes.every(({ engine }) => engine.view.term >= 9 && engine.commit >= 3),
    );
    expect(cluster.leader).toBeDefined();
  });

  it('succeed when the leader cannot send, or cannot receive (Thesis §6.2)', () => {
    for (const deaf of [true, false]) {
      const cluster = new Cluster({ seed: 3 });
      cluster.elect('a');
      for (const other of ['b', 'c']) {
        if (deaf) cluster.cut(other, 'a');
        else cluster.cut('a', other);
      }
      cluster.runUntil(() => cluster.leader !== undefined && cluster.leader.name !== 'a');
      expect(cluster.node('a').engine.role).not.toBe('leader');
    }
  });

  it('are won by the node with the whole log, whichever times out first', () => {
    const cluster = new Cluster({ logs: { a: [2], b: [2, 2, 3], c: [2, 2] } });
    cluster.campaign('a');
    expect(cluster.node('a').engine.role).not.toBe('leader');
    cluster.runUntil(() => cluster.leader !== undefined);
    expect(cluster.leader?.name).not.toBe('a');
    cluster.run(100);
    expect(cluster.node('a').engine.commit).toBe(cluster.leader?.engine.commit);
  });

  it('leave out learners, removed nodes, and a leader that steps down', () => {
    const learner = new EngineHarness({ voters: ['b', 'c'], learners: ['a'] });
    for (let i = 0; i < 5; i++) expect(messages(learner.tick())).toEqual([]);
    expect(learner.engine.role).toBe('follower');

    const cluster = new Cluster();
    cluster.elect('a');
    cluster.input(cluster.node('a'), { type: 'step-down', reason: 'its machine failed', lasting: true });
    cluster.runUntil(() => cluster.leader !== undefined);
    expect(cluster.leader?.name).not.toBe('a');
  });

  it('use the normal timeout again once a node has recovered from a lasting step-down', () => {
    const harness = new EngineHarness();
    const waits = (): number => {
      harness.receive('b', heartbeat(2));
      return harness.engine.nextDeadline() - harness.now;
    };
    harness.step({ type: 'step-down', reason: 'its state is odd', lasting: true });
    expect(waits()).toBeGreaterThan(TIMING.electionMaxMs);
    harness.step({ type: 'recovered' });
    expect(waits()).toBeLessThanOrEqual(TIMING.electionMaxMs);
  });

  it('are not started on request by a node that has not recovered from a lasting step-down', () => {
    const harness = new EngineHarness();
    const asked = () => messages(harness.receive('b', { type: 'timeout-now', term: term(2) }));
    harness.receive('b', heartbeat(2));
    harness.step({ type: 'step-down', reason: 'its state is odd', lasting: true });
    expect(asked()).toEqual([]);
    harness.step({ type: 'recovered' });
    expect(asked()).not.toEqual([]);
  });

  it('send no message of a term before term and vote are on disk, and keep the order', () => {
    const harness = new EngineHarness();
    expect(messages(harness.receive('b', heartbeat(4), 'slow'))).toEqual([]);
    expect(messages(harness.receive('b', heartbeat(4, 0, 1), 'slow'))).toEqual([]);
    expect(messages(harness.receive('c', vote(3), 'slow'))).toEqual([]);
    expect(messagesTo(harness.completeWrite(), 'b')).toMatchObject([{ round: 0 }, { round: 1 }]);
  });

  it('write nothing for a message that is ignored', () => {
    const harness = new EngineHarness();
    expect(persists(harness.receive('b', preVote(2)))).toEqual([]);
    expect(persists(harness.receive('a', heartbeat(2)))).toEqual([]);
    expect(persists(harness.receive('b', heartbeat(0)))).toEqual([]);
  });
});
