import { type Cursor, cursor, type SmaltiError } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { Quarantine } from '../../src/checkpoints/quarantine.ts';
import { UNINITIALIZED_CONSENSUS } from '../../src/context/context.ts';
import { chunkName } from '../catch-up/support/snapshots.ts';

function setup(span: number, refusals: (string | null)[] = []) {
  const notes: string[] = [];
  const stops: SmaltiError[] = [];
  const entered: Cursor[] = [];
  const quarantine = new Quarantine(span, {
    context: {
      consensus: UNINITIALIZED_CONSENSUS,
      note: (_, text) => notes.push(text),
      fail: (error) => stops.push(error),
      self: 'a' as never,
      applied: () => cursor(0, 0),
      wake: () => {},
    },
    repair: {
      repairLocally: (done) => done(true),
      isBusy: () => false,
      hasPeers: () => true,
      sync: () => null,
    },
    driver: { repair: () => refusals.shift() ?? null, step: () => {} },
    ownAnchors: () => [],
    unsaved: { isEmpty: true, isFailing: false },
    enter: (why) => {
      if (why !== null) entered.push(why.at);
    },
  });
  const diverge = (at: Cursor): void => quarantine.diverged({ at, root: chunkName(1) }, chunkName(2));
  return { quarantine, notes, stops, entered, diverge };
}

describe('the period in which a node may not diverge twice', () => {
  it('is counted in checkpoints, and each once, however often its outcome is applied', () => {
    const { quarantine, stops, entered, diverge } = setup(3);
    for (const index of [10, 20, 30]) quarantine.countAgreed(cursor(1, index));
    diverge(cursor(1, 30));
    quarantine.onStateReplaced();
    // The installed checkpoint is older, so the later outcomes are applied again.
    for (const index of [10, 20, 30]) quarantine.countAgreed(cursor(1, index));
    for (const index of [40, 50]) quarantine.countAgreed(cursor(1, index));
    diverge(cursor(1, 50));
    expect(stops).toHaveLength(1);
    expect(stops[0]?.message).toContain('2 checkpoints after');
    // A node that is stopping does not repair.
    expect(entered).toEqual([cursor(1, 30)]);
  });

  it('does not start before the repair, so one divergence counts once', () => {
    const { quarantine, stops, entered, diverge } = setup(3);
    diverge(cursor(1, 30));
    diverge(cursor(1, 40));
    expect([stops, entered]).toEqual([[], [cursor(1, 30)]]);
    expect(quarantine.reason?.code).toBe('DIVERGED');
  });

  it('ends after the configured number of checkpoints', () => {
    const { quarantine, stops, diverge } = setup(3);
    diverge(cursor(1, 30));
    quarantine.onStateReplaced();
    for (const index of [40, 50, 60, 70]) quarantine.countAgreed(cursor(1, index));
    diverge(cursor(1, 70));
    expect(stops).toEqual([]);
    expect(quarantine.reason?.code).toBe('DIVERGED');
  });
});

it('each reason for a refused repair is logged once', () => {
  const { quarantine, notes, diverge } = setup(3, ['no room', 'no room', null, 'no peer']);
  const agreed = { at: cursor(1, 30), root: chunkName(1) };
  diverge(agreed.at);
  for (let now = 0, looks = 0; looks < 5; looks++) now += quarantine.poll(now, agreed);
  expect(notes).toEqual(['no room', 'no peer'].map((why) => `the state is not repaired yet: ${why}`));
});
