import { toPeerId } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import type { Effect, Input } from '../../../src/engine/io.ts';
import { ack, EngineHarness, messagesTo } from '../support/engine-harness.ts';
import { command, key, member, TIMING } from '../support/members.ts';

type ChangeOf = Extract<Input, { type: 'change' }>['changes'][number];

const SEND_INTERVAL_MS = TIMING.heartbeatMs / 4;

/** Node a leads b and c. The observers d and e have the whole log. */
function createLeader(): EngineHarness {
  const harness = new EngineHarness({ observers: ['d', 'e'] });
  for (const reader of ['d', 'e']) harness.step({ type: 'bonded', peer: key(reader), boot: '1' });
  harness.winElection();
  harness.completeAllWrites();
  for (const peer of ['b', 'c', 'd', 'e']) harness.receive(peer, ack(2, 2));
  harness.step({ type: 'turn-end' });
  harness.advanceBy(SEND_INTERVAL_MS);
  return harness;
}

function propose(harness: EngineHarness, text: string): readonly Effect[] {
  return [...harness.step({ type: 'propose', drafts: [command(text)] }), ...harness.completeAllWrites()];
}

const indicesSentTo = (effects: readonly Effect[], name: string): number[] =>
  messagesTo(effects, name).flatMap((message) =>
    message.type === 'append' ? message.entries.map(({ index }) => index as number) : [],
  );

describe('observers', () => {
  it('get recent entries batched in one shared message, while voters get them immediately', () => {
    const harness = createLeader();
    const effects = [...propose(harness, 'x'), ...propose(harness, 'y'), ...propose(harness, 'z')];
    expect(indicesSentTo(effects, 'b')).toEqual([3, 4, 5]);
    expect([...messagesTo(effects, 'd'), ...messagesTo(effects, 'e')]).toEqual([]);
    expect(harness.engine.nextDeadline()).toBe(harness.now + SEND_INTERVAL_MS);
    const served = harness.tick();
    expect(indicesSentTo(served, 'd')).toEqual([3, 4, 5]);
    expect(messagesTo(served, 'd')[0]).toBe(messagesTo(served, 'e')[0]);
    expect(harness.engine.nextDeadline()).toBeGreaterThan(harness.now + SEND_INTERVAL_MS);
  });

  it('get the new commit index with the next batch', () => {
    const harness = createLeader();
    propose(harness, 'x');
    harness.tick();
    harness.receive('d', ack(2, 3));
    harness.receive('b', ack(2, 3));
    expect(harness.engine.commit).toBe(3);
    expect(messagesTo(harness.step({ type: 'turn-end' }), 'd')).toEqual([]);
    const [reported, ...more] = messagesTo(harness.tick(), 'd');
    expect(more).toEqual([]);
    expect(reported).toMatchObject({ type: 'heartbeat', commit: 3 });
    // There is nothing more to send until the next heartbeat.
    expect(harness.engine.nextDeadline()).toBe(harness.now + SEND_INTERVAL_MS);
    expect(messagesTo(harness.advanceBy(SEND_INTERVAL_MS - 1), 'd')).toEqual([]);
  });

  it('that forward commands get everything at once for a while', () => {
    const harness = createLeader();
    propose(harness, 'x');
    const input = { type: 'propose', drafts: [command('of d')], writers: [key('d')] } as const;
    const effects = [
      ...harness.step(input),
      ...harness.completeAllWrites(),
      ...harness.step({ type: 'turn-end' }),
    ];
    expect(indicesSentTo(effects, 'd')).toEqual([3, 4]);
    expect(indicesSentTo(effects, 'e')).toEqual([]);
    harness.receive('d', ack(2, 4));
    harness.receive('b', ack(2, 4));
    expect(messagesTo(harness.step({ type: 'turn-end' }), 'd')).toMatchObject([
      { type: 'heartbeat', commit: 4 },
    ]);
    harness.advanceBy(TIMING.heartbeatMs);
    harness.step({ type: 'turn-end' });
    expect(indicesSentTo(propose(harness, 'z'), 'd')).toEqual([]);
  });

  it('that ask for a read get everything at once for a while', () => {
    const harness = createLeader();
    propose(harness, 'x');
    const asked = harness.receive('d', { type: 'read-index', term: harness.engine.view.term, id: 1 });
    const effects = [...asked, ...harness.step({ type: 'turn-end' })];
    expect(indicesSentTo(effects, 'd')).toEqual([3]);
    expect(messagesTo(effects, 'e').filter(({ type }) => type === 'append')).toEqual([]);
    const next = propose(harness, 'y');
    expect(indicesSentTo(next, 'd')).toEqual([4]);
    expect(indicesSentTo(next, 'e')).toEqual([]);
    harness.advanceBy(TIMING.heartbeatMs);
    harness.step({ type: 'turn-end' });
    expect(indicesSentTo(propose(harness, 'z'), 'd')).toEqual([]);
  });

  it('that become voters get everything at once, and are delayed again as observers', () => {
    const harness = createLeader();
    const everybody = (index: number): void => {
      for (const peer of ['b', 'c', 'd']) harness.receive(peer, ack(2, index));
    };
    const change = (of: ChangeOf): readonly Effect[] => [
      ...harness.step({ type: 'change', changes: [of], force: false }),
      ...harness.completeAllWrites(),
    ];
    expect(indicesSentTo(change({ type: 'add', member: member('d') }), 'd')).toEqual([3]);
    everybody(3);
    change({ type: 'promote', node: toPeerId('d') });
    // Acknowledge the joint configuration, and then the final configuration.
    everybody(4);
    everybody(5);
    expect(indicesSentTo(propose(harness, 'w'), 'd')).toEqual([6]);
    everybody(6);
    change({ type: 'demote', node: toPeerId('d') });
    everybody(7);
    everybody(8);
    expect(
      indicesSentTo(change({ type: 'add', member: { ...member('d'), preference: 'observer' } }), 'd'),
    ).toEqual([]);
    expect(indicesSentTo(harness.tick(), 'd')).toEqual([9]);
  });
});
