import type { Clock } from '@smalti/core';

/** The default window, in milliseconds. A rate is computed from the current and the previous window. */
const WINDOW_MS = 500;

/** Measures the recent rate at which a queue drains. */
export class DrainRate {
  readonly #clock: Clock;
  readonly #windowMs: number;
  #windowNumber = 0;
  #currentAmount = 0;
  #previousAmount = 0;
  #drainedAt: number;

  constructor(clock: Clock, windowMs = WINDOW_MS) {
    this.#clock = clock;
    this.#windowMs = windowMs;
    this.#drainedAt = clock.now();
  }

  /** Records that `amount` has left the queue. */
  recordDrained(amount: number): void {
    this.#drainedAt = this.#clock.now();
    this.#advanceWindow(this.#drainedAt);
    this.#currentAmount += amount;
  }

  /** Records that an empty queue received an item. The idle time before that does not count as a stall. */
  recordNonEmpty(): void {
    this.#drainedAt = this.#clock.now();
  }

  /**
   * Estimates the milliseconds until `amount` has drained at the recent rate. During a stall, the estimate is
   * the stall's duration so far.
   */
  estimateDrainMs(amount: number): number {
    const drained = this.#recentAmount();
    return drained > 0 ? (amount * this.#windowMs) / drained : this.#clock.now() - this.#drainedAt;
  }

  /**
   * Estimates how much drains within `ms` at the recent rate. During a stall, it returns infinity until the
   * stall has lasted for `ms`, and 0 after that.
   */
  estimateDrainedWithin(ms: number): number {
    const drained = this.#recentAmount();
    if (drained > 0) return (drained * ms) / this.#windowMs;
    return this.#clock.now() - this.#drainedAt < ms ? Number.POSITIVE_INFINITY : 0;
  }

  /** Returns the amount that drained within the last `windowMs`. */
  #recentAmount(): number {
    const time = this.#clock.now();
    this.#advanceWindow(time);
    const into = time - this.#windowNumber * this.#windowMs;
    // Add the share of the previous window that lies within the last `windowMs`.
    return this.#currentAmount + (this.#previousAmount * Math.max(0, this.#windowMs - into)) / this.#windowMs;
  }

  #advanceWindow(time: number): void {
    const window = Math.floor(time / this.#windowMs);
    if (window === this.#windowNumber) return;
    this.#previousAmount = window === this.#windowNumber + 1 ? this.#currentAmount : 0;
    this.#currentAmount = 0;
    this.#windowNumber = window;
  }
}
