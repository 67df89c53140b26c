import { toPeerId } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { Courtesy } from '../src/index.ts';
import { SETTINGS } from './settings.ts';

it('batches are small in a busy group, and full-sized in an idle one', () => {
  const settings = { ...SETTINGS, busyBytesPerSecond: 1024 * 1024 };
  const throttle = new Courtesy(settings, 100, { heartbeatMs: 50, electionMs: 500 }, 0);
  // A batch is 8 KiB of entries whose size is not known yet.
  expect(throttle.batchEntries(0)).toBe(32);
  expect(throttle.batchEntries(50)).toBe(SETTINGS.batchEntries);
  throttle.received(10, 10 * 1024, 0);
  expect(throttle.batchEntries(0)).toBe(8);
});

const KIB = 1024;
const MIB = 1024 * KIB;
const TIMING = { heartbeatMs: 100, electionMs: 1_000 };
const BATCH = 64 * KIB;

/** A joiner that fetches from one peer, one request at a time, while the group commits. */
class Fetching {
  readonly throttle: Courtesy;
  readonly commitsPerSecond: number;
  now = 0;

  constructor(fetches: 'entries' | 'parts', commitsPerSecond = 100) {
    this.commitsPerSecond = commitsPerSecond;
    this.throttle = new Courtesy({ ...SETTINGS, busyBytesPerSecond: 16 * MIB }, 0, TIMING, 0, fetches);
  }

  /** Simulates a reply with entries of 4 KiB and the pause after it. Returns the total duration. */
  ask(tookMs: number, bytes = BATCH, peer = 'a'): number {
    const { throttle, now: sentAt } = this;
    this.now += tookMs;
    throttle.notice(Math.floor((this.now * this.commitsPerSecond) / 1_000), this.now);
    throttle.received(bytes / (4 * KIB), bytes, this.now);
    throttle.answered({ peer: toPeerId(peer), sentAt }, bytes, this.now);
    this.now += throttle.waitMs(this.now);
    return this.now - sentAt;
  }

  /** Returns the MiB per second over three seconds of replies that each take `tookMs`. */
  rate(tookMs: number, bytes = BATCH, peer = 'a'): number {
    let [ms, all] = [0, 0];
    for (; ms < 3_000; all += bytes) ms += this.ask(tookMs, bytes, peer);
    return (all * 1_000) / ms / MIB;
  }

  /** Runs until the warm-up is over, with replies that each take `tookMs`. */
  warm(tookMs = 1, bytes = BATCH): this {
    this.rate(tookMs, bytes);
    return this;
  }
}

describe('delayed responses', () => {
  it('lower the rate, down to an eighth, until responses are fast again', () => {
    const fetching = new Fetching('parts').warm();
    expect(fetching.rate(1)).toBeCloseTo(16, 0);
    expect(fetching.ask(5)).toBeCloseTo(16);
    expect(fetching.rate(20)).toBeCloseTo(2, 1);
    expect(fetching.rate(1)).toBeCloseTo(16, 0);
  });

  it('do not lower the rate below twice the commit rate', () => {
    expect(new Fetching('entries', 512).warm().rate(10)).toBeCloseTo(4, 0);
  });

  it('cause no pause if they took as long as the minimum rate allows', () => {
    expect(new Fetching('entries').warm(60).ask(80)).toBe(80);
  });

  it('cause a pause of at most one heartbeat', () => {
    const fetching = new Fetching('parts').warm(1, MIB);
    expect(fetching.ask(200, MIB)).toBe(200 + TIMING.heartbeatMs);
  });

  it('do not include larger responses, or those of a more distant peer', () => {
    expect(new Fetching('parts').warm(1, 8 * KIB).rate(3)).toBeCloseTo(16, 0);
    expect(new Fetching('parts').warm(1).rate(3, BATCH, 'far')).toBeCloseTo(16, 0);
  });
});

it('responses requested while the group was idle share one slow-start pause', () => {
  const { throttle } = new Fetching('entries');
  throttle.notice(10, 0);
  for (let i = 0; i < 16; i++) throttle.received(16, BATCH, 0);
  // In addition to the pause, they take as long as one MiB at the full rate.
  expect(throttle.waitMs(0)).toBeGreaterThan(400);
  expect(throttle.waitMs(0)).toBeLessThan(400 + 1_000 / 16 + 1);
});

describe('the rate of parts', () => {
  it('starts at 64 KiB per second, and reaches its limit after two seconds', () => {
    const { throttle } = new Fetching('parts');
    throttle.notice(10, 0);
    throttle.received(1, 16 * KIB, 0);
    expect(throttle.waitMs(0)).toBeCloseTo(230);
    throttle.notice(20, 1_500);
    throttle.received(1, 4 * MIB, 2_000);
    expect(throttle.waitMs(2_000)).toBeCloseTo(230);
  });

  it('does not grow with the commit rate, unlike that of entries', () => {
    expect(new Fetching('parts', 2_048).warm().rate(1)).toBeCloseTo(16, 0);
    expect(new Fetching('entries', 2_048).warm().rate(1)).toBeCloseTo(32, -1);
  });

  it('is doubled by hurry, whatever the delay', () => {
    const fetching = new Fetching('parts').warm();
    fetching.throttle.hurry();
    expect(fetching.rate(1)).toBeCloseTo(32, 0);
    expect(fetching.ask(10)).toBe(10);
  });
});
