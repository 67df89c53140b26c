import type { Clock, Timer } from '@smalti/core';

/** Fires after a period without progress. It uses one timer, however often progress is recorded. */
export class StallTimer {
  readonly #clock: Clock;
  readonly #ms: number;
  readonly #expired: () => void;
  #last: number;
  #still: { readonly since: number; readonly mostMs: number } | null = null;
  #timer: Timer | null = null;

  constructor(clock: Clock, ms: number, expired: () => void) {
    this.#clock = clock;
    this.#ms = ms;
    this.#expired = expired;
    this.#last = clock.now();
    this.#arm();
  }

  /** Records progress. */
  renew(): void {
    this.#last = this.#clock.now();
  }

  /** Starts another period after the timer has fired. */
  restart(): void {
    this.renew();
    this.#arm();
  }

  /** Pauses the countdown until `resume`, for at most `mostMs`. Another call during the pause extends it. */
  suspend(mostMs: number): void {
    const now = this.#clock.now();
    if (this.#still !== null) this.#last += Math.min(this.#still.mostMs, now - this.#still.since);
    this.#still = { since: now, mostMs };
  }

  resume(): void {
    if (this.#still === null) return;
    const { since, mostMs } = this.#still;
    this.#still = null;
    this.#last += Math.min(mostMs, this.#clock.now() - since);
    if (this.#timer === null) return;
    this.#timer.cancel();
    this.#arm();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  #arm(): void {
    this.#timer = this.#clock.setTimer(Math.max(0, this.#end() - this.#clock.now()), () => {
      if (this.#clock.now() >= this.#end()) this.#expired();
      else this.#arm();
    });
  }

  #end(): number {
    // Compute the deadline by addition instead of the elapsed time by subtraction: floating-point rounding could otherwise keep the
    // timer from ever expiring.
    return this.#last + this.#ms + (this.#still?.mostMs ?? 0);
  }
}
