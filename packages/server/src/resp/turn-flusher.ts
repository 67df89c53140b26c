import { queueMicrotask, setImmediate } from '@smalti/platform-node/internal';

/** Something that has replies to send. */
export interface Flushable {
  flush(): void;
}

/** Up to this many connections are flushed without waiting for the end of the event loop turn. */
const MAX_EAGER_CONNECTIONS = 4;

/**
 * Flushes the connections passed to `schedule` at the end of the event loop's turn, so that each sends that
 * turn's replies in one write. With many clients, the delay lets their next commands go to the group first.
 * With only a few, the group has little else to do, so their replies are flushed in a microtask.
 */
export class TurnFlusher {
  #dueConnections: Flushable[] = [];
  readonly #flushIfFew = (): void => {
    if (this.#dueConnections.length <= MAX_EAGER_CONNECTIONS) this.#flush();
  };

  /** Schedules a flush. A connection calls this at most once between flushes. */
  schedule(each: Flushable): void {
    const count = this.#dueConnections.push(each);
    if (count === 1) queueMicrotask(this.#flushIfFew);
    if (count === MAX_EAGER_CONNECTIONS + 1) setImmediate(() => this.#flush());
  }

  #flush(): void {
    const marked = this.#dueConnections;
    this.#dueConnections = [];
    for (const each of marked) each.flush();
  }
}
