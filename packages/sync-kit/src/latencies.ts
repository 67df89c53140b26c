const SAMPLES = 128;

/** Keeps the last 128 response times. */
export class Latencies {
  readonly #samples: number[] = [];
  #nextSlot = 0;
  /**
   * The sorted samples, or null after a new sample. They are cached because percentiles are read on every
   * event loop turn.
   */
  #sorted: readonly number[] | null = null;

  /** Adds a response time in milliseconds, which replaces the oldest sample once the window is full. */
  record(ms: number): void {
    this.#samples[this.#nextSlot] = ms;
    this.#nextSlot = (this.#nextSlot + 1) % SAMPLES;
    this.#sorted = null;
  }

  /**
   * Returns the response time in milliseconds at the quantile `share` (0 to 1), or null if there are no
   * samples.
   */
  percentile(share: number): number | null {
    this.#sorted ??= this.#samples.toSorted((a, b) => a - b);
    const sorted = this.#sorted;
    return sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))] ?? null;
  }
}
