import type { Logger } from '@smalti/core';
import { captureContext } from '@smalti/core-internal';

/**
 * Calls a program's listeners. Each runs in its own microtask, so that it can call the client, and its
 * exception harms no other.
 */
export class Listeners<Values extends unknown[]> {
  readonly #subject: string;
  readonly #logger: Logger;
  readonly #listeners = new Set<(values: Values) => void>();

  /** @param subject names what the listeners listen to, for a warning. */
  constructor(subject: string, logger: Logger) {
    this.#subject = subject;
    this.#logger = logger;
  }

  get size(): number {
    return this.#listeners.size;
  }

  /** Returns a function that removes the listener, and returns true the first time. */
  add(listener: (...values: Values) => void): () => boolean {
    const runInContext = captureContext();
    const own = (values: Values): void => runInContext(() => listener(...values));
    this.#listeners.add(own);
    return () => this.#listeners.delete(own);
  }

  notify(...values: Values): void {
    for (const listener of this.#listeners)
      Promise.resolve()
        .then(() => (this.#listeners.has(listener) ? listener(values) : undefined))
        .catch((error) => this.#logger.warn(`a listener of ${this.#subject} threw: ${error}`, {}));
  }
}
