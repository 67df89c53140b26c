import { EntryKind, type Index, payloadOf, type Term } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import type { Effect } from '../../../src/engine/io.ts';
import { recordOf } from '../../../src/engine/log/records.ts';
import type { Message } from '../../../src/engine/messages.ts';
import { decodeTimeJump } from '../../../src/engine/time/time-jumps.ts';
import {
  ack,
  append,
  at,
  EngineHarness,
  type EngineHarnessOptions,
  heartbeat,
  messages,
  messagesTo,
  persists,
} from '../support/engine-harness.ts';

/** The correct wall time when the monotonic clock shows 0. */
const TRUE_WALL_MS = 1_700_000_000_000;
const HOUR_MS = 3_600_000;
const DRAFT = { kind: EntryKind.command, payload: new Uint8Array(1) };
const FIVE_VOTERS = { voters: ['a', 'b', 'c', 'd', 'e'] } as const;

/**
 * Delivers a vote reply to the candidate `a`. It includes the sender's clock, unless the sender runs an older
 * release.
 */
function vote(harness: EngineHarness, type: 'vote-reply' | 'pre-vote-reply', ahead: number | null): Message {
  const term = 2 as Term;
  const clock = ahead === null ? {} : { clock: TRUE_WALL_MS + harness.now + ahead };
  return { type, term, granted: true, doubtful: false, ...clock };
}

/**
 * Makes `a` win an election. `own` is how far a's clock is ahead, and `others` is how far the clock of each
 * of its voters is ahead.
 */
function elected(
  own: number,
  others: readonly (number | null)[],
  options: EngineHarnessOptions = {},
): EngineHarness {
  const harness = new EngineHarness(options);
  harness.wallAhead = TRUE_WALL_MS + own;
  harness.tick();
  const names = ['b', 'c', 'd', 'e'].slice(0, others.length);
  for (const name of names) harness.receive(name, vote(harness, 'pre-vote-reply', null));
  // A late pre-vote reply does not affect the clock that the vote reports.
  harness.receive('c', vote(harness, 'pre-vote-reply', null));
  for (const [i, name] of names.entries())
    harness.receive(name, vote(harness, 'vote-reply', others[i] ?? null));
  expect(harness.engine.role).toBe('leader');
  return harness;
}

/** Returns by how much group time is ahead of the correct wall time. */
function groupTimeAheadMs(harness: EngineHarness): number {
  return (
    harness.engine.groupTime(harness.now, harness.now + harness.wallAhead) -
    TRUE_WALL_MS -
    Math.floor(harness.now)
  );
}

describe('H18: group time', () => {
  it.each([
    ['that of the leader', 6 * HOUR_MS, [0], {}],
    ['that of the leader, which is behind', -6 * HOUR_MS, [0, 0, 0], FIVE_VOTERS],
    ['that of a voter', 0, [6 * HOUR_MS, 0], {}],
    ['that of a voter, which is behind', 0, [-6 * HOUR_MS, 0, 0], FIVE_VOTERS],
  ])('is correct with one wrong clock, %s', (_, own, others, options) => {
    const harness = elected(own, others, options);
    expect(Math.abs(groupTimeAheadMs(harness))).toBeLessThan(2);
    const [entry] = persists(harness.step({ type: 'propose', drafts: [DRAFT], writers: [] })).flatMap(
      ({ entries }) => entries,
    );
    expect(Math.abs((entry?.stamp ?? 0) - TRUE_WALL_MS - harness.now)).toBeLessThan(2);
  });

  it('follows the leader among peers of a release that sends no clock', () => {
    const harness = elected(HOUR_MS, [null]);
    expect(groupTimeAheadMs(harness)).toBe(HOUR_MS);
    // The error of a single clock becomes permanent only once an entry is written with that time.
    expect(harness.engine.timeToAnnounce(harness.now, harness.now + harness.wallAhead)).toBeNull();
    harness.wallAhead = TRUE_WALL_MS;
    harness.tick();
    expect(groupTimeAheadMs(harness)).toBeGreaterThan(HOUR_MS - 100);
  });

  it('continues from the last leader’s time if clocks are behind', () => {
    const harness = new EngineHarness();
    harness.wallAhead = TRUE_WALL_MS - HOUR_MS;
    harness.receive('b', { ...heartbeat(1), time: TRUE_WALL_MS } as Message);
    const received = harness.now;
    expect(harness.engine.knowsTime(harness.now)).toBe(true);
    harness.winElection();
    harness.now = received + 100_000;
    expect(Math.abs(groupTimeAheadMs(harness))).toBeLessThan(50);
  });

  it('queries the peers immediately when the leader’s clock jumps, and periodically while it is ahead', () => {
    const harness = elected(0, [0]);
    harness.receive('b', ack(2, 2));
    harness.step({ type: 'turn-end' });
    const asked = (effects: readonly Effect[]): boolean =>
      messages(effects).some(({ type }) => type === 'heartbeat');
    expect(asked(harness.advanceBy(1))).toBe(false);
    harness.wallAhead += HOUR_MS;
    const effects = harness.advanceBy(1);
    expect(messagesTo(effects, 'b').map(({ type }) => type)).toContain('heartbeat');
    expect(Math.abs(groupTimeAheadMs(harness))).toBeLessThan(50);
  });
});

describe('the estimate of a follower', () => {
  /** Delivers a heartbeat whose time is `aheadMs` ahead of the correct wall time. */
  function announce(harness: EngineHarness, term: number, aheadMs: number): void {
    harness.receive(term % 2 === 0 ? 'b' : 'c', {
      ...heartbeat(term),
      time: TRUE_WALL_MS + harness.now + aheadMs,
    } as Message);
  }

  it('goes back to the time of a leader that has started later, but not below the last stamp', () => {
    const harness = new EngineHarness({ lastStamp: TRUE_WALL_MS });
    harness.now = 5_000;
    announce(harness, 2, -3_000);
    expect(groupTimeAheadMs(harness)).toBe(-3_000);
    announce(harness, 3, -6_000);
    expect(groupTimeAheadMs(harness)).toBe(-5_000);
  });

  it('goes back at the first heartbeat of a term that has a time', () => {
    const harness = new EngineHarness();
    announce(harness, 2, 3_000);
    harness.receive('c', heartbeat(3));
    expect(groupTimeAheadMs(harness)).toBe(3_000);
    announce(harness, 3, 0);
    expect(groupTimeAheadMs(harness)).toBe(0);
  });

  it('is not set back by a late heartbeat, nor changed by a deposed leader', () => {
    const harness = new EngineHarness();
    announce(harness, 3, 0);
    harness.now += 900;
    announce(harness, 3, -800);
    announce(harness, 2, -3_000);
    announce(harness, 2, 3_000);
    expect(Math.abs(groupTimeAheadMs(harness))).toBeLessThan(3);
  });

  it('gains nothing on a leader whose monotonic clock is slower', () => {
    const harness = new EngineHarness();
    // The leader's group time runs slow by 122 parts per million because of a calendar offset, and by 100
    // more because of its clock.
    const leaderAheadMs = () => -222e-6 * harness.now;
    for (; harness.now < HOUR_MS; harness.now += 10_000) announce(harness, 2, leaderAheadMs());
    expect(Math.abs(groupTimeAheadMs(harness) - leaderAheadMs())).toBeLessThan(3);
  });
});

describe('a jump of group time', () => {
  const LEASES = { tune: { logsTimeJumps: true } };

  /** Proposes a command, and returns the jumps of group time that the leader logs before the command. */
  function jumpsBefore(harness: EngineHarness): number[] {
    const effects = harness.step({ type: 'propose', drafts: [DRAFT], writers: [] });
    const entries = persists(effects).flatMap((write) => write.entries);
    expect(effects).toContainEqual({ type: 'proposed', entries: entries.slice(-1) });
    return entries.slice(0, -1).map((entry) => decodeTimeJump(payloadOf(entry)));
  }

  /**
   * The leader knows only its own clock and one voter's clock that is 7 s behind. Then the third voter
   * reports the right time.
   */
  function lagThenCatchUp(options: EngineHarnessOptions): EngineHarness {
    const harness = elected(0, [-7_000], options);
    expect(jumpsBefore(harness)).toEqual([]);
    harness.receive('c', {
      type: 'heartbeat-reply',
      term: 2 as Term,
      round: 0,
      match: 0,
      received: 0,
      session: 0,
      clock: TRUE_WALL_MS + harness.now,
    } as Message);
    expect(Math.abs(groupTimeAheadMs(harness))).toBeLessThan(2);
    return harness;
  }

  it('is logged once, before the next entry, when a correct clock ends a lag', () => {
    const harness = lagThenCatchUp(LEASES);
    const jumps = jumpsBefore(harness);
    expect(jumps).toHaveLength(1);
    expect(jumps[0]).toBeGreaterThanOrEqual(7_000);
    expect(jumps[0]).toBeLessThan(7_010);
    expect(jumpsBefore(harness)).toEqual([]);
  });

  it('is logged in a record, and not in a tick, for a machine without leases', () => {
    const effects = lagThenCatchUp({}).step({ type: 'propose', drafts: [DRAFT], writers: [] });
    const records = persists(effects).flatMap(({ entries }) => entries.map((entry) => recordOf(entry)));
    expect(records).toEqual([{ type: 'clock', jumpMs: expect.closeTo(7_000, -1), offsetChange: null }, null]);
  });

  it('is not logged while time runs normally, even with many entries per millisecond', () => {
    const harness = elected(0, [0], LEASES);
    for (let i = 0; i < 500; i++) {
      harness.now += 0.07;
      expect(jumpsBefore(harness)).toEqual([]);
    }
  });

  it('is logged if it comes in many small steps', () => {
    const harness = elected(0, [], { ...LEASES, voters: ['a'] });
    let logged = 0;
    for (let i = 0; i < 100; i++) {
      harness.wallAhead += 2;
      for (const ms of jumpsBefore(harness)) logged += ms;
    }
    expect(logged).toBeGreaterThanOrEqual(195);
  });
});

describe('a voter’s report of the time since its last entry', () => {
  const STEP_MS = 30_000;

  /**
   * Elects `a` with wall clocks and a report that are both `STEP_MS` ahead, and returns the step in its term
   * record.
   */
  function loggedStepMs(hasHeardLeader: boolean): number | undefined {
    const tune = { clockUse: () => 'epochs' as const, logHasEpochs: () => true };
    const harness = new EngineHarness({ lastStamp: TRUE_WALL_MS, tune });
    harness.wallAhead = TRUE_WALL_MS + STEP_MS;
    if (hasHeardLeader) harness.receive('c', { ...heartbeat(1), time: TRUE_WALL_MS } as Message);
    harness.tick();
    harness.receive('b', vote(harness, 'pre-vote-reply', null));
    const report = {
      appendedIndex: 1 as Index,
      appendedTerm: 1 as Term,
      appendedTime: TRUE_WALL_MS + STEP_MS + Math.floor(harness.now),
    };
    const effects = harness.receive('b', { ...vote(harness, 'vote-reply', STEP_MS), ...report } as Message);
    const records = persists(effects).flatMap(({ entries }) => entries.map((entry) => recordOf(entry)));
    return records.find((record) => record?.type === 'term')?.jumpMs;
  }

  it('keeps a restarted candidate from logging its downtime as a step', () => {
    expect(loggedStepMs(false)).toBe(0);
  });

  it('depends on the log alone, so that a voter sends it while it loads its state', () => {
    const reportOf = (logHasEpochs: boolean) => {
      // Without a state, a node has applied no switch to epochs.
      const tune = { clockUse: () => 'none' as const, logHasEpochs: () => logHasEpochs };
      const harness = new EngineHarness({ tune });
      harness.receive('b', append(2, at(1, 1), [2]));
      return harness.engine.reportAppended(harness.now);
    };
    expect(reportOf(true)).toMatchObject({ appendedIndex: 2, appendedTerm: 2 });
    expect(reportOf(false)).toEqual({});
  });

  it('hides no step from a candidate that has the time of a leader', () => {
    expect(loggedStepMs(true)).toBeCloseTo(STEP_MS, -1);
  });
});

describe('a sole voter that was down for an hour', () => {
  function restarted(options: EngineHarnessOptions): EngineHarness {
    const tune = { logsTimeJumps: true, ...options.tune };
    const harness = new EngineHarness({ voters: ['a'], lastStamp: TRUE_WALL_MS - HOUR_MS, ...options, tune });
    harness.wallAhead = TRUE_WALL_MS;
    return harness;
  }

  /** Runs an election, and returns the jump that the winner logs, in hours. */
  function hoursLogged(harness: EngineHarness): number {
    const entries = persists([...harness.tick(), ...harness.completeAllWrites()]).flatMap(
      (write) => write.entries,
    );
    expect(harness.engine.role).toBe('leader');
    const ticks = entries.filter(({ kind }) => kind === EntryKind.tick);
    return Math.round(ticks.reduce((sum, tick) => sum + decodeTimeJump(payloadOf(tick)), 0) / HOUR_MS);
  }

  const ORPHANED = { tune: { leasesAreOrphaned: true } };

  it.each([
    ['by default', {}],
    ['if its log is empty after a checkpoint', { log: [1, 1], base: 3, commit: 3 }],
    ['if it has a learner, whatever its options claim', { ...ORPHANED, learners: ['b'] }],
  ])('logs the jump %s', (_, options) => {
    expect(hoursLogged(restarted(options))).toBe(1);
  });

  it('logs no jump if all lease holders stopped with it, but only at its first election', () => {
    const harness = restarted(ORPHANED);
    expect(hoursLogged(harness)).toBe(0);
    harness.step({ type: 'suspend', reason: 'a test' });
    harness.step({ type: 'suspend', reason: null });
    harness.wallAhead += 2 * HOUR_MS;
    expect(hoursLogged(harness)).toBe(2);
  });
});
