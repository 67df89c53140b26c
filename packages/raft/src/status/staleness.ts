import type { Index } from '@smalti/core';
import type { StalenessBound } from '../engine/state/substates.ts';

/** The maximum number of staleness bounds that are kept while their log index has not been applied yet. */
const MAX_PENDING_BOUNDS = 128;

/**
 * Computes an upper bound on the staleness of the applied state. Staleness is the time since a write that is
 * missing here could have been acknowledged elsewhere. Only this node's monotonic clock is used.
 */
export class Staleness {
  readonly #now: () => number;
  /** The bounds whose index has not been applied yet, in time order. */
  #pendingBounds: StalenessBound[] = [];
  #lastBound: StalenessBound | null = null;
  /** Every write acknowledged before this time has been applied here. Null if no such time is known. */
  #currentAsOf: number | null = null;
  /** The last reported applied index. */
  #appliedIndex = 0;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Records a bound: every write acknowledged before `fresh.at` is at or before `fresh.index`. */
  recordBound(fresh: StalenessBound | null, applied: Index): void {
    this.#resetIfMovedBack(applied);
    if (fresh === null || fresh === this.#lastBound) return;
    this.#lastBound = fresh;
    if (fresh.index <= applied) {
      this.#applyBound(fresh);
      return;
    }
    this.#pendingBounds.push(fresh);
    // A node this far behind does not need every staleness bound, so keep every second one.
    if (this.#pendingBounds.length > MAX_PENDING_BOUNDS)
      this.#pendingBounds = this.#pendingBounds.filter((_, i) => i % 2 === 0);
  }

  /** Updates the applied index. It decreases if an older checkpoint has replaced the state. */
  applied(index: Index): void {
    this.#resetIfMovedBack(index);
    if (this.#pendingBounds.length === 0) return;
    for (const fresh of this.#pendingBounds) if (fresh.index <= index) this.#applyBound(fresh);
    this.#pendingBounds = this.#pendingBounds.filter((fresh) => fresh.index > index);
  }

  /** The staleness in milliseconds, rounded up, or null if unknown. */
  get ms(): number | null {
    return this.#currentAsOf === null ? null : Math.ceil(this.#now() - this.#currentAsOf);
  }

  /** Discards all staleness bounds if the applied index has moved back, because the bounds no longer hold. */
  #resetIfMovedBack(applied: Index): void {
    if (applied < this.#appliedIndex) {
      this.#pendingBounds = [];
      this.#lastBound = null;
      this.#currentAsOf = null;
    }
    this.#appliedIndex = applied;
  }

  #applyBound(fresh: StalenessBound): void {
    if (this.#currentAsOf === null || fresh.at > this.#currentAsOf) this.#currentAsOf = fresh.at;
  }
}
