import { EntryKind, payloadOf, type Term } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import type { Effect } from '../../../src/engine/io.ts';
import type { Message } from '../../../src/engine/messages.ts';
import { jumpIn } from '../../../src/engine/time/time-jumps.ts';
import {
  ack,
  Bench,
  type BenchOptions,
  heartbeat,
  messages,
  persists,
  to,
} from '../support/engine-harness.ts';

/** The correct wall time when the monotonic clock shows 0. */
const RIGHT = 1_700_000_000_000;
const HOUR_MS = 3_600_000;
const DRAFT = { kind: EntryKind.command, payload: new Uint8Array(1) };
const FIVE = { voters: ['a', 'b', 'c', 'd', 'e'] } as const;

/** Delivers a vote reply to the candidate `a`. It includes the sender's clock, unless the sender runs an older release. */
function vote(bench: Bench, type: 'vote-reply' | 'pre-vote-reply', ahead: number | null): Message {
  const term = 2 as Term;
  const clock = ahead === null ? {} : { clock: RIGHT + bench.now + ahead };
  return { type, term, granted: true, doubtful: false, ...clock };
}

/** Makes `a` win an election. `own` is how far a's clock is ahead, and `others` is how far the clock of each of its voters is ahead. */
function elected(own: number, others: readonly (number | null)[], options: BenchOptions = {}): Bench {
  const bench = new Bench(options);
  bench.wallAhead = RIGHT + own;
  bench.tick();
  const names = ['b', 'c', 'd', 'e'].slice(0, others.length);
  for (const name of names) bench.hear(name, vote(bench, 'pre-vote-reply', null));
  // A late pre-vote reply does not affect the clock that the vote reports.
  bench.hear('c', vote(bench, 'pre-vote-reply', null));
  for (const [i, name] of names.entries()) bench.hear(name, vote(bench, 'vote-reply', others[i] ?? null));
  expect(bench.engine.role).toBe('leader');
  return bench;
}

/** Returns by how much group time is ahead of the correct wall time. */
function aheadOf(bench: Bench): number {
  return bench.engine.groupTime(bench.now, bench.now + bench.wallAhead) - RIGHT - Math.floor(bench.now);
}

describe('H18: group time', () => {
  it.each([
    ['that of the leader', 6 * HOUR_MS, [0], {}],
    ['that of the leader, which is behind', -6 * HOUR_MS, [0, 0, 0], FIVE],
    ['that of a voter', 0, [6 * HOUR_MS, 0], {}],
    ['that of a voter, which is behind', 0, [-6 * HOUR_MS, 0, 0], FIVE],
  ])('is correct with one wrong clock, %s', (_, own, others, options) => {
    const bench = elected(own, others, options);
    expect(Math.abs(aheadOf(bench))).toBeLessThan(2);
    const [entry] = persists(bench.step({ type: 'propose', drafts: [DRAFT], writers: [] })).flatMap(
      ({ entries }) => entries,
    );
    expect(Math.abs((entry?.stamp ?? 0) - RIGHT - bench.now)).toBeLessThan(2);
  });

  it('follows the leader among peers of a release that sends no clock', () => {
    const bench = elected(HOUR_MS, [null]);
    expect(aheadOf(bench)).toBe(HOUR_MS);
    // The error of a single clock becomes permanent only once an entry is written with that time.
    expect(bench.engine.agreesOnTime).toBe(false);
    bench.wallAhead = RIGHT;
    bench.tick();
    expect(aheadOf(bench)).toBeGreaterThan(HOUR_MS - 100);
  });

  it('continues from the last leader’s time if clocks are behind', () => {
    const bench = new Bench();
    bench.wallAhead = RIGHT - HOUR_MS;
    bench.hear('b', { ...heartbeat(1), time: RIGHT } as Message);
    const received = bench.now;
    expect(bench.engine.knowsTime(bench.now)).toBe(true);
    bench.lead();
    bench.now = received + 100_000;
    expect(Math.abs(aheadOf(bench))).toBeLessThan(50);
  });

  it('queries the peers immediately when the leader’s clock jumps, and periodically while it is ahead', () => {
    const bench = elected(0, [0]);
    bench.hear('b', ack(2, 2));
    bench.step({ type: 'turn-end' });
    const asked = (effects: readonly Effect[]): boolean =>
      messages(effects).some(({ type }) => type === 'heartbeat');
    expect(asked(bench.after(1))).toBe(false);
    bench.wallAhead += HOUR_MS;
    const effects = bench.after(1);
    expect(to(effects, 'b').map(({ type }) => type)).toContain('heartbeat');
    expect(Math.abs(aheadOf(bench))).toBeLessThan(50);
  });
});

describe('the estimate of a follower', () => {
  /** Delivers a heartbeat whose time is `aheadMs` ahead of the correct wall time. */
  function announce(bench: Bench, term: number, aheadMs: number): void {
    bench.hear(term % 2 === 0 ? 'b' : 'c', {
      ...heartbeat(term),
      time: RIGHT + bench.now + aheadMs,
    } as Message);
  }

  it('goes back to the time of a leader that has started later, but not below the last stamp', () => {
    const bench = new Bench({ lastStamp: RIGHT });
    bench.now = 5_000;
    announce(bench, 2, -3_000);
    expect(aheadOf(bench)).toBe(-3_000);
    announce(bench, 3, -6_000);
    expect(aheadOf(bench)).toBe(-5_000);
  });

  it('goes back at the first heartbeat of a term that has a time', () => {
    const bench = new Bench();
    announce(bench, 2, 3_000);
    bench.hear('c', heartbeat(3));
    expect(aheadOf(bench)).toBe(3_000);
    announce(bench, 3, 0);
    expect(aheadOf(bench)).toBe(0);
  });

  it('is not set back by a late heartbeat, nor changed by a deposed leader', () => {
    const bench = new Bench();
    announce(bench, 3, 0);
    bench.now += 900;
    announce(bench, 3, -800);
    announce(bench, 2, -3_000);
    announce(bench, 2, 3_000);
    expect(Math.abs(aheadOf(bench))).toBeLessThan(3);
  });

  it('gains nothing on a leader whose monotonic clock is slower', () => {
    const bench = new Bench();
    // The leader's group time runs slow by 122 parts per million because of a lead, and by 100 more because of its clock.
    const leaderAheadMs = () => -222e-6 * bench.now;
    for (; bench.now < HOUR_MS; bench.now += 10_000) announce(bench, 2, leaderAheadMs());
    expect(Math.abs(aheadOf(bench) - leaderAheadMs())).toBeLessThan(3);
  });
});

describe('a jump of group time', () => {
  const LEASES = { tune: { logsTimeJumps: true } };

  /** Proposes a command, and returns the jumps of group time that the leader logs before the command. */
  function jumpsBefore(bench: Bench): number[] {
    const effects = bench.step({ type: 'propose', drafts: [DRAFT], writers: [] });
    const entries = persists(effects).flatMap((write) => write.entries);
    expect(effects).toContainEqual({ type: 'proposed', entries: entries.slice(-1) });
    return entries.slice(0, -1).map((entry) => jumpIn(payloadOf(entry)));
  }

  /** The leader knows only its own clock and one voter's clock that is 7 s behind. Then the third voter reports the right time. */
  function lagThenCatchUp(options: BenchOptions): Bench {
    const bench = elected(0, [-7_000], options);
    expect(jumpsBefore(bench)).toEqual([]);
    bench.hear('c', {
      type: 'heartbeat-reply',
      term: 2 as Term,
      round: 0,
      clock: RIGHT + bench.now,
    } as Message);
    expect(Math.abs(aheadOf(bench))).toBeLessThan(2);
    return bench;
  }

  it('is logged once, before the next entry, when a correct clock ends a lag', () => {
    const bench = lagThenCatchUp(LEASES);
    const jumps = jumpsBefore(bench);
    expect(jumps).toHaveLength(1);
    expect(jumps[0]).toBeGreaterThanOrEqual(7_000);
    expect(jumps[0]).toBeLessThan(7_010);
    expect(jumpsBefore(bench)).toEqual([]);
  });

  it('is not logged for a machine without leases', () => {
    expect(jumpsBefore(lagThenCatchUp({}))).toEqual([]);
  });

  it('is not logged while time runs normally, even with many entries per millisecond', () => {
    const bench = elected(0, [0], LEASES);
    for (let i = 0; i < 500; i++) {
      bench.now += 0.07;
      expect(jumpsBefore(bench)).toEqual([]);
    }
  });

  it('is logged if it comes in many small steps', () => {
    const bench = elected(0, [], { ...LEASES, voters: ['a'] });
    let logged = 0;
    for (let i = 0; i < 100; i++) {
      bench.wallAhead += 2;
      for (const ms of jumpsBefore(bench)) logged += ms;
    }
    expect(logged).toBeGreaterThanOrEqual(195);
  });
});

describe('a sole voter that was down for an hour', () => {
  function restarted(options: BenchOptions): Bench {
    const tune = { logsTimeJumps: true, ...options.tune };
    const bench = new Bench({ voters: ['a'], lastStamp: RIGHT - HOUR_MS, ...options, tune });
    bench.wallAhead = RIGHT;
    return bench;
  }

  /** Runs an election, and returns the jump that the winner logs, in hours. */
  function hoursLogged(bench: Bench): number {
    const entries = persists([...bench.tick(), ...bench.sync()]).flatMap((write) => write.entries);
    expect(bench.engine.role).toBe('leader');
    const ticks = entries.filter(({ kind }) => kind === EntryKind.tick);
    return Math.round(ticks.reduce((sum, tick) => sum + jumpIn(payloadOf(tick)), 0) / HOUR_MS);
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
    const bench = restarted(ORPHANED);
    expect(hoursLogged(bench)).toBe(0);
    bench.step({ type: 'suspend', reason: 'a test' });
    bench.step({ type: 'suspend', reason: null });
    bench.wallAhead += 2 * HOUR_MS;
    expect(hoursLogged(bench)).toBe(2);
  });
});
