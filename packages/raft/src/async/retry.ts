import type { Clock, Timer } from '@smalti/core';

/** Runs a callback after a delay. Requests made during the delay are coalesced. */
export class Retry {
  readonly #clock: Clock;
  readonly #delayMs: number;
  readonly #callback: () => void;
  #timer: Timer | null = null;
  #closed = false;

  constructor(clock: Clock, delayMs: number, callback: () => void) {
    this.#clock = clock;
    this.#delayMs = delayMs;
    this.#callback = callback;
  }

  schedule(): void {
    if (this.#timer !== null || this.#closed) return;
    this.#timer = this.#clock.setTimer(this.#delayMs, () => {
      this.#timer = null;
      this.#callback();
    });
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
  }
}
