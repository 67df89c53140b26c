import type { Term } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import type { Effect } from '../../../src/engine/io.ts';
import type { Message } from '../../../src/engine/messages.ts';
import {
  decodeCalendarLeadChange,
  decodeCalendarOffset,
  encodeCalendarOffset,
} from '../../../src/engine/time/calendar.ts';
import { isClockRequestDue } from '../../../src/engine/time/group-time.ts';
import { decodeTimeJump } from '../../../src/engine/time/time-jumps.ts';
import { EngineHarness, type EngineHarnessOptions, messagesTo } from '../support/engine-harness.ts';
import { key } from '../support/members.ts';

/** The correct wall time when the monotonic clock shows 0. */
const TRUE_WALL_MS = 1_800_000_000_000;
const HOUR_MS = 3_600_000;
/** The offset of a clock that was never set. */
const UNSET_CLOCK_OFFSET_MS = -TRUE_WALL_MS + 1;
const TERM = 2 as Term;

/** The leader `a`, whose log was stamped two hours ahead. It has no reading of its voters' clocks yet. */
class Leader extends EngineHarness {
  readonly #rounds = new Map<string, number>();

  constructor(ownAheadMs: number, options: EngineHarnessOptions = {}) {
    const tune = { clockUse: () => 'calendar' as const, electionMinMs: 60_000, electionMaxMs: 60_001 };
    super({ lastStamp: TRUE_WALL_MS + 2 * HOUR_MS, tune, ...options });
    this.wallAhead = TRUE_WALL_MS + ownAheadMs;
    const others = [...(options.voters ?? ['b', 'c']), ...(options.outgoing ?? [])].filter(
      (id) => id !== 'a',
    );
    if (others.length > 0) this.#recordRounds(this.winElection(...others));
    else this.tick();
    this.completeAllWrites();
    expect(this.engine.role).toBe('leader');
  }

  /**
   * Starts a round of heartbeats, and lets voters answer with their clocks. The answers arrive `delayMs`
   * after the clocks were read.
   */
  report(aheadMs: Readonly<Record<string, number | null>>, delayMs = 0): void {
    for (const id of Object.keys(aheadMs)) if (this.#rounds.has(id)) this.#reply(id, undefined);
    this.#recordRounds(this.advanceBy(1_000));
    const readAt = this.now;
    this.now += delayMs;
    for (const [id, ms] of Object.entries(aheadMs))
      this.#reply(id, ms === null ? undefined : TRUE_WALL_MS + readAt + ms);
  }

  /** Returns the calendar offset that the leader would log in place of `hours`, in whole minutes. */
  dueMinutes(hours: number): number | null {
    const due = this.engine.dueCalendarOffset(this.now, this.now + this.wallAhead, hours * HOUR_MS);
    return due === null ? null : Math.round(due / 60_000);
  }

  #recordRounds(effects: readonly Effect[]): void {
    for (const id of ['b', 'c', 'd', 'e'])
      for (const message of messagesTo(effects, id))
        if (message.type === 'heartbeat') this.#rounds.set(id, message.round);
  }

  #reply(id: string, clock: number | undefined): void {
    const round = this.#rounds.get(id);
    this.receive(id, { type: 'heartbeat-reply', term: TERM, round, clock, match: 1, received: 1 } as Message);
  }
}

describe('the calendar offset', () => {
  it('follows the clock of a sole voter in both directions', () => {
    const leader = new Leader(0, { voters: ['a'] });
    expect([0, 2, 5].map((hours) => leader.dueMinutes(hours))).toEqual([120, null, 120]);
    leader.wallAhead += 3 * HOUR_MS;
    expect([0, 2].map((hours) => leader.dueMinutes(hours))).toEqual([null, 0]);
  });

  it('ignores a sole voter whose clock was never set', () => {
    const leader = new Leader(UNSET_CLOCK_OFFSET_MS, { voters: ['a'] });
    expect([0, 5].map((hours) => leader.dueMinutes(hours))).toEqual([null, null]);
  });

  const WRONG = 2 * HOUR_MS;
  it.each([
    ['all clocks are corrected', 0, { b: 0, c: 0 }, 120],
    ['the leader and one voter are corrected, and the other is silent', 0, { b: 0 }, 120],
    ['both followers are corrected', WRONG, { b: 0, c: 0 }, 120],
    ['one clock is a day behind: the middle one decides', 0, { b: -24 * HOUR_MS, c: HOUR_MS }, 120],
    ['one clock shows 1970, and the others are corrected', 0, { b: UNSET_CLOCK_OFFSET_MS, c: 0 }, 120],
    ['only the leader is behind', 0, { b: WRONG, c: WRONG }, null],
    ['the leader is behind, and both voters are silent', 0, {}, null],
    ['one voter is behind, and the other is silent', WRONG, { b: 0 }, null],
    ['one clock shows 1970, and the other voter is silent', WRONG, { b: UNSET_CLOCK_OFFSET_MS }, null],
    ['the leader shows 1970, and one voter is behind', UNSET_CLOCK_OFFSET_MS, { b: 0 }, null],
    ['the leader is behind, and the voters send no clock', 0, { b: null, c: null }, null],
  ])('with three voters, if %s', (_, own, others, minutes) => {
    const leader = new Leader(own);
    leader.report(others);
    expect(leader.dueMinutes(0)).toBe(minutes);
  });

  it('shrinks only as far as a majority of the clocks has come', () => {
    const leader = new Leader(WRONG);
    leader.report({ b: 0 });
    expect(leader.dueMinutes(2)).toBeNull();
    leader.report({ b: 0, c: HOUR_MS });
    expect(leader.dueMinutes(2)).toBe(60);
  });

  it('does not count learners', () => {
    const leader = new Leader(0, { learners: ['d', 'e'] });
    for (const id of ['d', 'e']) leader.step({ type: 'bonded', peer: key(id), boot: '1' });
    leader.report({ d: 0, e: 0 });
    expect(leader.dueMinutes(0)).toBeNull();
  });

  it('needs a majority of both sets of a joint configuration', () => {
    const leader = new Leader(0, { voters: ['a', 'b', 'c'], outgoing: ['a', 'd', 'e'] });
    leader.step({ type: 'bonded', peer: key('d'), boot: '1' });
    leader.report({ b: 0, c: 0 });
    expect(leader.dueMinutes(0)).toBeNull();
    leader.report({ b: 0, d: 0 });
    expect(leader.dueMinutes(0)).toBe(120);
  });

  it('does not mistake late replies for clocks that are behind', () => {
    const leader = new Leader(0, { lastStamp: TRUE_WALL_MS });
    leader.report({ b: 0, c: 0 }, 5_000);
    expect(leader.dueMinutes(0)).toBeNull();
  });

  it.each([
    ['has not answered for a while', (leader: Leader) => leader.advanceBy(10_001)],
    ['has disconnected', (leader: Leader) => leader.step({ type: 'unbonded', peer: key('b') })],
  ])('no longer counts a voter that %s', (_, silence) => {
    const leader = new Leader(0);
    leader.report({ b: 0 });
    expect(leader.dueMinutes(0)).toBe(120);
    silence(leader);
    expect(leader.dueMinutes(0)).toBeNull();
  });
});

it('a tick has the new and the previous calendar offset after its jump, in eight bytes each', () => {
  const sample = Uint8Array.from(Buffer.from('000000000000000000dd6d000000000080ee360000000000', 'hex'));
  const change = { leadMs: 2 * HOUR_MS, previousMs: HOUR_MS };
  expect(encodeCalendarOffset(change)).toEqual(sample);
  expect([decodeCalendarLeadChange(sample), decodeCalendarLeadChange(sample.subarray(0, 8))]).toEqual([
    change,
    null,
  ]);
  expect([
    decodeTimeJump(sample),
    decodeCalendarOffset(sample),
    decodeCalendarOffset(sample.subarray(0, 8)),
  ]).toEqual([0, 2 * HOUR_MS, null]);
});

it.each([
  ['none', [1_000]],
  ['calendar', [-1_000, 1_000]],
  ['epochs', [-1_000, 700, 1_000]],
])('a quiescent leader with the clock use %s asks for clocks at the skews %j', (use, skews) => {
  const asks = (aheadMs: number): boolean =>
    isClockRequestDue({
      options: { clockUse: () => use },
      clocks: { askedAt: Number.NEGATIVE_INFINITY },
      timeReference: { time: TRUE_WALL_MS, at: 0 },
      lastStamp: 0,
      now: 0,
      wall: TRUE_WALL_MS + aheadMs,
    } as never);
  expect([-1_000, -700, 0, 700, 1_000].filter(asks)).toEqual(skews);
});
