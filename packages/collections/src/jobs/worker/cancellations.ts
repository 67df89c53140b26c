import { viewOf } from '../../backend/local-view.ts';
import type { Observation } from '../../backend/state-view.ts';
import { valuesOf } from '../../calls/results.ts';
import { warnOnce } from '../../calls/warnings.ts';
import type { StoredKey } from '../../keys/stored-key.ts';

/** Notifies the running jobs of one queue in this process when they are cancelled. */
export class Cancellations {
  readonly #storedKey: StoredKey;
  /** The listener of each lease, with the stored id of its job. */
  readonly #listeners = new Map<() => void, string>();
  /** The observation fails when `ended` aborts, so the client's next subject needs a new one. */
  #subscription: {
    readonly observation: Observation;
    readonly unlisten: () => void;
    readonly ended: AbortSignal;
  } | null = null;
  readonly #holds = new Set<() => void>();

  constructor(at: StoredKey) {
    this.#storedKey = at;
  }

  /**
   * Subscribes until the returned function is called, once or more. Each request for jobs and each lease does
   * so, because a client needs a round trip to learn of a cancellation, and a handler may look at its signal
   * only once. A client that is short of subscriptions waits for {@link watch}.
   */
  subscribe(): () => void {
    const release = (): void => {
      if (this.#holds.delete(release) && this.#holds.size === 0) this.#unsubscribe();
    };
    this.#holds.add(release);
    if (this.#subscription?.ended !== this.#storedKey.client.ended) this.#unsubscribe();
    if (this.#subscription === null && viewOf(this.#storedKey.client).isCrowded?.() !== true)
      this.#subscribe();
    return release;
  }

  /**
   * Calls `listener` when the job is cancelled, possibly at once and more than once. The job's lease must
   * have subscribed.
   */
  watch(id: string, listener: () => void): () => void {
    this.#subscribe();
    this.#listeners.set(listener, id);
    this.#notify([[listener, id]]);
    return () => void this.#listeners.delete(listener);
  }

  #subscribe(): void {
    const { client, key: name } = this.#storedKey;
    if (this.#subscription !== null) return;
    const observation = viewOf(client).observe({ op: 'cancelledjobs', name });
    const unlisten = observation.changed(() => {
      if (this.#listeners.size > 0) this.#notify(this.#listeners);
    });
    this.#subscription = { observation, unlisten, ended: client.ended };
  }

  #notify(listeners: Iterable<readonly [listener: () => void, id: string]>): void {
    const cancelled = new Set(this.#readCancelledIds());
    if (cancelled.size > 0) for (const [listener, id] of listeners) if (cancelled.has(id)) listener();
  }

  #readCancelledIds(): readonly (string | null)[] {
    try {
      const result = this.#subscription?.observation.current();
      return result === undefined ? [] : valuesOf(result);
    } catch (error) {
      if (!this.#storedKey.client.ended.aborted)
        warnOnce(
          this.#storedKey,
          'cancel',
          () => `job.signal cannot report cancellations: ${(error as Error).message}`,
        );
      // The next job subscribes again.
      this.#unsubscribe();
      return [];
    }
  }

  #unsubscribe(): void {
    this.#subscription?.unlisten();
    this.#subscription?.observation.close();
    this.#subscription = null;
  }
}
