import { performance } from '@smalti/platform-node/internal';
import type { CommandReport } from '../view/view.ts';

/** How long a sample stays in the report. */
const SAMPLE_WINDOW_MS = 10_000;
/** The maximum number of samples taken between two reports. */
const SAMPLES_PER_REPORT = 64;

/** Commands with the same latency, and the time at which they were answered. */
interface LatencySample {
  readonly at: number;
  readonly ms: number;
  readonly times: number;
}

/**
 * Samples the recent latency of client commands. It takes a few samples after each report, and none while no
 * reports are requested.
 */
export class CommandTimes {
  readonly #now: () => number;
  #samples: LatencySample[] = [];
  #samplesLeft = 0;

  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  /** Records that `times` commands were answered after `ms` milliseconds. */
  took(ms: number, times: number): void {
    if (this.#samplesLeft === 0) return;
    this.#samplesLeft--;
    this.#samples.push({ at: this.#now(), ms, times });
  }

  /**
   * Returns the latency percentiles, or null if there are no samples, and enables the next round of sampling.
   */
  report(): CommandReport | null {
    this.#samplesLeft = SAMPLES_PER_REPORT;
    const since = this.#now() - SAMPLE_WINDOW_MS;
    this.#samples = this.#samples.filter(({ at }) => at > since);
    if (this.#samples.length === 0) return null;
    const sorted = this.#samples.toSorted((a, b) => a.ms - b.ms);
    const looked = sorted.reduce((sum, { times }) => sum + times, 0);
    const below = (share: number): number => {
      let left = Math.ceil(looked * share);
      for (const { ms, times } of sorted) {
        left -= times;
        if (left <= 0) return ms;
      }
      return 0;
    };
    return { looked, halfMs: below(0.5), mostMs: below(0.99) };
  }
}
