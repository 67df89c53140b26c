/** The ratio between consecutive bucket bounds. A reported latency is too high by at most this factor. */
const BUCKET_RATIO = 1.02;
/** The bound of the first bucket. */
const FIRST_BUCKET_MS = 0.01;

/** A logarithmic histogram, which records many latencies in little memory. */
export class Latencies {
  readonly #counts: number[] = [];
  #total = 0;

  get count(): number {
    return this.#total;
  }

  record(ms: number): void {
    const step = Math.max(0, Math.ceil(Math.log(ms / FIRST_BUCKET_MS) / Math.log(BUCKET_RATIO)));
    this.#counts[step] = (this.#counts[step] ?? 0) + 1;
    this.#total += 1;
  }

  /** Returns the latency in milliseconds at the quantile `share`; null if nothing was recorded. */
  quantile(share: number): number | null {
    let left = this.#total * share;
    for (const [step, count = 0] of this.#counts.entries()) {
      left -= count;
      if (count > 0 && left <= 0) return FIRST_BUCKET_MS * BUCKET_RATIO ** step;
    }
    return null;
  }
}
