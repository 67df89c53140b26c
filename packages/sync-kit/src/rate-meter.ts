/** Measures how fast a total grows, as an exponential moving average with the time constant `memoryMs`. */
export class RateMeter {
  readonly #decayMs: number;
  #total = 0;
  #lastSampleAt: number | null = null;
  #ratePerMs = 0;
  #observedMs = 0;

  /** @param memoryMs default: 5,000. */
  constructor(memoryMs = 5_000) {
    this.#decayMs = memoryMs;
  }

  /** Records the total at time `now`. A total that has decreased becomes the new baseline. */
  record(total: number, now: number): void {
    if (this.#lastSampleAt === null || total < this.#total) {
      this.#lastSampleAt = now;
      this.#total = total;
      return;
    }
    const passed = now - this.#lastSampleAt;
    if (passed <= 0) return;
    const weight = 1 - Math.exp(-passed / this.#decayMs);
    this.#ratePerMs += ((total - this.#total) / passed - this.#ratePerMs) * weight;
    this.#observedMs += passed;
    this.#lastSampleAt = now;
    this.#total = total;
  }

  /**
   * Estimates the milliseconds until the total has grown by `left`. Returns null if no growth has been
   * measured.
   */
  remainingMs(left: number): number | null {
    if (left <= 0) return 0;
    // The average starts at zero, so correct its bias while the observed time is short.
    const seen = 1 - Math.exp(-this.#observedMs / this.#decayMs);
    return this.#ratePerMs > 0 ? Math.round((left * seen) / this.#ratePerMs) : null;
  }
}
