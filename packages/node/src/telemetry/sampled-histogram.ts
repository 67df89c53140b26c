import type { Distribution } from '../metrics/distribution.ts';
import type { OpenTelemetryAttributes, OpenTelemetryMeter } from './open-telemetry.ts';

/** So many observations are recorded each time, at most: it costs about a microsecond for each. */
const MOST = 1_000;

/**
 * Hands on what was observed to a histogram of OpenTelemetry, which takes observations one by one alone. Where there were too many, it
 * is given as large a part of each bucket, so that shares and means stay what they are.
 */
export class SampledHistogram {
  readonly #histogram: ReturnType<OpenTelemetryMeter['createHistogram']>;
  /** What was there the last time, by bucket. */
  #counts: readonly number[] = [];
  #sums: readonly number[] = [];
  /** Parts of observations that are not recorded yet. */
  readonly #owed: number[] = [];

  constructor(histogram: ReturnType<OpenTelemetryMeter['createHistogram']>) {
    this.#histogram = histogram;
  }

  tell({ counts, sums }: Distribution, attributes: OpenTelemetryAttributes): void {
    const fresh = counts.map((count, at) => count - (this.#counts[at] ?? 0));
    const all = fresh.reduce((sum, count) => sum + count, 0);
    const share = Math.min(1, MOST / all);
    for (const [at, count] of fresh.entries()) {
      if (count === 0) continue;
      const mean = ((sums[at] ?? 0) - (this.#sums[at] ?? 0)) / count;
      let owed = (this.#owed[at] ?? 0) + count * share;
      for (; owed >= 1; owed--) this.#histogram.record(mean, attributes);
      this.#owed[at] = owed;
    }
    this.#counts = [...counts];
    this.#sums = [...sums];
  }
}
