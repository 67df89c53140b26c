import { makeLog, TIMING } from '@smalti/sync-harness';
import { CatchUpThrottle } from '@smalti/sync-kit';
import { describe, expect, it } from 'vitest';
import { resolveSettings } from '../src/options.ts';
import { Harness } from './harness.ts';

const MIB = 1024 * 1024;

/**
 * Returns a joining node that lacks 10,000 entries of about a kilobyte each. Meanwhile the leader announces
 * one new entry every 20 ms, `commits` times in all.
 */
function laggingJoiner(commits: number, busyBytesPerSecond: number): Harness {
  const length = 10_000 + commits;
  const harness = new Harness({
    source: makeLog(length, { 1: 1 }, 1_000),
    options: { busyBytesPerSecond },
    position: 10_000,
    ceiling: 10_000,
  });
  for (const name of ['a', 'leader']) harness.add(name);
  harness.joiner.start();
  for (let i = 1; i <= commits; i++) {
    harness.sim.schedule(20 * i, 'commit', () => {
      harness.joiner.ceiling = Math.max(harness.joiner.ceiling, 10_000 + i);
      harness.joiner.wake();
    });
  }
  return harness;
}

describe('while the group commits', () => {
  it('entries are fetched at the configured rate', () => {
    const harness = laggingJoiner(400, MIB);
    harness.run(4_000);
    const bytes = harness.joiner.verifiedBytes;
    expect(bytes).toBeGreaterThan(3.5 * MIB);
    expect(bytes).toBeLessThan(4.5 * MIB);
  });

  it('the rate stays above the commit rate', () => {
    const courtesy = new CatchUpThrottle(resolveSettings({ busyBytesPerSecond: 1_000 }), 100, TIMING, 0);
    for (let ms = 1; ms <= 1_000; ms++) courtesy.notice(100 + ms, ms);
    // A thousand entries of a hundred bytes are committed per second, and the throttle allows four times that
    // rate.
    courtesy.received(400, 40_000, 1_000);
    expect(courtesy.waitMs(1_000)).toBeGreaterThan(70);
    expect(courtesy.waitMs(1_000)).toBeLessThanOrEqual(100);
  });
});

describe('in an idle group', () => {
  it('entries are fetched at full speed after two heartbeats', () => {
    const harness = laggingJoiner(0, MIB);
    harness.run(2 * TIMING.heartbeatMs);
    expect(harness.joiner.verifiedBytes).toBeLessThan(MIB);
    harness.run(400);
    expect(harness.joiner.end).toMatchObject({ done: { index: 10_000 } });
  });

  it('throttling ends only after an election timeout if the group was busy, in case a disk has stalled', () => {
    const courtesy = new CatchUpThrottle(resolveSettings({ busyBytesPerSecond: MIB }), 100, TIMING, 0);
    courtesy.notice(104, 20);
    courtesy.notice(108, 50);
    expect(courtesy.isBusy(49 + TIMING.electionMs)).toBe(true);
    expect(courtesy.isBusy(50 + TIMING.electionMs)).toBe(false);
  });

  it('the one or two commits of a join do not count as load', () => {
    const { heartbeatMs } = TIMING;
    const courtesy = new CatchUpThrottle(resolveSettings({ busyBytesPerSecond: MIB }), 100, TIMING, 0);
    courtesy.notice(102, 2 * heartbeatMs - 1);
    expect(courtesy.isBusy(2 * heartbeatMs - 1)).toBe(true);
    expect(courtesy.isBusy(2 * heartbeatMs)).toBe(false);
  });

  it('entries come at full speed, and in a busy group too without a cap', () => {
    const harness = laggingJoiner(400, 0);
    harness.run(600);
    expect(harness.joiner.verified.index).toBeGreaterThanOrEqual(10_000);
  });
});
