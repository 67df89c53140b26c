import type { Entry, Index } from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { resolveLimits } from '../../src/api/defaults.ts';
import type { Limits } from '../../src/api/options.ts';
import { Backlog } from '../../src/calls/backlog.ts';

function createHarness(limits: Partial<Limits> = {}) {
  const sim = new Simulation();
  const backlog = new Backlog(sim.node('n').ports.clock, resolveLimits(limits));
  let last = 0;
  const look = (commit: number): void => backlog.update(last as Index, commit as Index);
  const propose = (count: number, bytes = 44): void => {
    const frame = new Uint8Array(bytes);
    backlog.recordProposed(
      Array.from({ length: count }, () => ({ index: ++last, frame }) as unknown as Entry),
    );
  };
  look(0);
  return { sim, backlog, look, propose };
}

describe('a leader’s uncommitted backlog', () => {
  it('H52: is limited in entries and in bytes', () => {
    const { backlog, look, propose } = createHarness({ maxUncommitted: 100, maxUncommittedBytes: 60 * 300 });
    expect(backlog.capacity).toEqual({ entries: 100, bytes: 18_000 });
    propose(50);
    expect(backlog.capacity).toEqual({ entries: 50, bytes: 3_000 });
    propose(10);
    expect(backlog.capacity).toEqual({ entries: 40, bytes: 0 });
    look(50);
    expect(backlog.capacity).toEqual({ entries: 90, bytes: 15_000 });
    look(60);
    propose(100, 10);
    expect(backlog.capacity.entries).toBe(0);
    backlog.reset();
    look(60);
    expect(backlog.capacity.entries).toBe(0);
  });

  it('shrinks to what a majority stores in five seconds', async () => {
    const { sim, backlog, look, propose } = createHarness();
    propose(10_000);
    for (let commit = 1; commit <= 400; commit++) {
      await sim.runFor(10);
      look(commit);
    }
    // The commit rate is 100 entries per second.
    expect(backlog.capacity.entries).toBeLessThan(550 - 9_600);
    expect(backlog.capacity.entries).toBeGreaterThan(450 - 9_600);
    look(9_900);
    expect(backlog.capacity.entries).toBeGreaterThan(10_000);
  });

  it('shrinks to the bytes that a majority stores in a second, and recovers with one quick commit', async () => {
    const { sim, backlog, look, propose } = createHarness();
    const commitAfter = async (ms: number, index: number, bytes: number): Promise<number> => {
      propose(1, bytes - 256);
      await sim.runFor(ms);
      look(index);
      return backlog.capacity.bytes;
    };
    expect(await commitAfter(500, 1, 1_000)).toBe(16 * 2 ** 20);
    expect(await commitAfter(4_000, 2, 8_000_000)).toBeCloseTo(2_000_000, -1);
    expect(await commitAfter(4_000, 3, 1_000)).toBe(512 * 1024);
    expect(await commitAfter(10, 4, 500_000)).toBe(16 * 2 ** 20);
  });

  it('H52: rejects calls that would not commit in time, with a retry hint', async () => {
    const { sim, backlog, look, propose } = createHarness({ maxUncommitted: 300 });
    propose(300);
    backlog.setFull(true);
    for (let commit = 1; commit <= 400; commit++) {
      // A burst is not refused.
      if (commit < 100) expect(backlog.refusal(1_000_000, 1)).toBeNull();
      await sim.runFor(10);
      propose(1);
      backlog.recordAppended(1);
      look(commit);
    }
    expect(backlog.refusal(700, 10_000)).toBeNull();
    expect(backlog.refusal(1_100, 10_000)).toMatchObject({
      code: 'OVERLOADED',
      outcome: 'not-applied',
      retryable: true,
      bound: 'maxUncommitted',
      limit: 300,
      inUse: 300,
      retryAfterMs: 5_000,
    });
    expect(backlog.refusal(200, 100)?.retryAfterMs).toBeLessThan(1_200);
    backlog.setFull(false);
    expect(backlog.refusal(1_100, 10_000)).toBeNull();
  });

  it('is not named in a refusal while it has capacity', async () => {
    const { sim, backlog, look, propose } = createHarness();
    backlog.setFull(true);
    for (let last = 1; last <= 40; last++) {
      await sim.runFor(100);
      propose(1);
      backlog.recordAppended(1);
      look(last - 1);
    }
    expect(backlog.refusal(100, 10_000)?.message).toMatch(/\(commitsWithinTimeout: 100 of 7\d\)/);
    expect(backlog.timeoutError(3)).toMatchObject({ bound: 'commitsWithinTimeout', inUse: 3, limit: 3 });
  });
});

describe('a full backlog at the leader', () => {
  /** Returns a follower whose leader accepts 100 calls per second, and has refused the rest for `ms`. */
  async function jammed(ms: number) {
    const sim = new Simulation();
    const backlog = new Backlog(sim.node('n').ports.clock, resolveLimits());
    backlog.setFull(true);
    for (let passed = 0; passed < ms; passed += 10) {
      await sim.runFor(10);
      backlog.recordAppended(1);
    }
    return backlog;
  }

  it('H52: makes a follower reject calls that would not be accepted in time', async () => {
    const backlog = await jammed(4_000);
    expect(backlog.refusal(700, 10_000)).toBeNull();
    expect(backlog.refusal(800, 10_000)).toMatchObject({
      code: 'OVERLOADED',
      outcome: 'not-applied',
      retryable: true,
      bound: 'commitsWithinTimeout',
      limit: expect.closeTo(750, -1),
      inUse: 800,
      retryAfterMs: expect.closeTo(4_000, -2),
    });
    expect(backlog.refusal(50, 100)?.message).toMatch(/: 50 of 7\); try again in 2\d\d ms$/);
  });

  it('causes no rejections during a burst, or after it has drained', async () => {
    const backlog = await jammed(900);
    expect(backlog.refusal(1_000_000, 1)).toBeNull();
    expect(backlog.timeoutError(1)).toMatchObject({ code: 'OVERLOADED' });
    backlog.setFull(false);
    expect(backlog.timeoutError(1)).toBeNull();
  });
});
