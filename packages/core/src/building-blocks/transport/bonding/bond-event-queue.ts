import type { Bond, BondEvents, Lane, Refusal } from '../../../contracts/transport/transport.ts';
import type { Scheduler } from '../../../ports/clock.ts';

/**
 * Delivers events to a group in order, one at a time, and never from inside a call to the transport. Incoming messages never arrive
 * during such a call, so they are delivered immediately unless other events are queued. All other events wait for the end of the event
 * loop turn.
 */
export class BondEventQueue {
  readonly #scheduler: Scheduler;
  readonly #events: BondEvents;
  #waiting: (() => void)[] = [];
  #scheduled = false;
  #isDraining = false;
  #isClosed = false;

  constructor(scheduler: Scheduler, events: BondEvents) {
    this.#scheduler = scheduler;
    this.#events = events;
  }

  bonded(bond: Bond): void {
    this.#post(() => this.#events.bonded(bond));
  }

  unbonded(bond: Bond, reason: Refusal): void {
    this.#post(() => this.#events.unbonded(bond, reason));
  }

  refused(refusal: Refusal): void {
    this.#post(() => this.#events.refused(refusal));
  }

  writable(bond: Bond, lane: Lane): void {
    this.#post(() => this.#events.writable(bond, lane));
  }

  /** It is optional because the released types of `Switchboard` expose this class. */
  arriving?(bond: Bond, lane: Lane): void {
    this.#post(() => this.#events.arriving?.(bond, lane));
  }

  objected(bond: Bond): void {
    this.#post(() => this.#events.objected?.(bond));
  }

  message(bond: Bond, lane: Lane, bytes: Uint8Array): void {
    if (this.#isClosed) return;
    if (this.#isDraining || this.#waiting.length > 0) {
      this.#post(() => this.#events.message(bond, lane, bytes));
      return;
    }
    this.#isDraining = true;
    try {
      this.#events.message(bond, lane, bytes);
    } finally {
      this.#isDraining = false;
    }
  }

  /** Drops queued events and delivers no more. */
  stop(): void {
    this.#isClosed = true;
    this.#waiting = [];
  }

  #post(event: () => void): void {
    if (this.#isClosed) return;
    this.#waiting.push(event);
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#scheduler.endOfTurn(() => this.#drain());
  }

  #drain(): void {
    // Events posted by a handler go to the end of the queue, so they stay in order and handlers never nest.
    let next = 0;
    try {
      while (next < this.#waiting.length) {
        this.#isDraining = true;
        this.#waiting[next++]?.();
      }
    } finally {
      this.#isDraining = false;
      // If a handler threw, deliver the remaining events later.
      this.#waiting = this.#waiting.slice(next);
      this.#scheduled = this.#waiting.length > 0;
      if (this.#scheduled) this.#scheduler.endOfTurn(() => this.#drain());
    }
  }
}
