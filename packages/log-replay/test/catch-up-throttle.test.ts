import { makeLog, TIMING } from '@smalti/sync-harness';
import { CatchUpThrottle } from '@smalti/sync-kit';
import { describe, expect, it } from 'vitest';
import { settingsOf } from '../src/options.ts';
import { Bench } from './bench.ts';

const MIB = 1024 * 1024;

/**
 * Returns a joining node that lacks 10,000 entries of about a kilobyte each. Meanwhile the leader announces one new entry every 20 ms,
 * `commits` times in all.
 */
function lacking(commits: number, busyBytesPerSecond: number): Bench {
  const length = 10_000 + commits;
  const bench = new Bench({
    source: makeLog(length, { 1: 1 }, 1_000),
    options: { busyBytesPerSecond },
    position: 10_000,
    ceiling: 10_000,
  });
  for (const name of ['a', 'leader']) bench.add(name);
  bench.joiner.start();
  for (let i = 1; i <= commits; i++) {
    bench.sim.schedule(20 * i, 'commit', () => {
      bench.joiner.ceiling = Math.max(bench.joiner.ceiling, 10_000 + i);
      bench.joiner.wake();
    });
  }
  return bench;
}

describe('while the group commits', () => {
  it('entries are fetched at the configured rate', () => {
    const bench = lacking(400, MIB);
    bench.run(4_000);
    const bytes = bench.joiner.verifiedBytes;
    expect(bytes).toBeGreaterThan(3.5 * MIB);
    expect(bytes).toBeLessThan(4.5 * MIB);
  });

  it('the rate stays above the commit rate', () => {
    const courtesy = new CatchUpThrottle(settingsOf({ busyBytesPerSecond: 1_000 }), 100, TIMING, 0);
    for (let ms = 1; ms <= 1_000; ms++) courtesy.notice(100 + ms, ms);
    // A thousand entries of a hundred bytes are committed per second, and the throttle allows four times that rate.
    courtesy.received(400, 40_000, 1_000);
    expect(courtesy.waitMs(1_000)).toBeGreaterThan(70);
    expect(courtesy.waitMs(1_000)).toBeLessThanOrEqual(100);
  });
});

describe('in an idle group', () => {
  it('entries are fetched at full speed after two heartbeats', () => {
    const bench = lacking(0, MIB);
    bench.run(2 * TIMING.heartbeatMs);
    expect(bench.joiner.verifiedBytes).toBeLessThan(MIB);
    bench.run(400);
    expect(bench.joiner.end).toMatchObject({ done: { index: 10_000 } });
  });

  it('throttling ends only after an election timeout if the group was busy, in case a disk has stalled', () => {
    const courtesy = new CatchUpThrottle(settingsOf({ busyBytesPerSecond: MIB }), 100, TIMING, 0);
    courtesy.notice(104, 20);
    courtesy.notice(108, 50);
    expect(courtesy.isBusy(49 + TIMING.electionMs)).toBe(true);
    expect(courtesy.isBusy(50 + TIMING.electionMs)).toBe(false);
  });

  it('the one or two commits of a join do not count as load', () => {
    const { heartbeatMs } = TIMING;
    const courtesy = new CatchUpThrottle(settingsOf({ busyBytesPerSecond: MIB }), 100, TIMING, 0);
    courtesy.notice(102, 2 * heartbeatMs - 1);
    expect(courtesy.isBusy(2 * heartbeatMs - 1)).toBe(true);
    expect(courtesy.isBusy(2 * heartbeatMs)).toBe(false);
  });

  it('entries come at full speed, and in a busy group too without a cap', () => {
    const bench = lacking(400, 0);
    bench.run(600);
    expect(bench.joiner.verified.index).toBeGreaterThanOrEqual(10_000);
  });
});
