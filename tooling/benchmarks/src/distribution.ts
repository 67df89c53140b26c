/** Returns the value below which the fraction `share` of the values lies. */
export function quantile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? Number.NaN;
}

/** The ratio between adjacent histogram buckets, and so the maximum overestimate of a reported latency. */
const STEP = 1.02;
/** The bound of the first bucket, in milliseconds. */
const FIRST_MS = 0.05;

/** A latency histogram with logarithmic buckets. It can be sent between processes and merged. */
export class Steps {
  readonly counts: number[] = [];
  /** The number of rejected requests, which count as slower than any latency. */
  refused = 0;

  note(ms: number): void {
    const step = Math.max(0, Math.ceil(Math.log(ms / FIRST_MS) / Math.log(STEP)));
    this.counts[step] = (this.counts[step] ?? 0) + 1;
  }

  add(counts: readonly (number | null)[], refused: number): void {
    for (const [step, count] of counts.entries()) this.counts[step] = (this.counts[step] ?? 0) + (count ?? 0);
    this.refused += refused;
  }

  /**
   * Returns the bound, in milliseconds, of the bucket that contains the quantile. Returns infinity if the quantile falls among the
   * rejected requests.
   */
  quantile(share: number): number {
    const all = this.counts.reduce((sum, count) => sum + (count ?? 0), this.refused);
    let left = all * share;
    for (const [step, count] of this.counts.entries()) {
      left -= count ?? 0;
      if (left < 0) return FIRST_MS * STEP ** step;
    }
    return Number.POSITIVE_INFINITY;
  }
}

/** Builds a histogram from another process's counts. */
export function stepsOf(counts: readonly (number | null)[]): Steps {
  const steps = new Steps();
  steps.add(counts, 0);
  return steps;
}
