import type { AnyStateMachine, SyncProviderContext } from '@smalti/core';

/**
 * A rate limiter. Spending creates a debt that is paid off at the given rate, and the caller waits until it
 * is paid.
 */
export class Pace {
  readonly #burstMs: number;
  #debtEndsAt = Number.NEGATIVE_INFINITY;

  /** @param burstMs how many milliseconds of unused rate can be saved for a burst. Default: 20. */
  constructor(burstMs = 20) {
    this.#burstMs = burstMs;
  }

  /** Spends `amount` at the current rate `perSecond`. */
  spend(amount: number, perSecond: number, now: number): void {
    this.#debtEndsAt = Math.max(this.#debtEndsAt, now - this.#burstMs) + (amount * 1000) / perSecond;
  }

  /** Returns the milliseconds until the debt is paid, or 0 if there is none. */
  waitMs(now: number): number {
    return Math.max(0, this.#debtEndsAt - now);
  }
}

/**
 * Makes a sync provider obey its node's pacer, which pauses background work. The provider waits out each
 * pause once, and may then start one response without asking the pacer again. A checkpoint in progress renews
 * the pause with each time slice, so asking again would starve the provider.
 */
export class ResponsePacing {
  /** The end of the pause that the sync provider is waiting out, or null. */
  #resumeAt: number | null = null;

  /** Returns true if a response may start now. Otherwise it schedules a poll for the end of the pause. */
  admit(cx: Pick<SyncProviderContext<AnyStateMachine, unknown>, 'clock' | 'pauseMs' | 'wakeAfter'>): boolean {
    const now = cx.clock.now();
    this.#resumeAt ??= now + (cx.pauseMs?.() ?? 0);
    if (now < this.#resumeAt) {
      cx.wakeAfter(Math.max(1, this.#resumeAt - now));
      return false;
    }
    this.#resumeAt = null;
    return true;
  }
}
