import { decodeDeadJob, formatJobId } from '@smalti/keyspace/wire';
import { dateOf } from '../../backend/keyspace-client.ts';
import type { CallOptions, ReadOptions } from '../../calls/call-options.ts';
import { toList } from '../../calls/option-checks.ts';
import type { Changed } from '../../calls/results.ts';
import { toText } from '../../calls/stored-text.ts';
import type { StoredKey } from '../../keys/stored-key.ts';
import type { Values } from '../../keys/values.ts';
import type { JobError } from '../model/job-error.ts';
import { decodedValue, storedId } from '../model/job-info.ts';
import { parseQueueState, type QueueState } from '../model/queue-state.ts';

/** A job in the dead-letter queue. */
export interface DeadJob<V> {
  readonly id: string;
  /** The job's data; undefined if the queue's codec cannot decode it. */
  readonly value: V | undefined;
  /** The number of attempts. */
  readonly attempts: number;
  /** How many of the job's attempts lost their lease. The other attempts failed. */
  readonly lostLeases: number;
  /** Why the job was moved to the dead-letter queue, in one line. */
  readonly reason: string;
  /** The error that the job's last attempt threw, if any. */
  readonly error?: JobError;
  readonly diedAt: Date;
}

const PAGE_JOBS = 100;

/** The dead-letter queue of a job queue. Dead jobs stay until they are removed or requeued. */
export class DeadJobs<V> {
  readonly #storage: StoredKey;
  readonly #values: Values<V>;

  /** Instances are created by `WorkQueue`. */
  constructor(at: StoredKey, values: Values<V>) {
    this.#storage = at;
    this.#values = values;
  }

  /** Returns the number of dead jobs. */
  async size(options: ReadOptions = {}): Promise<number> {
    return (await this.#state(null, 0, options)).deadSize;
  }

  /** Yields the dead jobs, in the order in which they were put into the queue. */
  values(options: ReadOptions = {}): AsyncIterableIterator<DeadJob<V>> {
    return this.#storage.iterate(options, (read) => this.#list(read));
  }

  async *#list(options: ReadOptions): AsyncGenerator<DeadJob<V>[]> {
    for (let after: string | null = null; ; ) {
      const { dead }: QueueState = await this.#state(after, PAGE_JOBS, options);
      yield dead.map(({ member, score, value }) => {
        const { attempt: attempts, header, reason, error, payload } = decodeDeadJob(value ?? '');
        return {
          id: formatJobId(member),
          value: decodedValue(this.#values, payload),
          attempts,
          lostLeases: header.lostLeases,
          reason: toText(reason),
          ...(error === '' ? {} : { error: JSON.parse(toText(error)) as JobError }),
          diedAt: dateOf(this.#storage.client, score),
        };
      });
      after = dead.at(-1)?.member ?? null;
      if (after === null) return;
    }
  }

  [Symbol.asyncIterator](): AsyncIterableIterator<DeadJob<V>> {
    return this.values();
  }

  /**
   * Requeues jobs, with their failures and lost leases reset to 0. A job stays dead while another job holds its `dedupKey`.
   *
   * @example
   * ```ts
   * import type { Collections } from '@smalti/collections';
   *
   * declare const smalti: Collections;
   * const { dead } = smalti.queue('mails');
   * for await (const job of dead.values()) await dead.putBack(job.id);
   * ```
   */
  putBack(ids: string | readonly string[], options: CallOptions = {}): Promise<Changed> {
    return this.#change('revive', ids, options);
  }

  /** Deletes dead jobs permanently. */
  remove(ids: string | readonly string[], options: CallOptions = {}): Promise<Changed> {
    return this.#change('remove', ids, options);
  }

  async #change(
    how: 'revive' | 'remove',
    ids: string | readonly string[],
    options: CallOptions,
  ): Promise<Changed> {
    const kept = toList(ids).map((id) => storedId(this.#storage.where, id));
    return await this.#storage.change({ op: 'deadjobs', name: this.#storage.key, ids: kept, how }, options);
  }

  async #state(after: string | null, dead: number, options: ReadOptions): Promise<QueueState> {
    const { result } = await this.#storage.query(
      { op: 'jobs', name: this.#storage.key, after, dead },
      options,
    );
    return parseQueueState(result);
  }
}
