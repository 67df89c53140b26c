import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Step } from './section.ts';

const MIN_WINDOWS = 3;
const MAX_WINDOWS = 16;
/** V8 optimizes a long path only after thousands of runs, even if the first windows show little gain. */
const MIN_WARM_RUNS = 6_000;
/** A step that runs less often than this in a window spends its time in loops, which warm up at once. */
const MIN_RUNS_PER_WINDOW = 100;
/** A step is still warming up while a window takes less than this share of the one before. */
const WARMING_RATIO = 0.9;
/** The steps between two readings of the meter double until they fill this share of a window. */
const BATCH_SHARE = 1 / 8;

export interface Timing {
  /** Reads the CPU time of the processes that count, in microseconds. */
  readonly readCpuUs: () => number;
  /** The CPU time of one window. */
  readonly windowUs: number;
  readonly width: number;
  readonly isCold: boolean;
}

/** Holds the last result, so that the compiler cannot remove a step. */
export const kept: { result?: unknown } = {};

/**
 * Runs a step in windows until it stops getting faster. Returns its mean CPU microseconds in the last two.
 */
export async function timeStep(step: Step, { readCpuUs, windowUs, width, isCold }: Timing): Promise<number> {
  let [runs, batch] = [0, width];

  async function runUntil(end: number): Promise<void> {
    while (runs < end) {
      const result = step(runs++);
      // An `await` would cost more than the fastest synchronous steps.
      kept.result = result instanceof Promise ? await result : result;
    }
  }

  async function timeWindow(): Promise<number> {
    const [beganUs, firstRun] = [readCpuUs(), runs];
    let usedUs = 0;
    while (usedUs < windowUs) {
      const [end, beforeUs] = [runs + batch, usedUs];
      await Promise.all(Array.from({ length: width }, () => runUntil(end)));
      await nextTurn();
      usedUs = readCpuUs() - beganUs;
      if (usedUs - beforeUs < windowUs * BATCH_SHARE) batch *= 2;
    }
    return usedUs / (runs - firstRun);
  }

  let [previous, last] = [0, await timeWindow()];
  if (isCold) return last;
  const isWarming = (): boolean =>
    last < WARMING_RATIO * previous || (runs < MIN_WARM_RUNS && last * MIN_RUNS_PER_WINDOW < windowUs);
  for (let count = 1; count < MIN_WINDOWS || (count < MAX_WINDOWS && isWarming()); count++)
    [previous, last] = [last, await timeWindow()];
  return (previous + last) / 2;
}
