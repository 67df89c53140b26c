import { AsyncLocalStorage } from 'node:async_hooks';
import type { SimProcess } from '@smalti/simulator';

/**
 * Tracks which simulated process a piece of the user's code belongs to. All processes share one event loop,
 * so only the asynchronous context shows that.
 */
export class ProcessContext {
  readonly #storage = new AsyncLocalStorage<SimProcess>();

  /** The process whose worker or handler is running, or undefined in the test itself. */
  get current(): SimProcess | undefined {
    return this.#storage.getStore();
  }

  /** Runs `work`, and all that it awaits, as code of the process. */
  run<T>(process: SimProcess, work: () => T): T {
    return this.#storage.run(process, work);
  }
}
