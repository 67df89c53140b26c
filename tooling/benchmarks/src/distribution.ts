/** Returns the value below which the fraction `share` of the values lies. */
export function quantile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? Number.NaN;
}

/** The ratio between adjacent histogram buckets, and so the maximum overestimate of a reported latency. */
const BUCKET_RATIO = 1.02;
/** The bound of the first bucket, in milliseconds. */
const FIRST_BUCKET_MS = 0.05;

/** A latency histogram with logarithmic buckets. It can be sent between processes and merged. */
export class Histogram {
  readonly counts: number[] = [];
  /** The number of rejected requests, which count as slower than any latency. */
  refused = 0;

  record(ms: number): void {
    const step = Math.max(0, Math.ceil(Math.log(ms / FIRST_BUCKET_MS) / Math.log(BUCKET_RATIO)));
    this.counts[step] = (this.counts[step] ?? 0) + 1;
  }

  add(counts: readonly (number | null)[], refused: number): void {
    for (const [step, count] of counts.entries()) this.counts[step] = (this.counts[step] ?? 0) + (count ?? 0);
    this.refused += refused;
  }

  /**
   * Returns the bound, in milliseconds, of the bucket that contains the quantile. Returns infinity if the
   * quantile falls among the rejected requests.
   */
  quantile(share: number): number {
    const all = this.counts.reduce((sum, count) => sum + (count ?? 0), this.refused);
    let left = all * share;
    for (const [step, count] of this.counts.entries()) {
      left -= count ?? 0;
      if (left < 0) return FIRST_BUCKET_MS * BUCKET_RATIO ** step;
    }
    return Number.POSITIVE_INFINITY;
  }
}

/** Builds a histogram from another process's counts. */
export function histogramFromCounts(counts: readonly (number | null)[]): Histogram {
  const steps = new Histogram();
  steps.add(counts, 0);
  return steps;
}
