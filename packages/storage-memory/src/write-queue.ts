import type { Scheduler, SmaltiError, StoreCallback } from '@smalti/core';

/** A change that was submitted to one log and has not completed. */
export interface PendingChange {
  /** The log that the change belongs to. */
  readonly owner: object;
  /**
   * Applies the change and returns null. Returning `STORAGE_FULL` refuses this change and all later changes
   * of the same owner.
   */
  readonly keep: () => SmaltiError | null;
  readonly done: StoreCallback;
}

/**
 * Completes changes in submission order, in a later event loop turn than the one that submitted them. A
 * completed change survives a simulated crash.
 */
export class WriteQueue {
  readonly #scheduler: Scheduler;
  readonly #onRefused: (owner: object) => void;
  #queue: PendingChange[] = [];
  #isScheduled = false;

  /** `refused` is called when a full store refuses an owner's changes, before their callbacks run. */
  constructor(scheduler: Scheduler, refused: (owner: object) => void) {
    this.#scheduler = scheduler;
    this.#onRefused = refused;
  }

  submit(change: PendingChange): void {
    this.#queue.push(change);
    this.#schedule();
  }

  /** Removes and returns all pending changes, without calling their callbacks. */
  takeAll(): PendingChange[] {
    return this.#queue.splice(0);
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#scheduler.nextTurn(() => {
      this.#isScheduled = false;
      this.#complete(this.#queue.length);
      if (this.#queue.length > 0) this.#schedule();
    });
  }

  /**
   * Completes the first `count` changes. Changes that their callbacks submit wait for the next event loop
   * turn.
   */
  #complete(count: number): void {
    for (let left = count; left > 0 && this.#queue.length > 0; left--) {
      const change = this.#queue[0] as PendingChange;
      const error = change.keep();
      if (error === null) {
        this.#queue.shift();
        change.done(null);
        continue;
      }
      const refused = this.#queue.filter(({ owner }) => owner === change.owner);
      this.#queue = this.#queue.filter(({ owner }) => owner !== change.owner);
      this.#onRefused(change.owner);
      for (const { done } of refused) done(error);
      return;
    }
  }
}
