import { withSignal } from '@smalti/core-internal';
import { JOB_STATES } from '@smalti/keyspace/internal/wire';
import type { Backend } from '../../backend/state-view.ts';
import {
  CALL_OPTIONS,
  type Call,
  type CallOptions,
  pickCallOptions,
  type ReadOptions,
} from '../../calls/call-options.ts';
import { badOption } from '../../calls/option-checks.ts';
import { type Changed, parseJson } from '../../calls/results.ts';
import type { Name } from '../../calls/stored-text.ts';
import { StoredKey } from '../../keys/stored-key.ts';
import { Values } from '../../keys/values.ts';
import { continuous } from '../../waiting/deadline.ts';
import type { EventStream } from '../../waiting/iterators.ts';
import type { CancelOptions } from '../model/cancel-options.ts';
import { warnOfCappedBackoff, warnOfIneffective } from '../model/ineffective-options.ts';
import { toFailure } from '../model/job-error.ts';
import {
  type JobInfo,
  type JobState,
  type JobStatus,
  parseJobPage,
  toJobStatus,
  toStoredJobId,
  tryDecodeValue,
} from '../model/job-info.ts';
import {
  PUT_OPTIONS,
  type PutOptions,
  resolveJobExtras,
  resolveJobTerms,
  type WorkQueueOptions,
} from '../model/job-options.ts';
import type { JsonForm } from '../model/json-form.ts';
import { toPayloads } from '../model/payloads.ts';
import {
  type PutAllResult,
  type PutDefaults,
  type PutResult,
  parsePutResult,
  preparePut,
} from '../model/put.ts';
import {
  configure,
  configureCommand,
  type PauseOptions,
  pause,
  QUEUE_LIMIT_OPTIONS,
  type QueueSettings,
  settingsCommands,
} from '../model/queue-settings.ts';
import { parseQueueState } from '../model/queue-state.ts';
import { type QueueStats, toQueueStats } from '../model/queue-stats.ts';
import { type ResultOptions, ResultWaiters } from '../model/result-waiters.ts';
import { JobTracing } from '../model/tracing.ts';
import { StoredSchedules } from '../schedule/stored-schedules.ts';
import { Job } from '../worker/job.ts';
import type { JobLease } from '../worker/job-lease.ts';
import { retryDelayMs } from '../worker/retry-delay.ts';
import { Taker } from '../worker/taker.ts';
import { abortAtTimeLimit } from '../worker/time-limit.ts';
import { createJobCheck } from '../worker/validation.ts';
import {
  checkHandler,
  type ProcessWorkers,
  WORK_OPTIONS,
  type Work,
  Worker,
  type WorkOptions,
} from '../worker/worker.ts';
import { cancel, type Drained, drain, type JobReference, lookUpJob } from './control.ts';
import { DeadJobs } from './dead-jobs.ts';
import { type JobEvent, type JobEventOptions, type JobEventsLagged, watchEvents } from './events.ts';

const JOBS_PER_PAGE = 100;

/**
 * A job queue that all processes share. Jobs are taken by priority and then oldest first, and run at least
 * once, so handlers should be idempotent. `V` is the type of a job's `value`, and `R` that of its result.
 *
 * A ticket with the grant `put` allows `put`, `putAll`, `status`, `result`, `size` and `stats`. The other
 * calls need `work`.
 */
export class WorkQueue<V, R = unknown> {
  /** The dead-letter queue. */
  readonly dead: DeadJobs<V>;
  /** The cron schedules that put jobs into this queue. */
  readonly schedules: StoredSchedules<V>;
  readonly #storedKey: StoredKey;
  readonly #codec: Values<V>;
  readonly #taker: Taker;
  readonly #defaults: PutDefaults;
  readonly #workers: ProcessWorkers;

  /** Instances are created by `Collections.queue`. */
  constructor(client: Backend, name: Name, options: WorkQueueOptions<V>, workers: ProcessWorkers) {
    this.#workers = workers;
    this.#storedKey = new StoredKey(client, 'queue', name);
    this.#codec = new Values(this.#storedKey, options, 'queue');
    const tracing =
      options.telemetry === undefined ? null : new JobTracing(this.#storedKey, options.telemetry);
    const terms = resolveJobTerms(this.#storedKey.where, options);
    this.#taker = new Taker(this.#storedKey, terms, workers.shutdown);
    this.#defaults = {
      terms,
      extras: resolveJobExtras(this.#storedKey.where, options),
      backoff: options.backoff,
      tracing,
    };
    this.schedules = new StoredSchedules({
      at: this.#storedKey,
      values: this.#codec,
      defaults: this.#defaults,
    });
    this.dead = new DeadJobs(this.#storedKey, this.#codec);
  }

  /**
   * Adds one job, and returns `{ id, changed, at }`. If another job holds the `dedupKey`, `changed` is false,
   * and `id` is that job's.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * const { id } = await smalti.queue<string>('mails').put('ada@example.com', { delayMs: 60_000 });
   * ```
   */
  async put(value: V, options: PutOptions<V> = {}): Promise<PutResult> {
    const { at, changed, ids } = await this.putAll([value], options);
    return { at, changed, id: ids?.[0] ?? null };
  }

  /**
   * Adds all the jobs atomically, in order, and returns `{ ids, duplicates, changed, at }`. With `batch`, an
   * empty list creates the batch too.
   *
   * A call with `batch`, `after`, `startWithinMs` or `startBy` may add at most 10,000 jobs. A transaction can
   * add about 12,000 such jobs with several calls of `putAll`, or 7,000 with `put`, before it reaches its
   * [work limit](docs/reference/redis.md#large-writes).
   */
  async putAll(values: Iterable<V>, options: PutOptions<V> = {}): Promise<PutAllResult> {
    const read = this.#storedKey.options(options, PUT_OPTIONS);
    const all = this.#codec.toArray(values);
    const commandOf = preparePut(this.#storedKey, all, read, this.#defaults);
    const encoded = toPayloads(this.#storedKey, this.#codec, all);
    const payloads = encoded instanceof Promise ? await encoded : encoded;
    if (all.length === 0 && read.batch === undefined)
      return { ...(await this.#storedKey.nothing(pickCallOptions(read))), ids: [], duplicates: [] };
    const { result, at } = await this.#storedKey.execute(commandOf(payloads), pickCallOptions(read));
    return { at: at.index, ...parsePutResult(result) };
  }

  /**
   * Runs `work` for each job, until the signal aborts or `close()` is called, and resolves when the running
   * jobs have ended. A job is acknowledged when `work` resolves, unless {@link Job.signal} may have stopped
   * it. If `work` throws, the job is retried later, and after its last attempt moves to the dead-letter
   * queue. [Failures](docs/reference/jobs.md#failures) describes outages and crashes.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * await smalti.queue<string>('mails').work(async (job) => console.log(job.value), { concurrency: 4 });
   * ```
   */
  async work(work: Work<V>, options: WorkOptions = {}): Promise<void> {
    checkHandler(this.#storedKey.where, work);
    const read = this.#storedKey.options(options, WORK_OPTIONS);
    const { terms, extras, backoff, tracing } = this.#defaults;
    const check = createJobCheck(this.#storedKey, this.#codec, read.validate);
    if (read.retryMs === undefined) warnOfCappedBackoff(this.#storedKey, backoff, extras.backoff, terms);
    else if (backoff !== undefined) warnOfIneffective(this.#storedKey, 'retryMs');
    await withSignal([read.signal, this.#workers.shutdown.closing], (signal) => {
      return new Worker(this.#taker, this.#codec, this.#workers, work, {
        ...read,
        signal,
        defaults: extras,
        tracing,
        check,
      }).run();
    });
  }

  /**
   * Takes a job that the caller then ends itself, with {@link Job.done} or {@link Job.retry}; `close()` waits
   * until the job has ended. `take` waits until there is a job, or returns undefined after `timeoutMs`.
   * The caller renews the lease with {@link Job.extend}, and `timeLimitMs` only aborts `job.signal`. The
   * queue's `schema` checks jobs as it does in `work`, and a job that fails the check is not returned.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * const job = await smalti.queue<string>('mails').take({ timeoutMs: 1_000 });
   * await job?.done();
   * ```
   */
  async take(options: CallOptions = {}): Promise<Job<V> | undefined> {
    const call = this.#storedKey.callOf(options, CALL_OPTIONS);
    const check = createJobCheck(this.#storedKey, this.#codec, undefined);
    const clock = continuous(this.#storedKey.client.clock);
    const startedAt = clock.now();
    for (let rest = call; ;) {
      const lease = await this.#takeLease(rest);
      if (lease === undefined) return undefined;
      const job = new Job(lease, this.#codec);
      try {
        await check(job, lease);
        const limitMs = lease.job.extras.timeLimitMs || this.#defaults.extras.timeLimitMs;
        if (limitMs > 0) abortAtTimeLimit(lease, limitMs);
        return job;
      } catch (error) {
        const failure = toFailure(error);
        const { client, where } = this.#storedKey;
        client.logger.warn(`${where}: a job has failed`, { job: job.id, reason: failure.reason });
        await lease.fail(retryDelayMs(lease, undefined, this.#defaults.extras.backoff), failure, {});
      }
      if (call.timeoutMs !== undefined)
        rest = { ...call, timeoutMs: Math.max(0, startedAt + call.timeoutMs - clock.now()) };
    }
  }

  async #takeLease(call: Call): Promise<JobLease | undefined> {
    const { drained } = this.#workers.shutdown;
    try {
      const [lease] = await withSignal([call.signal, drained], (signal) =>
        this.#taker.take(() => 1, { ...call, signal }, null),
      );
      return lease;
    } catch (error) {
      if (call.signal?.aborted !== true) drained.throwIfAborted();
      throw error;
    }
  }

  /** Returns the number of jobs that are waiting, delayed or running. */
  async size(options: ReadOptions = {}): Promise<number> {
    const query = { op: 'jobs', name: this.#storedKey.key, after: null, dead: 0 } as const;
    return parseQueueState((await this.#storedKey.query(query, options)).result).size;
  }

  /**
   * Returns the number of jobs in each state, the running totals of completions and failures, and the queue's
   * limits.
   */
  async stats(options: ReadOptions = {}): Promise<QueueStats> {
    return toQueueStats(
      this.#storedKey.client,
      parseJson(
        (await this.#storedKey.query({ op: 'queuestats', name: this.#storedKey.key }, options)).result,
      ),
    );
  }

  /**
   * Returns a job's status and its `value`; undefined if the job does not exist, or has ended without
   * `keepResultMs`. `{ dedupKey }` finds the job that holds that key. If no job holds the key, it finds the
   * job that released the key by starting, as with `dedupUntil: 'started'`.
   */
  async get(id: JobReference, options: ReadOptions = {}): Promise<JobInfo<V, R> | undefined> {
    const {
      jobs: [job],
      payloads,
    } = await lookUpJob(this.#storedKey, id, true, options);
    return (
      job && { ...toJobStatus(this.#storedKey.client, job), value: tryDecodeValue(this.#codec, payloads[0]) }
    );
  }

  /**
   * Returns the job as {@link get} does, including its `result`, but without its `value`. A ticket that
   * allows only `put` may call this method.
   */
  async status(id: JobReference, options: ReadOptions = {}): Promise<JobStatus<R> | undefined> {
    const [job] = (await lookUpJob(this.#storedKey, id, false, options)).jobs;
    return job && toJobStatus(this.#storedKey.client, job);
  }

  /**
   * Yields the jobs that are `waiting`, `delayed`, `running` or `dead`, or that `keepResultMs` retains as
   * `completed` or `cancelled`. It reads them in pages, so a job that changes meanwhile may be missed or
   * repeated.
   */
  list(state: JobState, options: ReadOptions = {}): AsyncIterableIterator<JobInfo<V, R>> {
    return this.#storedKey.iterate(options, (read) => this.#list(state, read));
  }

  async *#list(state: JobState, options: ReadOptions): AsyncGenerator<JobInfo<V, R>[]> {
    if (!JOB_STATES.includes(state))
      throw badOption(this.#storedKey.where, 'the state', state, `one of ${JOB_STATES.join(', ')}`);
    for (let after: string | null = ''; after !== null;) {
      const { result } = await this.#storedKey.query(
        { op: 'listjobs', name: this.#storedKey.key, state, after, count: JOBS_PER_PAGE },
        options,
      );
      const { jobs, payloads, next } = parseJobPage(result);
      yield jobs.map((job, i) => ({
        ...toJobStatus<R>(this.#storedKey.client, job),
        value: tryDecodeValue(this.#codec, payloads[i]),
      }));
      after = next;
    }
  }

  /**
   * Waits until a job has completed, and returns what its handler returned, after a round trip through JSON.
   * The job must have been put with `keepResultMs`.
   *
   * If no result can come, the error's `details.reason` is one of these:
   *
   * - `dead`, `cancelled` or `not-found`;
   * - `not-retained`, if the job has no `keepResultMs`. Once such a job has ended, the reason is `not-found`;
   * - `result-dropped`, if the result was too large or would have lost content in JSON, or memory was full.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * const reports = smalti.queue<string, { url: string }>('reports', { keepResultMs: 60_000 });
   * const { id } = await reports.put('2026-12');
   * const { url } = await reports.result(id, { onProgress: console.log });
   * ```
   *
   * @throws SmaltiError `REJECTED` if the job is dead, was cancelled or is not retained, as after a debounced
   * put without `keepResultMs`; `TIMEOUT` after `timeoutMs`.
   */
  async result(id: string | null, options: ResultOptions = {}): Promise<JsonForm<R>> {
    const read = this.#storedKey.options(options, { ...CALL_OPTIONS, onProgress: true });
    const stored = toStoredJobId(this.#storedKey.where, id);
    const [{ key }, { resultWaiters }] = [this.#storedKey, this.#workers];
    const waiters =
      resultWaiters.get(key) ?? new ResultWaiters(this.#storedKey, () => resultWaiters.delete(key));
    resultWaiters.set(key, waiters);
    return (await waiters.wait(stored, read)) as JsonForm<R>;
  }

  /**
   * Removes a waiting or delayed job. By default, a job in any other state is left alone, and `changed` is
   * false.
   *
   * With `running: true`, the call also cancels a running job:
   *
   * - `job.signal` aborts. The job ends as cancelled, unless its handler calls `job.done`, or returns
   *   without having read the signal.
   * - The job counts against the concurrency limits until its handler ends.
   * - Its `dedupKey` is free at once, but the next job with that key waits until the handler ends. This rule
   *   does not apply to a key with `dedupUntil: { afterMs }`.
   *
   * `cancel({ dedupKey })` applies to the job that holds the key, and also to a job that released the key by
   * starting.
   */
  cancel(id: JobReference, options: CancelOptions = {}): Promise<Changed> {
    return cancel(this.#storedKey, id, options);
  }

  /**
   * Cancels all jobs that are waiting or delayed at the time of the call, newest first, and returns their
   * number as `removed`. If there are none, as in an empty queue, `removed` is 0 and `changed` is false. Each
   * log entry cancels up to 1,000 jobs. `timeoutMs` applies to each entry, and workers go on meanwhile.
   */
  drain(options: CallOptions = {}): Promise<Drained> {
    return drain(this.#storedKey, options);
  }

  /**
   * Deletes the queue at once, with all its jobs, results, events, settings and schedules. Running jobs lose
   * their leases, and the `signal` of each aborts when its worker next tries to renew the lease. Readers of
   * events get `lagged`, and go on. Stop the workers first, because the queue limits that were passed to
   * `work` are deleted too, and a running worker does not store them again.
   */
  destroy(options: CallOptions = {}): Promise<Changed> {
    return this.#storedKey.change({ op: 'deletequeue', name: this.#storedKey.key }, options);
  }

  /**
   * Makes a delayed job due now, or requeues a dead job with its attempts reset. `changed` is false for a job
   * in any other state, and for a dead job whose `dedupKey` another job holds. The call does not bypass
   * `keyRateLimit`, and does not release a job that waits for a batch.
   */
  async retry(id: string | null, options: CallOptions = {}): Promise<Changed> {
    return await this.#storedKey.change(
      {
        op: 'changejob',
        name: this.#storedKey.key,
        id: toStoredJobId(this.#storedKey.where, id),
        how: 'retry',
      },
      options,
    );
  }

  /**
   * Stops all workers from taking jobs, until {@link resume} or for `forMs`. Running jobs go on, and jobs can
   * still be put.
   */
  pause(options: PauseOptions = {}): Promise<Changed> {
    return pause(this.#storedKey, options);
  }

  /** Lets workers take jobs again. It also ends a pause with `forMs`. */
  resume(options: CallOptions = {}): Promise<Changed> {
    return configure(this.#storedKey, [configureCommand(this.#storedKey, {}, false)], options);
  }

  /**
   * Stores the settings that are given, for all processes. `false` removes a limit. Null is refused, except
   * as `rateLimit`.
   */
  async configure(settings: QueueSettings, options: CallOptions = {}): Promise<Changed> {
    const read = this.#storedKey.options(settings, { ...QUEUE_LIMIT_OPTIONS, events: true });
    const { events, keyConcurrency, rateLimit, ...removable } = { ...settings };
    for (const [option, value] of Object.entries<unknown>(removable))
      if (value === null)
        throw badOption(
          this.#storedKey.where,
          option,
          value,
          'false to remove the limit, or omitted to keep it',
        );
    return await configure(
      this.#storedKey,
      settingsCommands(this.#storedKey, rateLimit === null ? { ...read, rateLimit } : read),
      options,
    );
  }

  /**
   * Yields an event whenever a job of any process completes, fails, dies or is cancelled. The call makes a
   * write that turns on the queue's recording of events, and the stream's `ready` resolves once that write is
   * applied. The queue then retains its last 10,000 events. After `configure({ events: false })`, the loop
   * yields nothing. Events arrive in order, and a reader that falls behind the retained ones gets a `lagged`
   * event.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * for await (const event of smalti.queue('mails').events()) {
   *   if (event.type === 'dead') console.error(`job ${event.id} is dead: ${event.reason}`);
   * }
   * ```
   */
  events(options: JobEventOptions = {}): EventStream<JobEvent | JobEventsLagged> {
    return watchEvents(this.#storedKey, options);
  }
}
