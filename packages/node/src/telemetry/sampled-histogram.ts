import type { Distribution } from '../metrics/distribution.ts';
import { ignoringFailure } from './ignoring-failure.ts';
import type { OpenTelemetryAttributes, OpenTelemetryMeter } from './open-telemetry.ts';

/** The maximum number of observations recorded per collection, because each takes about a microsecond. */
const MAX_OBSERVATIONS = 1_000;

/**
 * Forwards a distribution to an OpenTelemetry histogram, which accepts only single observations. If there are too many observations, the
 * same fraction of each bucket is recorded, which preserves proportions and means.
 */
export class SampledHistogram {
  readonly #histogram: ReturnType<OpenTelemetryMeter['createHistogram']>;
  /** The counts and sums at the last collection, by bucket. */
  #counts: readonly number[] = [];
  #sums: readonly number[] = [];
  /** The fractional observations that are not recorded yet, by bucket. */
  readonly #owed: number[] = [];

  constructor(histogram: ReturnType<OpenTelemetryMeter['createHistogram']>) {
    this.#histogram = histogram;
  }

  record({ counts, sums }: Distribution, attributes: OpenTelemetryAttributes): void {
    const fresh = counts.map((count, at) => count - (this.#counts[at] ?? 0));
    const all = fresh.reduce((sum, count) => sum + count, 0);
    const share = Math.min(1, MAX_OBSERVATIONS / all);
    for (const [at, count] of fresh.entries()) {
      if (count === 0) continue;
      const mean = ((sums[at] ?? 0) - (this.#sums[at] ?? 0)) / count;
      let owed = (this.#owed[at] ?? 0) + count * share;
      for (; owed >= 1; owed--) ignoringFailure(() => this.#histogram.record(mean, attributes));
      this.#owed[at] = owed;
    }
    this.#counts = [...counts];
    this.#sums = [...sums];
  }
}
