import type { Index } from '@smalti/core';
import type { Fresh } from '../engine/state/substates.ts';

/** The maximum number of staleness bounds that are kept while their log index has not been applied yet. */
const MAX_PENDING_BOUNDS = 128;

/**
 * Computes an upper bound on the staleness of the applied state. Staleness is the time since a write that is missing here could have
 * been acknowledged elsewhere. Only this node's monotonic clock is used.
 */
export class Age {
  readonly #now: () => number;
  /** The bounds whose index has not been applied yet, in time order. */
  #ahead: Fresh[] = [];
  #noted: Fresh | null = null;
  /** Every write acknowledged before this time has been applied here. Null if no such time is known. */
  #since: number | null = null;
  /** The last reported applied index. */
  #applied = 0;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Records a bound: every write acknowledged before `fresh.at` is at or before `fresh.index`. */
  note(fresh: Fresh | null, applied: Index): void {
    this.#moved(applied);
    if (fresh === null || fresh === this.#noted) return;
    this.#noted = fresh;
    if (fresh.index <= applied) {
      this.#reach(fresh);
      return;
    }
    this.#ahead.push(fresh);
    // A node this far behind does not need every staleness bound, so keep every second one.
    if (this.#ahead.length > MAX_PENDING_BOUNDS) this.#ahead = this.#ahead.filter((_, i) => i % 2 === 0);
  }

  /** Updates the applied index. It decreases if an older checkpoint has replaced the state. */
  applied(index: Index): void {
    this.#moved(index);
    if (this.#ahead.length === 0) return;
    for (const fresh of this.#ahead) if (fresh.index <= index) this.#reach(fresh);
    this.#ahead = this.#ahead.filter((fresh) => fresh.index > index);
  }

  /** The staleness in milliseconds, rounded up, or null if unknown. */
  get ms(): number | null {
    return this.#since === null ? null : Math.ceil(this.#now() - this.#since);
  }

  /** Discards all staleness bounds if the applied index has moved back, because the bounds no longer hold. */
  #moved(applied: Index): void {
    if (applied < this.#applied) {
      this.#ahead = [];
      this.#noted = null;
      this.#since = null;
    }
    this.#applied = applied;
  }

  #reach(fresh: Fresh): void {
    if (this.#since === null || fresh.at > this.#since) this.#since = fresh.at;
  }
}
