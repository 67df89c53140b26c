import type { Clock, Timer } from '@smalti/core';

/** The granularity of deadlines, in milliseconds. They are rounded up. */
const GRANULARITY_MS = 25;

/** An item with a deadline, in monotonic milliseconds. */
export interface HasDeadline {
  readonly deadline: number;
}

/**
 * Expires items with a single timer. Almost all items finish in time, so nothing is stored per item: when the
 * earliest deadline passes, all open items are scanned.
 */
export class Deadlines<T extends HasDeadline> {
  readonly #clock: Clock;
  readonly #pendingItems: () => Iterable<T>;
  readonly #expire: (item: T) => void;
  #timer: Timer | null = null;
  /** The time of the next scan, which is no later than any deadline. */
  #nextScanAt = Number.POSITIVE_INFINITY;

  /** @param open returns the items that have not finished. */
  constructor(clock: Clock, open: () => Iterable<T>, expire: (item: T) => void) {
    this.#clock = clock;
    this.#pendingItems = open;
    this.#expire = expire;
  }

  /** Returns the deadline for a new item, and ensures that the timer covers it. */
  deadlineAfter(delayMs: number): number {
    const deadline = Math.ceil((this.#clock.now() + delayMs) / GRANULARITY_MS) * GRANULARITY_MS;
    if (deadline < this.#nextScanAt) this.#armTimer(deadline);
    return deadline;
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  #armTimer(at: number): void {
    this.#timer?.cancel();
    this.#nextScanAt = at;
    this.#timer = this.#clock.setTimer(Math.max(0, at - this.#clock.now()), () => this.#expireDue());
  }

  #expireDue(): void {
    this.#timer = null;
    this.#nextScanAt = Number.POSITIVE_INFINITY;
    const now = this.#clock.now();
    const due: T[] = [];
    let next = Number.POSITIVE_INFINITY;
    for (const item of this.#pendingItems()) {
      if (item.deadline <= now) due.push(item);
      else if (item.deadline < next) next = item.deadline;
    }
    if (next < Number.POSITIVE_INFINITY) this.#armTimer(next);
    for (const item of due) this.#expire(item);
  }
}
