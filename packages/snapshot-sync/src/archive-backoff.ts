import { backoffMs } from '@smalti/core';

const MIN_BACKOFF_MS = 5_000;
const MAX_BACKOFF_MS = 300_000;
/** The archive is suspended after this many failures in a row. */
const MAX_FAILURES = 3;

/**
 * Suspends the use of a failing archive, for longer each time. All sync sessions of a node share one
 * instance, so a new session does not reset the backoff.
 */
export class ArchiveBackoff {
  #failures = 0;
  #suspensions = 0;
  #suspendedUntil = Number.NEGATIVE_INFINITY;

  isSuspended(now: number): boolean {
    return now < this.#suspendedUntil;
  }

  succeeded(): void {
    this.#failures = 0;
  }

  /** Counts a failure. Returns true if the archive should be suspended. */
  failed(): boolean {
    this.#failures += 1;
    return this.#failures >= MAX_FAILURES;
  }

  /** Returns the duration of the suspension, in milliseconds. */
  suspend(now: number): number {
    if (now - this.#suspendedUntil > MAX_BACKOFF_MS) this.#suspensions = 0;
    const ms = backoffMs(MIN_BACKOFF_MS, this.#suspensions++, MAX_BACKOFF_MS);
    this.#suspendedUntil = now + ms;
    this.#failures = 0;
    return ms;
  }
}
