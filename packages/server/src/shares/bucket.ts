/** A token bucket that may go into debt. Each token takes `intervalMs` to come back. */
export class Bucket {
  readonly #intervalMs: number;
  /** The time at which the bucket will be full again. */
  #fullAt = Number.NEGATIVE_INFINITY;

  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs;
  }

  /** Takes tokens, or returns them if `count` is negative. */
  take(now: number, count: number): void {
    this.#fullAt = Math.max(this.#fullAt, now) + count * this.#intervalMs;
  }

  /** Returns the number of tokens that have not come back. */
  used(now: number): number {
    return Math.max(0, this.#fullAt - now) / this.#intervalMs;
  }

  /** Returns the milliseconds until at most `burst` tokens are in use. */
  waitMs(now: number, burst: number): number {
    return Math.max(0, this.#fullAt - now - burst * this.#intervalMs);
  }
}
