import type { Clock, Timer } from '@smalti/core';

/** Fires after a period without progress. It uses one timer, however often progress is recorded. */
export class StallTimer {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #onExpired: () => void;
  #lastProgressAt: number;
  #suspension: { readonly since: number; readonly maxMs: number } | null = null;
  #timer: Timer | null = null;

  constructor(clock: Clock, ms: number, expired: () => void) {
    this.#clock = clock;
    this.#timeoutMs = ms;
    this.#onExpired = expired;
    this.#lastProgressAt = clock.now();
    this.#armTimer();
  }

  /** Records progress. */
  renew(): void {
    this.#lastProgressAt = this.#clock.now();
  }

  /** Starts another period after the timer has fired. */
  restart(): void {
    this.renew();
    this.#armTimer();
  }

  /** Pauses the countdown until `resume`, for at most `maxMs`. Another call during the pause extends it. */
  suspend(maxMs: number): void {
    const now = this.#clock.now();
    if (this.#suspension !== null)
      this.#lastProgressAt += Math.min(this.#suspension.maxMs, now - this.#suspension.since);
    this.#suspension = { since: now, maxMs };
  }

  resume(): void {
    if (this.#suspension === null) return;
    const { since, maxMs } = this.#suspension;
    this.#suspension = null;
    this.#lastProgressAt += Math.min(maxMs, this.#clock.now() - since);
    if (this.#timer === null) return;
    this.#timer.cancel();
    this.#armTimer();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  #armTimer(): void {
    this.#timer = this.#clock.setTimer(Math.max(0, this.#deadline() - this.#clock.now()), () => {
      if (this.#clock.now() >= this.#deadline()) this.#onExpired();
      else this.#armTimer();
    });
  }

  #deadline(): number {
    // Compute the deadline by addition instead of the elapsed time by subtraction: floating-point rounding
    // could otherwise keep the timer from ever expiring.
    return this.#lastProgressAt + this.#timeoutMs + (this.#suspension?.maxMs ?? 0);
  }
}
