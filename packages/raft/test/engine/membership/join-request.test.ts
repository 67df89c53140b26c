import type { Configuration, Index, Term } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { EngineLog } from '../../../src/engine/log/log.ts';
import { refuseOutdatedJoin } from '../../../src/engine/membership/join-request.ts';
import type { MemberChange } from '../../../src/engine/membership/membership.ts';
import { ack, EngineHarness } from '../support/engine-harness.ts';
import { configuration, key, member } from '../support/members.ts';

const without = configuration(['a', 'b', 'c']);
const withD = configuration(['a', 'b', 'c'], ['d']);

/**
 * Returns a log of 100 entries that begins after `base`. `configurations` gives its configuration entries by
 * index.
 */
function logWith(configurations: Readonly<Record<number, Configuration>>, base = 0): EngineLog {
  const all = Object.entries(configurations).map(([index, of]) => ({
    index: Number(index) as Index,
    configuration: of,
  }));
  const inForce = Math.max(
    0,
    all.findLastIndex(({ index }) => index <= base),
  );
  const term = 1 as Term;
  const shape = {
    base: { index: base as Index, term },
    last: { index: 100 as Index, term },
    terms: [{ first: (base + 1) as Index, term }],
    configurations: all.slice(inForce),
  };
  return new EngineLog(shape, 1_000);
}

const asked = (log: EngineLog, node = member('d'), asOf = 0) => refuseOutdatedJoin(log, node, asOf as Index);

describe('a node that asks to be added', () => {
  it('is added if its id was never a member', () => {
    expect(asked(logWith({ 1: without }))).toBeNull();
    expect(asked(logWith({ 1: without }, 50))).toBeNull();
  });

  it('is refused if it was removed, even if it asked earlier or was not notified', () => {
    const log = logWith({ 1: without, 10: withD, 20: without });
    expect(asked(log)).toMatchObject({ reason: 'removed', at: 20 });
    expect(asked(log, member('d'), 20)).toMatchObject({ reason: 'removed', at: 20 });
  });

  it('gets the current configuration index if removals may be forgotten, and is added once it quotes that', () => {
    const log = logWith({ 1: without, 10: withD, 20: without }, 50);
    expect(asked(log)).toMatchObject({ reason: 'not-a-member', at: 20 });
    expect(asked(log, member('d'), 15)).toMatchObject({ reason: 'not-a-member', at: 20 });
    expect(asked(log, member('d'), 20)).toBeNull();
  });

  it('is added even if other nodes have joined and left since', () => {
    const log = logWith({ 1: without, 20: configuration(['a', 'b']), 30: without }, 25);
    expect(asked(log, member('d'), 20)).toBeNull();
  });

  it('does not replace a later incarnation', () => {
    const later = { ...without, learners: [member('d', 2)] };
    const log = logWith({ 1: without, 10: withD, 20: without, 30: later }, 20);
    expect(asked(log, member('d', 1), 20)).toMatchObject({ reason: 'outdated', at: 30 });
    expect(asked(log, member('d', 1), 30)).toBeNull();
  });

  it('has its address changed without a check of its configuration index', () => {
    expect(asked(logWith({ 1: without, 10: withD }, 50))).toBeNull();
  });
});

it('a leader re-adds a node for an operator, but not for a node that is unaware of its removal', () => {
  const harness = new EngineHarness({ learners: ['d'] });
  harness.winElection();
  harness.completeAllWrites();
  const commit = (): void => {
    harness.completeAllWrites();
    for (const peer of ['b', 'c']) harness.receive(peer, ack(2, harness.engine.last.index));
  };
  const change = (type: 'add' | 'remove', asOf?: number) => {
    const wanted = type === 'add' ? { type, member: member('d') } : { type, node: key('d') };
    const own = asOf === undefined ? {} : { asOf: asOf as Index };
    const effects = harness.step({ type: 'change', changes: [wanted], force: false, ...own });
    commit();
    return effects.find((effect) => effect.type === 'change-answer')?.answer;
  };
  commit();
  expect(change('remove')).toBe(3);
  expect(change('add', 0)).toMatchObject({ reason: 'removed', at: 3 });
  expect(change('add')).toBe(4);
  expect(change('add', 0)).toBe(4);
});

describe('two nodes with the same id', () => {
  /** The index of the configuration that the requester knows. */
  const ASK = 1 as Index;
  /** Node b with a different incarnation from the b that is a voter. */
  const other = member('b', 2);

  function led(): EngineHarness {
    const harness = new EngineHarness({ learners: ['d'] });
    harness.winElection();
    settle(harness);
    return harness;
  }

  function settle(harness: EngineHarness): void {
    harness.completeAllWrites();
    for (const peer of ['b', 'c']) harness.receive(peer, ack(2, harness.engine.last.index));
  }

  function change(harness: EngineHarness, wanted: MemberChange, own: { asOf?: Index; force?: boolean } = {}) {
    const effects = harness.step({ type: 'change', changes: [wanted], force: false, ...own });
    settle(harness);
    return effects.find((effect) => effect.type === 'change-answer')?.answer;
  }

  it('do not both become members: the second learns where the first one runs', () => {
    const harness = led();
    const refusal = { reason: 'running', text: expect.stringContaining('b is already a running member at') };
    expect(change(harness, { type: 'add', member: other }, { asOf: ASK })).toMatchObject(refusal);
    expect(change(harness, { type: 'add', member: member('a', 2) }, { asOf: ASK })).toMatchObject({
      reason: 'running',
    });
    // The addition is also refused when it is combined with another change.
    const changes: MemberChange[] = [
      { type: 'remove', node: 'd' },
      { type: 'add', member: other },
    ];
    const effects = harness.step({ type: 'change', changes, force: false, asOf: ASK });
    expect(effects).toContainEqual({ type: 'change-answer', answer: expect.objectContaining(refusal) });
    // An existing member may change its address.
    expect(change(harness, { type: 'add', member: member('b') }, { asOf: ASK })).toEqual(expect.any(Number));
  });

  it('are distinguished even if the first one has no address', () => {
    const harness = led();
    change(harness, { type: 'add', member: { ...member('b'), address: '' } });
    expect(change(harness, { type: 'add', member: other }, { asOf: ASK })).toMatchObject({
      text: expect.stringContaining('b is already a running member'),
    });
  });

  it('are treated as a lost disk if the first is not heard: immediately, or after a long silence', () => {
    const ended = led();
    ended.step({ type: 'unbonded', peer: key('b') });
    expect(change(ended, { type: 'add', member: other }, { asOf: ASK })).toBe(3);
    const silent = led();
    silent.advanceBy(60);
    silent.receive('c', ack(2, 2));
    silent.advanceBy(60);
    expect(change(silent, { type: 'add', member: other }, { asOf: ASK })).toBe(3);
  });

  it('are not removed together by their id, unless by force', () => {
    const harness = led();
    expect(change(harness, { type: 'add', member: other })).toBe(3);
    harness.step({ type: 'bonded', peer: key('b', 2), boot: 'x' });
    const both = { type: 'remove', node: 'b' } as const;
    const names = new RegExp(`${key('b', 2)} .learner.* and ${key('b')} .voter`);
    expect(change(harness, both)).toMatchObject({ reason: 'ambiguous', text: expect.stringMatching(names) });
    expect(change(harness, { type: 'remove', node: key('b', 2) })).toBe(4);
  });
});
