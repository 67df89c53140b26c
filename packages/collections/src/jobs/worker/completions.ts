import type { Timer } from '@smalti/core';
import {
  type JobTerms,
  type KvResult,
  MAX_JOBS_PER_ENTRY,
  type TakenJob,
} from '@smalti/keyspace/internal/wire';
import { valuesOf } from '../../calls/results.ts';
import type { StoredKey } from '../../keys/stored-key.ts';

/** A request for the next jobs. */
type TakeRequest = readonly [terms: JobTerms, count: number];

interface Batch {
  readonly leases: [id: string, token: number][];
  readonly timer: Timer;
  /** The client replaces this signal when its ticket gets another subject. */
  readonly ended: AbortSignal;
  /** Resolves with the ids of the jobs whose leases were lost. */
  readonly lost: Promise<ReadonlySet<string | null>>;
  readonly sent: (result: Promise<KvResult>) => void;
}

/**
 * Collects the acknowledgements of a queue's workers, so that they share one log entry with the next request
 * for jobs (a take). If no take follows at once, the acknowledgements are sent alone.
 */
export class Completions {
  readonly #storedKey: StoredKey;
  #batch: Batch | null = null;

  constructor(at: StoredKey) {
    this.#storedKey = at;
  }

  /** Resolves with false if the job's lease was lost. */
  add({ id, token }: TakenJob): Promise<boolean> {
    this.#dropStaleBatch();
    if (this.#batch?.leases.length === MAX_JOBS_PER_ENTRY) void this.send(null);
    this.#batch ??= this.#beginBatch();
    this.#batch.leases.push([id, token]);
    return this.#batch.lost.then((lost) => !lost.has(id));
  }

  /**
   * Sends the collected acknowledgements together with the request for the next jobs, and returns the result.
   * Returns null if there are no acknowledgements.
   */
  send(next: TakeRequest | null): Promise<KvResult> | null {
    this.#dropStaleBatch();
    if (this.#batch === null) return null;
    const { leases, timer, sent } = this.#batch;
    this.#batch = null;
    timer.cancel();
    const result = this.#storedKey
      .execute({ op: 'finishjobs', name: this.#storedKey.key, leases, next }, {})
      .then((answer) => answer.result);
    sent(result);
    return result;
  }

  /** Fails the acknowledgements of an earlier subject, which must not be sent as another user. */
  #dropStaleBatch(): void {
    const batch = this.#batch;
    if (batch === null || batch.ended === this.#storedKey.client.ended) return;
    this.#batch = null;
    batch.timer.cancel();
    batch.sent(Promise.reject(batch.ended.reason));
  }

  #beginBatch(): Batch {
    let sent: Batch['sent'] = () => {};
    const lost = new Promise<KvResult>((resolve) => {
      sent = resolve;
    }).then((result) => new Set(valuesOf((result.kind === 'results' && result.results[2]) || result)));
    return {
      leases: [],
      ended: this.#storedKey.client.ended,
      timer: this.#storedKey.client.clock.setTimer(0, () => void this.send(null)),
      lost,
      sent,
    };
  }
}
