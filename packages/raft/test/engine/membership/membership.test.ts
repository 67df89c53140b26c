import { toPeerId } from '@smalti/core';
import { keyOf } from '@smalti/core/internal';
import { describe, expect, it } from 'vitest';
import { computeTargetConfiguration } from '../../../src/engine/membership/membership.ts';
import { Cluster } from '../support/cluster.ts';
import { ack, EngineHarness, heartbeatReply, messages, messagesTo } from '../support/engine-harness.ts';
import { configuration, key, member, TIMING } from '../support/members.ts';

function keysOf(target: ReturnType<typeof computeTargetConfiguration>): {
  voters: string[];
  learners: string[];
} {
  if ('reason' in target) throw new Error(target.text);
  return { voters: target.voters.map(keyOf), learners: target.learners.map(keyOf) };
}

describe('two incarnations of one node', () => {
  /** b is a voter that lost its disk, and a learner under its new incarnation. */
  const both = { ...configuration(['a', 'b', 'c']), learners: [member('b', 1)] };

  it('H5: demoting the old one removes it, and the new one stays', () => {
    for (const node of ['b', key('b')]) {
      const target = keysOf(computeTargetConfiguration(both, [{ type: 'demote', node }]));
      expect(target).toEqual({ voters: [key('a'), key('c')], learners: [key('b', 1)] });
    }
  });

  it('H5: promoting the new one replaces the old one', () => {
    const target = keysOf(computeTargetConfiguration(both, [{ type: 'promote', node: 'b' }]));
    expect(target).toEqual({ voters: [key('a'), key('b', 1), key('c')], learners: [] });
  });

  it('are both removed by their id, and one by its key', () => {
    const all = keysOf(computeTargetConfiguration(both, [{ type: 'remove', node: 'b' }]));
    expect(all).toEqual({ voters: [key('a'), key('c')], learners: [] });
    const one = keysOf(computeTargetConfiguration(both, [{ type: 'remove', node: key('b') }]));
    expect(one).toEqual({ voters: [key('a'), key('c')], learners: [key('b', 1)] });
  });
});

it('H33: a node counts as removed even if it has the entry that removed it', () => {
  const cluster = new Cluster();
  cluster.elect('a');
  expect(cluster.change('a', [{ type: 'remove', node: 'c' }])).toBeTypeOf('number');
  cluster.runUntil(() => cluster.node('c').engine.view.removed);
  expect(cluster.node('c').engine.view.configurationIndex).toBe(
    cluster.node('a').engine.view.configurationIndex,
  );
  expect(cluster.node('a').engine.view.removed).toBe(false);
});

it('a removal waits for a voter that answers heartbeats, but stores nothing and reports no stall', () => {
  const cluster = new Cluster({ size: 4 });
  cluster.elect('a');
  cluster.run(50);
  cluster.deliveryDelays = (_, to, { type }) => (to === 'c' && type !== 'heartbeat' ? [] : [1]);
  expect(cluster.change('a', [{ type: 'remove', node: 'd' }])).toBeTypeOf('number');
  cluster.run(2 * TIMING.electionMinMs);
  const removeHealthy = () => cluster.change('a', [{ type: 'remove', node: 'b' }]);
  expect(removeHealthy()).toMatchObject({ reason: 'not-caught-up', text: expect.stringContaining('need c') });
  cluster.deliveryDelays = () => [1];
  cluster.run(2 * TIMING.electionMinMs);
  expect(removeHealthy()).toBeTypeOf('number');
});

it('a new leader delays a removal for a voter that has stored none of its entries', () => {
  const cluster = new Cluster();
  cluster.deliveryDelays = (_, to, { type }) => (to === 'c' && type !== 'heartbeat' ? [] : [1]);
  cluster.elect('a');
  cluster.run(20);
  const removeHealthy = () => cluster.change('a', [{ type: 'remove', node: 'b' }]);
  expect(removeHealthy()).toMatchObject({ reason: 'not-caught-up', text: expect.stringContaining('need c') });
  cluster.deliveryDelays = () => [1];
  cluster.run(2 * TIMING.electionMinMs);
  expect(removeHealthy()).toBeTypeOf('number');
});

describe('a leader that dies when only one node has the entry that ends a change', () => {
  /** Node d replaces c in the group a, b, c. The configuration entry reaches only c, and then a crashes. */
  function interrupted(): Cluster {
    const cluster = new Cluster({ size: 4, genesis: configuration(['a', 'b', 'c'], ['d']) });
    cluster.elect('a');
    cluster.run(50);
    const joint = cluster.change('a', [
      { type: 'promote', node: 'd' },
      { type: 'remove', node: 'c' },
    ]);
    if (typeof joint !== 'number') throw new Error(joint.text);
    cluster.deliveryDelays = (from, to, message) =>
      from === 'a' && to !== 'c' && message.type === 'append' && message.logEnd > joint ? [] : [1];
    cluster.runUntil(() => cluster.node('c').engine.view.durable > joint);
    cluster.crash('a');
    cluster.deliveryDelays = () => [1];
    return cluster;
  }

  it('is succeeded by that node, although it is being removed, until the others have the entry (Thesis §4.2.2)', () => {
    const cluster = interrupted();
    expect(cluster.node('b').engine.view.changing).toBe(true);
    cluster.runUntil(() => cluster.leader !== undefined && !cluster.leader.engine.view.changing);
    cluster.runUntil(() => cluster.leader?.name === 'b' || cluster.leader?.name === 'd');
    const { leader, checker } = cluster;
    const { length } = checker.committed;
    cluster.propose(leader?.name ?? '', 'after the change');
    cluster.runUntil(() => checker.committed.length > length);
    cluster.runUntil(() => cluster.node('c').engine.view.removed);
  });

  it('H33: is not disturbed by that node if it has returned earlier', () => {
    const cluster = interrupted();
    cluster.restart('a');
    cluster.runUntil(() => cluster.leader !== undefined && cluster.node('c').engine.view.removed);
    const { term } = cluster.node('b').engine.view;
    cluster.run(2_000);
    expect(cluster.leader?.engine.view.term).toBe(cluster.node('c').engine.view.term);
    expect(cluster.node('b').engine.view.term).toBe(term);
  });
});

it('H33: a removed node is notified even if its log has a later change that was never committed', () => {
  const cluster = new Cluster({ size: 4, genesis: configuration(['a', 'b', 'c'], ['d']) });
  cluster.elect('a');
  cluster.isolate('a');
  cluster.propose('a', 'one', 'two', 'three', 'four', 'five', 'six');
  expect(cluster.change('a', [{ type: 'promote', node: 'd' }], true)).toBeTypeOf('number');
  cluster.runUntil(() => cluster.leader?.name === 'b' || cluster.leader?.name === 'c');
  cluster.runUntil(
    () =>
      typeof cluster.change(cluster.leader?.name ?? '', [{ type: 'remove', node: 'a' }], true) === 'number',
  );
  cluster.runUntil(() => cluster.leader?.engine.view.changing === false);
  const { term, configurationIndex } = cluster.leader?.engine.view ?? {};
  expect(cluster.node('a').engine.view.configurationIndex).toBeGreaterThan(configurationIndex ?? 0);
  cluster.heal();
  cluster.runUntil(() => cluster.node('a').engine.view.removed);
  cluster.run(1_000);
  expect(cluster.node('a').engine.role).toBe('follower');
  expect(cluster.leader?.engine.view.term).toBe(term);
});

describe('a bond that opens in the step in which a transfer expires', () => {
  it('does not stop the final configuration from being sent', () => {
    const harness = new EngineHarness({ voters: ['a', 'b', 'c'], learners: ['d'] });
    harness.step({ type: 'bonded', peer: key('d'), boot: '1' });
    harness.winElection();
    harness.completeAllWrites();
    for (const peer of ['b', 'c', 'd']) harness.receive(peer, ack(2, 2));
    harness.step({ type: 'turn-end' });
    harness.step({ type: 'change', changes: [{ type: 'promote', node: toPeerId('d') }], force: false });
    harness.completeAllWrites();
    harness.step({ type: 'transfer', to: toPeerId('b') });
    // The joint configuration is committed. It ends once the leadership transfer has failed, which happens
    // because b no longer responds.
    for (const peer of ['c', 'd']) harness.receive(peer, ack(2, 3));
    const received = (): void => {
      const sent = messages(harness.step({ type: 'tick' })).filter(({ type }) => type === 'heartbeat');
      const round = Math.max(0, ...sent.map((message) => (message.type === 'heartbeat' ? message.round : 0)));
      for (const peer of ['c', 'd']) harness.receive(peer, heartbeatReply(2, round, 3));
    };
    for (let i = 0; i < 4; i++) {
      harness.now += TIMING.heartbeatMs;
      received();
    }
    harness.now += TIMING.electionMinMs - 4 * TIMING.heartbeatMs;
    const effects = harness.step({ type: 'bonded', peer: key('c'), boot: '1' });
    expect(harness.engine.last).toMatchObject({ index: 4 });
    const appended = messagesTo(effects, 'd').filter((message) => message.type === 'append');
    expect(appended.flatMap(({ entries }) => entries.map(({ index }) => index))).toEqual([4]);
  });
});
