import { decodeDeadJob, formatJobId } from '@smalti/keyspace/internal/wire';
import { dateOf } from '../../backend/keyspace-client.ts';
import type { CallOptions, ReadOptions } from '../../calls/call-options.ts';
import { toList } from '../../calls/option-checks.ts';
import type { Changed } from '../../calls/results.ts';
import { toText } from '../../calls/stored-text.ts';
import type { StoredKey } from '../../keys/stored-key.ts';
import type { Values } from '../../keys/values.ts';
import type { JobError } from '../model/job-error.ts';
import { toStoredJobId, tryDecodeValue } from '../model/job-info.ts';
import { parseQueueState, type QueueState } from '../model/queue-state.ts';

/** A job in the dead-letter queue. */
export interface DeadJob<V> {
  readonly id: string;
  /** The value with which the job was put; undefined if the queue's codec cannot decode it. */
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

const JOBS_PER_PAGE = 100;

/**
 * The dead-letter queue holds the dead jobs of a job queue. They stay in memory until they are removed or
 * requeued, or until {@link QueueLimits.keepDead} deletes them.
 */
export class DeadJobs<V> {
  readonly #storedKey: StoredKey;
  readonly #codec: Values<V>;

  /** Instances are created by `WorkQueue`. */
  constructor(at: StoredKey, values: Values<V>) {
    this.#storedKey = at;
    this.#codec = values;
  }

  /** Returns the number of dead jobs. */
  async size(options: ReadOptions = {}): Promise<number> {
    return (await this.#readQueueState(null, 0, options)).deadSize;
  }

  /** Yields the dead jobs, in the order in which they were put into the queue. */
  values(options: ReadOptions = {}): AsyncIterableIterator<DeadJob<V>> {
    return this.#storedKey.iterate(options, (read) => this.#list(read));
  }

  async *#list(options: ReadOptions): AsyncGenerator<DeadJob<V>[]> {
    for (let after: string | null = null; ;) {
      const { dead }: QueueState = await this.#readQueueState(after, JOBS_PER_PAGE, options);
      yield dead.map(({ member, score, value }) => {
        const { attempt: attempts, header, reason, error, payload } = decodeDeadJob(value ?? '');
        return {
          id: formatJobId(member),
          value: tryDecodeValue(this.#codec, payload),
          attempts,
          lostLeases: header.lostLeases,
          reason: toText(reason),
          ...(error === '' ? {} : { error: JSON.parse(toText(error)) as JobError }),
          diedAt: dateOf(this.#storedKey.client, score),
        };
      });
      after = dead.at(-1)?.member ?? null;
      if (after === null) return;
    }
  }

  /** Lets `for await` read the {@link values}. */
  [Symbol.asyncIterator](): AsyncIterableIterator<DeadJob<V>> {
    return this.values();
  }

  /**
   * Requeues jobs, with their failures and lost leases reset to 0. A job stays dead while another job holds
   * its `dedupKey`. `changed` is false if no job was requeued.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * const { dead } = smalti.queue('mails');
   * for await (const job of dead.values()) await dead.putBack(job.id);
   * ```
   */
  putBack(ids: string | readonly string[], options: CallOptions = {}): Promise<Changed> {
    return this.#removeOrRequeue('revive', ids, options);
  }

  /** Deletes dead jobs permanently. */
  remove(ids: string | readonly string[], options: CallOptions = {}): Promise<Changed> {
    return this.#removeOrRequeue('remove', ids, options);
  }

  async #removeOrRequeue(
    how: 'revive' | 'remove',
    ids: string | readonly string[],
    options: CallOptions,
  ): Promise<Changed> {
    const kept = toList(ids).map((id) => toStoredJobId(this.#storedKey.where, id));
    return await this.#storedKey.change(
      { op: 'deadjobs', name: this.#storedKey.key, ids: kept, how },
      options,
    );
  }

  async #readQueueState(after: string | null, dead: number, options: ReadOptions): Promise<QueueState> {
    const { result } = await this.#storedKey.query(
      { op: 'jobs', name: this.#storedKey.key, after, dead },
      options,
    );
    return parseQueueState(result);
  }
}
