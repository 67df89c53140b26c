import { viewOf } from '../typed/local-view.ts';
import { valuesOf } from '../typed/results.ts';
import type { Observation } from '../typed/state-view.ts';
import type { StoredKey } from '../typed/stored-key.ts';
import { warnOnce } from '../typed/warnings.ts';
import { hasVersion5 } from './state.ts';

/** Notifies the running jobs of one queue in this process when they are cancelled. It subscribes only once a job uses its signal. */
export class Cancellations {
  readonly #at: StoredKey;
  /** The listener of each lease, with the stored id of its job. */
  readonly #listeners = new Map<() => void, string>();
  #subscription: { readonly observation: Observation; readonly unlisten: () => void } | null = null;
  #holds = 0;

  constructor(at: StoredKey) {
    this.#at = at;
  }

  /** Calls `listener` when the job is cancelled, possibly at once and more than once. Returns the function that unsubscribes. */
  watch(id: string, listener: () => void): () => void {
    const { client, key: name } = this.#at;
    if (!hasVersion5(client)) return () => {};
    if (this.#subscription === null) {
      const observation = viewOf(client).observe({ op: 'cancelledjobs', name });
      this.#subscription = {
        observation,
        unlisten: observation.changed(() => this.#notify(this.#listeners)),
      };
    }
    this.#listeners.set(listener, id);
    this.#notify([[listener, id]]);
    return () => {
      this.#listeners.delete(listener);
      this.#closeIfUnused();
    };
  }

  /** Keeps the subscription between one job and the next, until the returned function is called. */
  hold(): () => void {
    this.#holds++;
    return () => {
      this.#holds--;
      this.#closeIfUnused();
    };
  }

  #notify(listeners: Iterable<readonly [listener: () => void, id: string]>): void {
    const cancelled = new Set(this.#cancelled());
    if (cancelled.size > 0) for (const [listener, id] of listeners) if (cancelled.has(id)) listener();
  }

  #cancelled(): readonly (string | null)[] {
    try {
      const result = this.#subscription?.observation.current();
      return result === undefined ? [] : valuesOf(result);
    } catch (error) {
      if (!this.#at.client.ended.aborted)
        warnOnce(
          this.#at,
          'cancel',
          () => `job.signal cannot report cancellations: ${(error as Error).message}`,
        );
      // The next job subscribes again.
      this.#close();
      return [];
    }
  }

  #closeIfUnused(): void {
    if (this.#holds === 0 && this.#listeners.size === 0) this.#close();
  }

  #close(): void {
    this.#subscription?.unlisten();
    this.#subscription?.observation.close();
    this.#subscription = null;
  }
}
