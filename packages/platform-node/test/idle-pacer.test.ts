import { performance } from 'node:perf_hooks';
import { TimeSlice } from '@smalti/core/steps';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { IdlePacer } from '../src/idle-pacer.ts';
import { nodePlatform } from '../src/index.ts';
import { NodeScheduler } from '../src/scheduler.ts';
import { TurnBudget } from '../src/turn-budget.ts';

/**
 * Runs background work in slices of 1 ms, competing with clients that need the fraction `load` of the event
 * loop's time. Returns the share that the background work got.
 */
function backgroundShare(load: number, minShare?: number): number {
  const loop = { now: 0, idleMs: 0 };
  const pacer = new IdlePacer(new TurnBudget({ now: () => loop.now, idleMs: () => loop.idleMs }));
  if (minShare !== undefined) pacer.setMinShare(minShare);
  let [workedMs, servedMs] = [0, 0];
  while (loop.now < 20_000) {
    loop.now += 1;
    workedMs += 1;
    pacer.worked(1);
    // In each event loop turn, clients run for at most one time slice, plus the whole of any pause in the
    // background work.
    const pauseMs = Math.ceil(pacer.waitMs());
    const clientMs = Math.min(load * (loop.now + pauseMs) - servedMs, Math.max(0.25, pauseMs));
    servedMs += clientMs;
    loop.idleMs += Math.max(0, pauseMs - clientMs);
    loop.now += Math.max(pauseMs, clientMs);
  }
  return workedMs / loop.now;
}

describe('the pacer', () => {
  it('gives background work all of an idle loop', () => {
    expect(backgroundShare(0)).toBe(1);
  });

  it('leaves clients half as much again as they use', () => {
    expect(backgroundShare(0.1)).toBeCloseTo(0.85, 1);
    expect(backgroundShare(0.4)).toBeCloseTo(0.4, 1);
  });

  it('gives background work its minimum share of a saturated loop', () => {
    expect(backgroundShare(1)).toBeCloseTo(0.25, 1);
    expect(backgroundShare(1, 0.05)).toBeCloseTo(0.05, 1);
    expect(backgroundShare(1, 0.5)).toBeCloseTo(0.5, 1);
  });

  it('bounds the pause after a very long slice', () => {
    let now = 0;
    const pacer = new IdlePacer(new TurnBudget({ now: () => now, idleMs: () => 0 }));
    now = 600_000;
    pacer.worked(60_000);
    expect(pacer.waitMs()).toBe(250);
  });

  it.each([0, -1, 1.5, Number.NaN])('rejects a share of %d', (share) => {
    expect(() => nodePlatform({ backgroundShare: share })).toThrow(`option backgroundShare is ${share}`);
  });
});

describe('time slices of 1 ms', () => {
  function createLoop() {
    const times = { now: 0, idleMs: 0 };
    const clock = { now: () => times.now };
    const waiting: (() => void)[] = [];
    const pacer = new IdlePacer(
      new TurnBudget({
        ...clock,
        idleMs: () => times.idleMs,
        afterTurn: (done) => waiting.push(done),
      }),
    );
    function runSlice(): number {
      const slice = new TimeSlice(clock, { pacer, endOfTurn() {}, nextTurn() {} }, { ms: 1, most: 4 });
      do times.now += 0.25;
      while (!slice.did(1));
      return slice.elapsedMs;
    }
    /** Runs 20 turns, and returns the length of each job's slice in the last one. */
    function runTurns({ busyMs = 0, idleMs = 0, jobs = 1 }): number[] {
      let slices: number[] = [];
      for (let turn = 0; turn < 20; turn++) {
        times.now += busyMs + idleMs;
        times.idleMs += idleMs;
        slices = Array.from({ length: jobs }, runSlice);
        for (const done of waiting.splice(0)) done();
      }
      return slices;
    }
    return { pacer, waiting, runSlice, runTurns };
  }

  it.each([
    ['stay short in short turns', { busyMs: 2 }, [1]],
    ['stay short in an idle loop', { idleMs: 100 }, [1]],
    ['do not grow with each other', { jobs: 8 }, Array(8).fill(1)],
    ['grow to a quarter of a turn', { busyMs: 31 }, [10]],
    ['stay below 50 ms', { busyMs: 300 }, [49]],
    ['share those 50 ms evenly', { busyMs: 300, jobs: 4 }, [12, 12, 12, 12]],
  ])('%s', (_, load, expected) => {
    expect(createLoop().runTurns(load)).toEqual(expected);
  });

  it('follow the configured share', () => {
    const { pacer, runTurns } = createLoop();
    pacer.setMinShare(0.05);
    expect(runTurns({ busyMs: 100 })).toEqual([5]);
    pacer.setMinShare(1);
    expect(runTurns({ busyMs: 0.5 })).toEqual([1]);
  });

  it('start short again after a time without background work, in which no turn is measured', () => {
    const { waiting, runSlice, runTurns } = createLoop();
    runTurns({ busyMs: 100 });
    runTurns({ busyMs: 100, jobs: 0 });
    expect(waiting).toEqual([]);
    expect(runSlice()).toBe(1);
  });
});

describe('a job that makes ten disk calls after every 40 ms of work', () => {
  /** Runs 100 turns of a host. Returns the job's share of the time, its cycles, and its longest turn. */
  function runHost(turnMs: (turn: number) => number, callMs = 1) {
    let now = 0;
    const clock = { now: () => now };
    const waiting: (() => void)[] = [];
    const job = { workMs: 40, calls: 0, callEndsAt: 0, cycles: 0 };
    const pacer = new IdlePacer(
      new TurnBudget({
        ...clock,
        idleMs: () => 0,
        afterTurn: (done) => waiting.push(done),
        awaitDisk(maxMs) {
          if (job.calls === 0) return false;
          now = Math.min(now + maxMs, Math.max(now, job.callEndsAt));
          return endCall();
        },
      }),
    );
    function runSlice(): void {
      const slice = new TimeSlice(clock, { pacer, endOfTurn() {}, nextTurn() {} }, { ms: 1, most: 1 });
      do now += 1;
      while (--job.workMs > 0 && !slice.did(1));
      pacer.worked(slice.elapsedMs);
      if (job.workMs === 0)
        Object.assign(job, { workMs: 40, calls: 10, callEndsAt: now + callMs, cycles: job.cycles + 1 });
    }
    function endCall(): boolean {
      if (now < job.callEndsAt) return false;
      job.callEndsAt = now + callMs;
      if (--job.calls === 0) runSlice();
      return true;
    }
    const jobMs = Array.from({ length: 100 }, (_, turn) => {
      now += turnMs(turn);
      const began = now;
      if (job.calls === 0) runSlice();
      else endCall();
      for (const done of waiting.splice(0)) done();
      return now - began;
    });
    const share = jobMs.reduce((sum, ms) => sum + ms) / now;
    return { share, cycles: job.cycles, longestMs: Math.max(...jobMs), lastMs: jobMs.at(-1) };
  }

  it.each([45, 100, 150])('gets a quarter of the time beside turns of %d ms', (turnMs) => {
    const { share, cycles, longestMs } = runHost(() => turnMs);
    expect(share).toBeGreaterThan(0.22);
    expect(longestMs).toBeLessThan(turnMs / 3 + 2);
    // A cycle takes 50 ms.
    expect(cycles).toBeGreaterThan((0.85 * 100 * turnMs) / 3 / 50);
  });

  it('never blocks a host with short turns, even after a single long one', () => {
    const { longestMs } = runHost((turn) => (turn === 20 ? 500 : 20), 1_000);
    expect(longestMs).toBeLessThan(7);
  });

  it('waits for a hung disk only within the budget, and only for a few turns', () => {
    const { longestMs, lastMs } = runHost(() => 100, Number.POSITIVE_INFINITY);
    expect(longestMs).toBeLessThan(100 / 3 + 2);
    expect(lastMs).toBe(0);
  });
});

it('does not pause on a runtime that measures no idle time', () => {
  const timing = vi.spyOn(performance, 'nodeTiming', 'get').mockReturnValue({} as never);
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => {
    for (const spy of [timing, now]) spy.mockRestore();
  });
  const { pacer } = new NodeScheduler();
  now.mockReturnValue(200);
  pacer.worked(10);
  expect(pacer.waitMs()).toBe(0);
});
