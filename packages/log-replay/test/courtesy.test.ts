import { makeLog, TIMING } from '@smalti/sync-harness';
import { Courtesy } from '@smalti/sync-kit';
import { describe, expect, it } from 'vitest';
import { settingsOf } from '../src/options.ts';
import { Bench } from './bench.ts';

const MIB = 1024 * 1024;

/** A joiner that lacks 10,000 entries of about a kilobyte, while the leader announces more every 20 ms, or nothing. */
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
  it('entries are fetched at a bounded rate, from both peers that have them', () => {
    const bench = lacking(400, MIB);
    bench.run(4_000);
    const bytes = bench.joiner.verifiedBytes;
    expect(bytes).toBeGreaterThan(3.5 * MIB);
    expect(bytes).toBeLessThan(4.5 * MIB);
    const sources = [...(bench.joiner.reports.at(-1)?.sources.keys() ?? [])];
    expect(sources.sort()).toEqual(['a', 'leader']);
  });

  it('the rate drops while responses are delayed', () => {
    const bench = lacking(400, MIB);
    bench.run(2_000);
    const before = bench.joiner.verifiedBytes;
    bench.conditions.latencyMs = 12;
    bench.run(2_000);
    expect(bench.joiner.verifiedBytes - before).toBeGreaterThan(MIB / 4);
    expect(bench.joiner.verifiedBytes - before).toBeLessThan(MIB);
  });

  it('batches are small', () => {
    const bench = lacking(100, MIB);
    bench.run(2_000);
    for (const { message } of bench.delivered) {
      if (message.type === 'run') expect(message.frames.length).toBeLessThanOrEqual(64 * 1024);
    }
  });

  it('the rate starts low and doubles every 100 ms', () => {
    const bench = lacking(400, MIB);
    const at: number[] = [];
    for (let tenth = 0; tenth < 20; tenth++) {
      bench.run(100);
      at.push(bench.joiner.verifiedBytes);
    }
    // The first entries came within the first tenth; at the full rate a tenth brings 100 KiB.
    expect(at[1]).toBeGreaterThan(0);
    expect(at[1]).toBeLessThan(64 * 1024);
    expect((at[3] ?? 0) - (at[2] ?? 0)).toBeGreaterThan((at[1] ?? 0) - (at[0] ?? 0));
    expect((at[19] ?? 0) - (at[9] ?? 0)).toBeGreaterThan(0.9 * MIB);
  });

  it('a large entry during slow start causes hardly more delay than later', () => {
    const courtesy = new Courtesy(settingsOf({ busyBytesPerSecond: MIB }), 100, TIMING, 0);
    courtesy.received(1, 2 * MIB, 0);
    expect(courtesy.waitMs(0)).toBeGreaterThan(2_000);
    expect(courtesy.waitMs(0)).toBeLessThan(2_500);
  });

  it('the rate stays above the commit rate', () => {
    const courtesy = new Courtesy(settingsOf({ busyBytesPerSecond: 1_000 }), 100, TIMING, 0);
    courtesy.received(10, 1_000, 0);
    for (let ms = 1; ms <= 1_000; ms++) courtesy.notice(100 + ms, ms);
    // A thousand entries of a hundred bytes are committed per second, and the throttle allows four times that rate.
    const before = courtesy.waitMs(1_000);
    courtesy.received(4_000, 400_000, 1_000);
    expect(courtesy.waitMs(1_000) - before).toBeGreaterThan(900);
    expect(courtesy.waitMs(1_000) - before).toBeLessThan(1_100);
  });
});

describe('in an idle group', () => {
  it('entries are fetched at full speed after one heartbeat', () => {
    const bench = lacking(0, MIB);
    bench.run(TIMING.heartbeatMs);
    expect(bench.joiner.verifiedBytes).toBeLessThan(MIB);
    bench.run(400);
    expect(bench.joiner.end).toMatchObject({ done: { index: 10_000 } });
  });

  it('throttling ends only after an election timeout if the group was busy, in case a disk has stalled', () => {
    const courtesy = new Courtesy(settingsOf({ busyBytesPerSecond: MIB }), 100, TIMING, 0);
    courtesy.notice(104, 20);
    courtesy.notice(108, 50);
    expect(courtesy.isBusy(49 + TIMING.electionMs)).toBe(true);
    expect(courtesy.isBusy(50 + TIMING.electionMs)).toBe(false);
  });

  it('throttling ends two heartbeats after a few commits, and the one or two commits of a join do not count', () => {
    const { heartbeatMs } = TIMING;
    const courtesy = new Courtesy(settingsOf({ busyBytesPerSecond: MIB }), 100, TIMING, 0);
    courtesy.notice(102, heartbeatMs - 1);
    expect(courtesy.isBusy(heartbeatMs - 1)).toBe(true);
    expect(courtesy.isBusy(heartbeatMs)).toBe(false);
    courtesy.notice(103, 200);
    expect(courtesy.isBusy(199 + 2 * heartbeatMs)).toBe(true);
    expect(courtesy.isBusy(200 + 2 * heartbeatMs)).toBe(false);
  });

  it('entries come at full speed, and in a busy group too if throttling is off', () => {
    const bench = lacking(400, 0);
    bench.run(600);
    expect(bench.joiner.verified.index).toBeGreaterThanOrEqual(10_000);
  });
});
