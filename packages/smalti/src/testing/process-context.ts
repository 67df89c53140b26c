import { AsyncLocalStorage } from 'node:async_hooks';
import type { SimProcess } from '@smalti/simulator';

/**
 * Tracks which simulated process a piece of the user's code belongs to. All processes share one event loop,
 * so only the asynchronous context shows that. On Node.js 22, an enabled context slows every promise down, so
 * it is enabled only while such code runs.
 */
export class ProcessContext {
  readonly #storage = new AsyncLocalStorage<SimProcess | undefined>();
  readonly #running = new Set<{ readonly process: SimProcess }>();

  constructor() {
    this.#storage.disable();
  }

  /** The process whose worker or handler is running, or undefined in the test itself. */
  get current(): SimProcess | undefined {
    return this.#storage.getStore();
  }

  /** Runs `work`, and all that it awaits, as code of the process. */
  run<T>(process: SimProcess, work: () => T): T {
    const entry = { process };
    const end = (): void => {
      this.#running.delete(entry);
      this.release();
    };
    let result: T | undefined;
    this.#running.add(entry);
    try {
      result = this.#storage.run(process, work);
      return result;
    } finally {
      if (result instanceof Promise) result.then(end, end);
      else end();
    }
  }

  /** Forgets the code of dead processes, and disables the context if no other code is running. */
  release(): void {
    for (const entry of this.#running) {
      if (entry.process.alive) return;
      this.#running.delete(entry);
    }
    this.#storage.disable();
  }
}
