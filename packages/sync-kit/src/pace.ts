/** A rate limiter. Spending creates a debt that is paid off at the given rate, and the caller waits until it is paid. */
export class Pace {
  readonly #burstMs: number;
  #paidAt = Number.NEGATIVE_INFINITY;

  /** @param burstMs how many milliseconds of unused rate can be saved for a burst. Default: 20. */
  constructor(burstMs = 20) {
    this.#burstMs = burstMs;
  }

  /** Spends `amount` at the current rate `perSecond`. */
  spend(amount: number, perSecond: number, now: number): void {
    this.#paidAt = Math.max(this.#paidAt, now - this.#burstMs) + (amount * 1000) / perSecond;
  }

  /** Returns the milliseconds until the debt is paid, or 0 if there is none. */
  waitMs(now: number): number {
    return Math.max(0, this.#paidAt - now);
  }
}
