import type { Term } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import type { Effect } from '../../../src/engine/io.ts';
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
import { configuration, key, TIMING } from '../support/members.ts';

/** `x`, index 3, is only on the disks of a and b, and a has acknowledged it to its client. */
function acknowledgedByTwo(): Cluster {
  const cluster = new Cluster();
  cluster.elect('a');
  cluster.run(30);
  cluster.cut('a', 'c');
  cluster.propose('a', 'x');
  cluster.run(10);
  expect(cluster.node('a').engine.commit).toBe(3);
  expect(cluster.node('c').disk.durable).toHaveLength(2);
  cluster.heal();
  return cluster;
}

/** The node's disk loses its last write, and recovery reports the possible loss. */
function loseLastWrite(cluster: Cluster, name: string, entries = 1): void {
  cluster.crash(name);
  cluster.node(name).disk.loseLastWrite(entries);
}

describe('doubt after a damaged tail', () => {
  it('H42: one damaged tail with the other holder down: no node leads without the entry', () => {
    const cluster = acknowledgedByTwo();
    cluster.crash('a');
    loseLastWrite(cluster, 'b');
    cluster.restart('b');
    cluster.run(20 * TIMING.electionMaxMs);
    expect(cluster.leader).toBeUndefined();
    cluster.restart('a');
    cluster.runUntil(() => cluster.leader !== undefined);
    expect(cluster.leader?.name).toBe('a');
    cluster.run(200);
    for (const node of cluster.liveNodes) expect(node.disk.durable.length).toBeGreaterThanOrEqual(4);
    expect(cluster.node('b').engine.view.doubt).toBe(false);
    expect(cluster.node('b').disk.hardState.doubt).toBe(false);
  });

  it('H42: one damaged tail with a lagging third voter: the other holder wins unanimously', () => {
    const cluster = acknowledgedByTwo();
    cluster.crash('a');
    loseLastWrite(cluster, 'b');
    cluster.restart('b');
    cluster.restart('a');
    cluster.campaign('c');
    expect(cluster.node('c').engine.role).not.toBe('leader');
    cluster.runUntil(() => cluster.leader !== undefined);
    expect(cluster.leader?.name).toBe('a');
  });

  for (const size of [1, 3, 5]) {
    it(`H42: all ${size} tails torn at once: there is a leader again`, () => {
      const cluster = new Cluster({ size });
      cluster.runUntil(() => cluster.leader !== undefined);
      cluster.propose(cluster.leader?.name ?? '', 'x');
      cluster.run(100);
      const names = [...cluster.nodes.keys()];
      for (const name of names) loseLastWrite(cluster, name);
      // No rule can save an entry that all nodes have lost, so the checker forgets it too.
      cluster.checker.committed.length = 2;
      for (const name of names) cluster.restart(name);
      cluster.runUntil(() => cluster.leader !== undefined, 10 * TIMING.electionMaxMs);
      cluster.run(200);
      for (const node of cluster.liveNodes) {
        expect(node.engine.view.doubt).toBe(false);
        expect(node.disk.hardState.doubt).toBe(false);
      }
    });

    it(`H42: ${size} in doubt, all but one: none leads while one is missing`, () => {
      if (size === 1) return;
      const cluster = new Cluster({ size });
      for (const name of cluster.nodes.keys()) loseLastWrite(cluster, name, 0);
      for (const name of [...cluster.nodes.keys()].slice(1)) cluster.restart(name);
      cluster.run(10 * TIMING.electionMaxMs);
      expect(cluster.leader).toBeUndefined();
      cluster.restart('a');
      cluster.runUntil(() => cluster.leader !== undefined);
    });
  }

  it('H42: doubt survives a second restart', () => {
    const cluster = acknowledgedByTwo();
    cluster.crash('a');
    loseLastWrite(cluster, 'b');
    for (let i = 0; i < 3; i++) {
      cluster.restart('b');
      cluster.run(3 * TIMING.electionMaxMs);
      expect(cluster.node('b').engine.view.doubt).toBe(true);
      expect(cluster.leader).toBeUndefined();
    }
  });

  it('H42: doubt with the third voter down: the entry is kept, and the group waits for that voter', () => {
    const cluster = acknowledgedByTwo();
    cluster.crash('c');
    loseLastWrite(cluster, 'b');
    cluster.restart('b');
    // The leader continues with the recovering node, which counts towards commits.
    cluster.propose('a', 'y');
    cluster.run(50);
    expect(cluster.node('a').engine.commit).toBe(4);
    expect(cluster.node('b').engine.view.doubt).toBe(false);
  });

  it('H42: doubt with the third voter down and the leader restarted: the election waits for all voters', () => {
    const cluster = acknowledgedByTwo();
    cluster.crash('c');
    cluster.crash('a');
    loseLastWrite(cluster, 'b');
    cluster.restart('b');
    cluster.restart('a');
    cluster.run(10 * TIMING.electionMaxMs);
    expect(cluster.leader).toBeUndefined();
    cluster.restart('c');
    cluster.runUntil(() => cluster.leader !== undefined);
    expect(cluster.leader?.name).toBe('a');
  });

  it('H42: undoubted votes are enough without those in doubt', () => {
    const cluster = new Cluster({ size: 5 });
    for (const name of ['d', 'e']) {
      loseLastWrite(cluster, name, 0);
      cluster.restart(name);
    }
    cluster.crash('e');
    cluster.elect('a');
    // A majority that includes a recovering node is not enough.
    const other = new Cluster({ size: 5 });
    loseLastWrite(other, 'd', 0);
    other.restart('d');
    for (const name of ['b', 'e']) other.crash(name);
    other.run(10 * TIMING.electionMaxMs);
    expect(other.leader).toBeUndefined();
  });

  it('H42: ends only when the leader’s log, as first heard, is committed on this node', () => {
    const harness = new EngineHarness({ doubt: true });
    harness.receive('b', heartbeat(2, 1, 1, 4));
    harness.receive('b', append(2, at(1, 1), [2, 2], 2));
    expect(harness.engine.view).toMatchObject({ commit: 2, doubt: true });
    // The node's log grows meanwhile, but only the log that it had earlier counts.
    harness.receive('b', { ...append(2, at(3, 2), [2], 3), logEnd: 9 as never });
    expect(harness.engine.view).toMatchObject({ commit: 3, doubt: true });
    const ended = harness.receive('b', heartbeat(2, 4, 2, 9), 'slow');
    expect(harness.engine.view.doubt).toBe(false);
    expect(persists(ended)).toMatchObject([{ hardState: { doubt: false } }]);
  });

  it('H42: is not ended by an earlier leader’s log, nor by a commit that no leader announced', () => {
    const harness = new EngineHarness({ log: [1, 1], commit: 3, doubt: true });
    harness.receive('b', heartbeat(2, 1, 1, 3));
    expect(harness.engine.view.doubt).toBe(true);
    harness.receive('c', heartbeat(3, 1, 1, 5));
    harness.receive('c', heartbeat(3, 3, 2, 5));
    expect(harness.engine.view.doubt).toBe(true);
    harness.receive('c', append(3, at(3, 1), [3, 3], 5));
    expect(harness.engine.view.doubt).toBe(false);
  });

  it('H42: marks every vote, the node’s own too', () => {
    const harness = new EngineHarness({ doubt: true });
    const asked = harness.receive('b', { type: 'pre-vote', term: 2 as never, last: at(1, 1) });
    expect(messages(asked)).toMatchObject([{ granted: true, doubtful: true }]);
    const voted = harness.receive('b', { type: 'vote', transfer: false, term: 2 as never, last: at(1, 1) });
    expect(messages(voted)).toMatchObject([{ granted: true, doubtful: true }]);
    harness.tick();
    harness.receive('b', { type: 'pre-vote-reply', term: 3 as never, granted: true, doubtful: false });
    expect(harness.engine.role).toBe('pre-candidate');
    harness.receive('c', { type: 'pre-vote-reply', term: 3 as never, granted: true, doubtful: false });
    expect(harness.engine.role).toBe('candidate');
  });
});

describe('a node whose directory was rolled back', () => {
  const vote = (term: number): Message => ({
    type: 'vote',
    term: term as Term,
    last: at(2, 1),
    transfer: false,
  });
  const sent = (effects: readonly Effect[]): string[] =>
    effects.flatMap((effect) =>
      effect.type === 'send' && 'doubtful' in effect.message
        ? [`${effect.message.type}${effect.message.doubtful ? ', in doubt' : ''}`]
        : [],
    );

  it('sends no more undoubted votes, not even one that is waiting for the disk', () => {
    const harness = new EngineHarness({ log: [1] });
    harness.receive('b', vote(2), 'slow');
    harness.step({ type: 'rolled-back', reporter: key('c'), term: 1 as Term });
    expect(sent(harness.completeAllWrites())).toEqual([]);
    expect(sent(harness.receive('b', vote(2)))).toEqual(['vote-reply, in doubt']);
  });

  it('does not log that it was the leader if it only campaigned', () => {
    const harness = new EngineHarness({ log: [1] });
    harness.receive('b', append(1, at(2, 1), []));
    harness.receive('b', { type: 'timeout-now', term: 1 as Term });
    const effects = harness.step({ type: 'rolled-back', reporter: null, term: 0 as Term });
    expect(effects).toContainEqual({
      type: 'note',
      level: 'warn',
      text: 'not campaigning in term 2: it may have lost entries',
    });
  });

  it('persists its doubt before it sends anything else', () => {
    const harness = new EngineHarness({ log: [1] });
    const effects = harness.step({ type: 'rolled-back', reporter: null, term: 0 as Term });
    expect(persists(effects).map(({ hardState }) => hardState?.doubt)).toEqual([true]);
    expect(messages(harness.receive('b', append(1, at(2, 1), []), 'slow'))).toEqual([]);
    expect(messages(harness.completeAllWrites())).not.toEqual([]);
  });

  it('steps down, and follows no leader of an older term than the peer that reported the rollback', () => {
    const harness = new EngineHarness({ log: [1] });
    harness.winElection();
    harness.step({ type: 'rolled-back', reporter: key('c'), term: 9 as Term });
    harness.completeAllWrites();
    expect(harness.engine.view).toMatchObject({ role: 'follower', leader: null, term: 9, doubt: true });
    harness.receive('b', append(8, at(2, 1), []));
    expect(harness.engine.view.leader).toBeNull();
    harness.step({ type: 'rolled-back', reporter: key('c'), term: Number.MAX_SAFE_INTEGER as Term });
    expect(harness.engine.view.term).toBe(9);
  });

  it('to when it was the only voter does not lead without the peer that reported the rollback', () => {
    const harness = new EngineHarness({ voters: ['a'], log: [1] });
    harness.step({ type: 'rolled-back', reporter: key('b'), term: 1 as Term });
    harness.completeAllWrites();
    expect(messagesTo(harness.tick(), 'b')).toMatchObject([{ type: 'pre-vote' }]);
    expect(harness.engine.role).toBe('pre-candidate');
    const term = 2 as Term;
    harness.receive('b', { type: 'pre-vote-reply', term, granted: true, doubtful: false });
    harness.receive('b', { type: 'vote-reply', term, granted: true, doubtful: false });
    expect(harness.engine.role).toBe('leader');
    expect(harness.engine.view.doubt).toBe(false);
  });

  it('may be undetected, so votes are doubtful after a start until all voters connect', () => {
    const tune = { awaitVotersMs: 500 };
    const harness = new EngineHarness({ log: [1], tune });
    expect(sent(harness.receive('b', vote(2)))).toEqual(['vote-reply']);
    harness.step({ type: 'unbonded', peer: key('c') });
    expect(sent(harness.receive('b', vote(2)))).toEqual(['vote-reply, in doubt']);
    harness.now += 500;
    expect(sent(harness.receive('b', vote(2)))).toEqual(['vote-reply']);
  });
});

describe('a sole voter whose learners have more entries', () => {
  /** `x`, index 3, is on the disk of the learner b. The only voter, a, has lost it, and c never had it. */
  function aheadOfTheVoter(): Cluster {
    const genesis = configuration(['a'], ['b', 'c']);
    const cluster = new Cluster({ genesis });
    cluster.runUntil(() => cluster.node('c').engine.commit === 2);
    cluster.cut('a', 'c');
    cluster.propose('a', 'x');
    cluster.run(10);
    expect(cluster.node('a').engine.commit).toBe(3);
    loseLastWrite(cluster, 'a');
    cluster.heal();
    cluster.restart('a');
    return cluster;
  }

  function leadsAgain(cluster: Cluster): void {
    cluster.runUntil(() => cluster.leader?.name === 'a' && cluster.node('c').engine.commit >= 4);
  }

  it('H42: recovers them from the most complete learner, and leads again', () => {
    const cluster = aheadOfTheVoter();
    leadsAgain(cluster);
    expect(cluster.node('a').engine.view.doubt).toBe(false);
    const { term } = cluster.node('a').engine.view;
    cluster.run(10 * TIMING.electionMaxMs);
    expect(cluster.leader?.engine.view.term).toBe(term);
  });

  it('H42: waits for a learner that is away, which may have still more', () => {
    const cluster = aheadOfTheVoter();
    cluster.crash('c');
    cluster.run(10 * TIMING.electionMaxMs);
    expect(cluster.leader).toBeUndefined();
    expect(cluster.node('a').engine.view.neededInDoubt).toEqual([key('a'), key('b'), key('c')]);
    cluster.restart('c');
    leadsAgain(cluster);
  });

  it('H42: recovers the removal of a learner, and does not wait for it', () => {
    const cluster = new Cluster({ genesis: configuration(['a'], ['b', 'c']) });
    cluster.runUntil(() => cluster.node('b').engine.commit === 2);
    expect(cluster.change('a', [{ type: 'remove', node: 'c' }])).toBe(3);
    cluster.run(10);
    loseLastWrite(cluster, 'a');
    cluster.crash('c');
    cluster.restart('a');
    cluster.runUntil(() => cluster.leader?.name === 'a');
    expect(cluster.node('a').engine.view.configuration).toEqual(configuration(['a'], ['b']));
  });

  it('H42: recovers them from a former voter, if it lost that voter’s demotion', () => {
    const cluster = new Cluster({ genesis: configuration(['a', 'b']), size: 2 });
    cluster.elect('a');
    cluster.run(30);
    cluster.change('a', [{ type: 'demote', node: 'b' }]);
    cluster.runUntil(() => cluster.node('b').engine.commit === 4);
    loseLastWrite(cluster, 'a');
    cluster.restart('a');
    cluster.runUntil(() => cluster.leader?.name === 'a' && !cluster.node('a').engine.view.doubt);
    expect(cluster.node('a').engine.view.configuration).toEqual(configuration(['a'], ['b']));
  });
});
