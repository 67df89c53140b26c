import {
  CALL_OPTIONS,
  type CallOptions,
  type Changed,
  callOf,
  type ReadOptions,
} from '../typed/keyspace-client.ts';
import { checkFunction } from '../typed/options.ts';
import type { Backend } from '../typed/state-view.ts';
import { StoredKey } from '../typed/stored-key.ts';
import type { Name } from '../typed/texts.ts';
import { Values } from '../typed/values.ts';
import { withSignal } from '../waiting/abort.ts';
import { DeadJobs } from './dead-jobs.ts';
import { Job } from './job.ts';
import { jobTermsOf, PUT_OPTIONS, type PutOptions, type WorkQueueOptions } from './options.ts';
import { stateOf } from './state.ts';
import { Taker } from './taker.ts';
import { type ProcessWorkers, WORK_OPTIONS, type Work, Worker, type WorkOptions } from './worker.ts';

/** A job queue that all processes share. Jobs are taken oldest first, and run at least once, so handlers should be idempotent. */
export class WorkQueue<V> {
  /** The dead-letter queue. */
  readonly dead: DeadJobs<V>;
  readonly #at: StoredKey;
  readonly #values: Values<V>;
  readonly #taker: Taker;
  readonly #workers: ProcessWorkers;

  /** `Collections.queue` creates it. */
  constructor(client: Backend, name: Name, options: WorkQueueOptions<V>, workers: ProcessWorkers) {
    this.#workers = workers;
    this.#at = new StoredKey(client, 'queue', name);
    this.#values = new Values(this.#at, options);
    this.#taker = new Taker(this.#at, jobTermsOf(this.#at.where, options), workers.shutdown);
    this.dead = new DeadJobs(this.#at, this.#values);
  }

  /**
   * Adds one job.
   *
   * @example
   * ```ts
   * import type { Collections } from '@smalti/collections';
   *
   * declare const smalti: Collections;
   * await smalti.queue<string>('mails').put('ada@example.com', { delayMs: 60_000 });
   * ```
   */
  put(value: V, options: PutOptions = {}): Promise<Changed> {
    return this.putAll([value], options);
  }

  /** Adds all the jobs atomically, in order. */
  async putAll(values: Iterable<V>, options: PutOptions = {}): Promise<Changed> {
    const read = this.#at.options(options, PUT_OPTIONS);
    const delay = this.#at.whole('delayMs', Math.ceil(read.delayMs ?? 0), 0);
    const terms = jobTermsOf(this.#at.where, read, this.#taker.terms);
    const encoded = this.#values.allToStored(values);
    const payloads = encoded instanceof Promise ? await encoded : encoded;
    if (payloads.length === 0) return await this.#at.nothing(callOf(read));
    return await this.#at.change({ op: 'putjobs', name: this.#at.key, delay, terms, payloads }, callOf(read));
  }

  /**
   * Runs `work` for each job, until the signal aborts or `close()` is called, and resolves when the running jobs have ended. A job is
   * acknowledged when `work` resolves. If `work` throws, the job is retried later, and after its last attempt moves to the dead-letter queue.
   *
   * @example
   * ```ts
   * import type { Collections } from '@smalti/collections';
   *
   * declare const smalti: Collections;
   * await smalti.queue<string>('mails').work(async (job) => console.log(job.value), { concurrency: 4 });
   * ```
   */
  async work(work: Work<V>, options: WorkOptions = {}): Promise<void> {
    checkFunction(this.#at.where, 'the handler', work);
    const read = this.#at.options(options, WORK_OPTIONS);
    await withSignal([read.signal, this.#workers.shutdown.closing], (signal) => {
      return new Worker(this.#taker, this.#values, this.#workers, work, { ...read, signal }).run();
    });
  }

  /**
   * Takes a job that the caller then ends itself, with {@link Job.done} or {@link Job.retry}; `close()` waits for that. It waits until there
   * is a job, or returns undefined after `timeoutMs`.
   *
   * @example
   * ```ts
   * import type { Collections } from '@smalti/collections';
   *
   * declare const smalti: Collections;
   * const job = await smalti.queue<string>('mails').take({ timeoutMs: 1_000 });
   * await job?.done();
   * ```
   */
  async take(options: CallOptions = {}): Promise<Job<V> | undefined> {
    const call = this.#at.callOf(options, CALL_OPTIONS);
    const { drained } = this.#workers.shutdown;
    try {
      const [lease] = await withSignal([call.signal, drained], (signal) =>
        this.#taker.take(1, { ...call, signal }, null),
      );
      return lease === undefined ? undefined : new Job(lease, this.#values);
    } catch (error) {
      if (call.signal?.aborted !== true) drained.throwIfAborted();
      throw error;
    }
  }

  /** Returns the number of jobs that wait or are running. */
  async size(options: ReadOptions = {}): Promise<number> {
    const query = { op: 'jobs', name: this.#at.key, after: null, dead: 0 } as const;
    return stateOf((await this.#at.query(query, options)).result).size;
  }
}
