import type { Bond, BondEvents, Lane, Refusal } from '../../../contracts/transport/transport.ts';
import type { Scheduler } from '../../../ports/clock.ts';

/**
 * Delivers events to a group in order, one at a time, and never from inside a call to the transport. Incoming
 * messages never arrive during such a call, so they are delivered immediately unless other events are queued.
 * All other events wait for the end of the event loop turn.
 */
export class BondEventQueue {
  readonly #scheduler: Scheduler;
  readonly #handlers: BondEvents;
  #queuedEvents: (() => void)[] = [];
  #isScheduled = false;
  #isDraining = false;
  #isClosed = false;

  constructor(scheduler: Scheduler, events: BondEvents) {
    this.#scheduler = scheduler;
    this.#handlers = events;
  }

  bonded(bond: Bond): void {
    this.#post(() => this.#handlers.bonded(bond));
  }

  unbonded(bond: Bond, reason: Refusal): void {
    this.#post(() => this.#handlers.unbonded(bond, reason));
  }

  refused(refusal: Refusal): void {
    this.#post(() => this.#handlers.refused(refusal));
  }

  writable(bond: Bond, lane: Lane): void {
    this.#post(() => this.#handlers.writable(bond, lane));
  }

  /** It is optional because the released types of `Switchboard` expose this class. */
  arriving?(bond: Bond, lane: Lane): void {
    this.#post(() => this.#handlers.arriving?.(bond, lane));
  }

  objected(bond: Bond): void {
    this.#post(() => this.#handlers.objected?.(bond));
  }

  message(bond: Bond, lane: Lane, bytes: Uint8Array): void {
    if (this.#isClosed) return;
    if (this.#isDraining || this.#queuedEvents.length > 0) {
      this.#post(() => this.#handlers.message(bond, lane, bytes));
      return;
    }
    this.#isDraining = true;
    try {
      this.#handlers.message(bond, lane, bytes);
    } finally {
      this.#isDraining = false;
    }
  }

  /** Drops queued events and delivers no more. */
  stop(): void {
    this.#isClosed = true;
    this.#queuedEvents = [];
  }

  #post(event: () => void): void {
    if (this.#isClosed) return;
    this.#queuedEvents.push(event);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#scheduler.endOfTurn(() => this.#drain());
  }

  #drain(): void {
    // Events posted by a handler go to the end of the queue, so they stay in order and handlers never nest.
    let next = 0;
    try {
      while (next < this.#queuedEvents.length) {
        this.#isDraining = true;
        this.#queuedEvents[next++]?.();
      }
    } finally {
      this.#isDraining = false;
      // If a handler threw, deliver the remaining events later.
      this.#queuedEvents = this.#queuedEvents.slice(next);
      this.#isScheduled = this.#queuedEvents.length > 0;
      if (this.#isScheduled) this.#scheduler.endOfTurn(() => this.#drain());
    }
  }
}
