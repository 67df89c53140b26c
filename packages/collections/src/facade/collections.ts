import type { OptionNames } from '@smalti/core-internal';
import { ClosableIterator, checkOptions } from '@smalti/core-internal';
import type { Backend } from '../backend/state-view.ts';
import { CALL_OPTIONS, type CallOptions, type ReadOptions } from '../calls/call-options.ts';
import type { Duration } from '../calls/durations.ts';
import { checkFunction, readOptions, wholeNumber } from '../calls/option-checks.ts';
import type { Changed } from '../calls/results.ts';
import { type Name, toStored, toText } from '../calls/stored-text.ts';
import { Batch, type BatchOptions, parseRunReference } from '../jobs/model/batch.ts';
import { WORK_QUEUE_OPTIONS, type WorkQueueOptions } from '../jobs/model/job-options.ts';
import type { PutResult } from '../jobs/model/put.ts';
import { type QueueStats, queueViews, toQueueStats } from '../jobs/model/queue-stats.ts';
import { DeadJobs } from '../jobs/queue/dead-jobs.ts';
import { WorkQueue } from '../jobs/queue/work-queue.ts';
import type {
  Interval,
  RunningSchedule,
  ScheduledRun,
  ScheduleInfo,
  ScheduleOptions,
} from '../jobs/schedule/schedule-types.ts';
import { StoredSchedules } from '../jobs/schedule/stored-schedules.ts';
import { Job } from '../jobs/worker/job.ts';
import { ProcessWorkers, type Work } from '../jobs/worker/worker.ts';
import { StoredKey } from '../keys/stored-key.ts';
import { VALUE_OPTIONS, type ValueOptions } from '../keys/values.ts';
import { ELECT_OPTIONS, type ElectOptions, elect, type Lead } from '../locks/elect.ts';
import { Held } from '../locks/held.ts';
import { Lock } from '../locks/lock.ts';
import { type LockOptions, parseLockTerms } from '../locks/lock-options.ts';
import { ProcessLocks } from '../locks/process-locks.ts';
import type { RateLimit } from '../rate-limits/rate-limit.ts';
import { RateLimiter } from '../rate-limits/rate-limiter.ts';
import { ReplicatedCell } from '../structures/replicated-cell.ts';
import { ReplicatedMap } from '../structures/replicated-map.ts';
import { ReplicatedOnce } from '../structures/replicated-once.ts';
import {
  QUEUE_OPTIONS,
  type QueueOptions,
  ReplicatedPriorityQueue,
} from '../structures/replicated-priority-queue.ts';
import { ReplicatedSet } from '../structures/replicated-set.ts';
import { ReplicatedVec } from '../structures/replicated-vec.ts';
import { Topic } from '../topics/topic.ts';
import type { TransactionWork } from '../transaction/attempt.ts';
import { newHandle } from '../transaction/sources.ts';
import { type Transacted, type TransactionOptions, transact } from '../transaction/transact.ts';
import { Shutdown } from '../waiting/shutdown.ts';
import { runSchedule, schedule, schedules, unschedule } from './declared-schedules.ts';
import { exemptFromProxies } from './proxies.ts';

/** The options of `close`. */
export interface CloseOptions {
  /**
   * How many milliseconds `close` waits for running jobs and for work under locks. It may be `Infinity`.
   * Default 5,000.
   *
   * Without a majority, `close` can take about four seconds longer. A member that is `ephemeral`, or that a
   * learner replaces as a voter, can wait [up to a minute](docs/reference/members.md#scaling-down) more.
   */
  readonly timeoutMs?: Duration;
}

const CLOSE_OPTIONS: OptionNames<CloseOptions> = { timeoutMs: true };
const CLOSE_TIMEOUT_MS = 5_000;

/**
 * Members of the group and clients both have this typed API. Methods such as `map` return a cheap handle to
 * the collection of that name. Redis clients see the same collections and topics, but no locks, job queues,
 * schedules or rate limiters.
 *
 * These rules apply to all handles:
 *
 * - The calls of one process take effect in call order, and in a burst each call waits until the group has
 *   capacity for it. The exceptions to call order are calls that read before they write (`update`,
 *   `compareExchange`, `increment` with a schema, and transactions), and writes with an asynchronous schema.
 *   Await those before a call that must follow them.
 * - Methods such as `entries` and `values` return async iterators: use `for await` or `Array.fromAsync`. They
 *   throw if their `signal` aborts or the process closes. Leaving a loop, or calling `return()`, releases any
 *   iterator at once, also while it waits.
 * - An option that is `null` counts as not given, and a number may be a string such as `'5000'`. A
 *   {@link Duration} is milliseconds or a `Temporal.Duration`, so `'5s'` is invalid, and so is a timestamp
 *   such as `Date.now() + 5_000`. An invalid option throws `BAD_OPTION`.
 * - A name holds one type of collection. A call of another type on that name fails with `REJECTED`.
 * - While a voter is out of memory, writes that add data fail with `OUT_OF_MEMORY`. Locks and workers keep
 *   working within a [reserve](docs/reference/memory.md).
 */
export class Collections {
  readonly #client: Backend;
  readonly #shutdown: Shutdown;
  readonly #locks: ProcessLocks;
  readonly #workers: ProcessWorkers;

  constructor(client: Backend) {
    this.#client = client;
    this.#shutdown = new Shutdown(client.clock);
    this.#locks = new ProcessLocks(client, this.#shutdown);
    this.#workers = new ProcessWorkers(this.#shutdown);
  }

  /**
   * Returns a replicated map from string keys to values.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * const users = smalti.map<{ name: string }>('users');
   * await users.set('ada', { name: 'Ada' });
   * const ada = await users.get('ada');
   * ```
   */
  map<V = unknown>(name: Name, options?: ValueOptions<V>): ReplicatedMap<V> {
    return this.#createHandle(
      'map',
      name,
      options,
      VALUE_OPTIONS,
      (client, read) => new ReplicatedMap(client, name, read),
    );
  }

  /**
   * Returns a replicated cell, which holds one value.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * const motd = smalti.cell<string>('motd');
   * await motd.set('Hello');
   * const text = await motd.get();
   * ```
   */
  cell<V = unknown>(name: Name, options?: ValueOptions<V>): ReplicatedCell<V> {
    return this.#createHandle(
      'cell',
      name,
      options,
      VALUE_OPTIONS,
      (client, read) => new ReplicatedCell(client, name, read),
    );
  }

  /**
   * Returns a write-once cell: the first value that any process writes wins.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * const { current: owner } = await smalti.once<string>('owner').set('n1');
   * ```
   */
  once<V = unknown>(name: Name, options?: ValueOptions<V>): ReplicatedOnce<V> {
    return this.#createHandle(
      'once',
      name,
      options,
      VALUE_OPTIONS,
      (client, read) => new ReplicatedOnce(client, name, read),
    );
  }

  /**
   * Returns a replicated set.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * const admins = smalti.set('admins');
   * await admins.add(['ada', 'grace']);
   * const isAdmin = await admins.has('ada');
   * ```
   */
  set<T = string>(name: Name, options?: ValueOptions<T>): ReplicatedSet<T> {
    return this.#createHandle(
      'set',
      name,
      options,
      VALUE_OPTIONS,
      (client, read) => new ReplicatedSet(client, name, read),
    );
  }

  /**
   * Returns a replicated list with access by index.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * const steps = smalti.vec<string>('steps');
   * await steps.push('build');
   * const first = await steps.get(0);
   * ```
   */
  vec<V = unknown>(name: Name, options?: ValueOptions<V>): ReplicatedVec<V> {
    return this.#createHandle(
      'vec',
      name,
      options,
      VALUE_OPTIONS,
      (client, read) => new ReplicatedVec(client, name, read),
    );
  }

  /**
   * Returns a replicated priority queue, whose entries have a key, a priority and a value.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * const tasks = smalti.priorityQueue<string>('tasks');
   * await tasks.set('task-1', 10, 'rebuild the index');
   * const next = await tasks.min();
   * ```
   */
  priorityQueue<V = unknown>(name: Name, options?: QueueOptions<V>): ReplicatedPriorityQueue<V> {
    const make = (client: Backend, read: QueueOptions<V>) => new ReplicatedPriorityQueue(client, name, read);
    return this.#createHandle('priority queue', name, options, QUEUE_OPTIONS, make);
  }

  /**
   * Returns a job queue. Redis clients can neither see nor remove its jobs.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * const mails = smalti.queue<string>('mails');
   * await mails.put('ada@example.com');
   * await mails.work(async (job) => console.log('sending to', job.value));
   * ```
   */
  queue<V = unknown, R = unknown>(name: Name, options?: WorkQueueOptions<V>): WorkQueue<V, R> {
    const make = (client: Backend, read: WorkQueueOptions<V>) =>
      new WorkQueue<V, R>(client, name, read, this.#workers);
    return this.#createHandle('queue', name, options, WORK_QUEUE_OPTIONS, make);
  }

  /**
   * Returns a handle to the batch of jobs with this name. The handle opens, reads or cancels a
   * [run](docs/reference/words.md#run) of the batch.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * const batch = await smalti.batch('album-17').open();
   * await smalti.queue('images').putAll(['a.png', 'b.png'], { batch });
   * await smalti.queue('albums').put(17, { after: batch });
   * console.log(await batch.status());
   * ```
   */
  batch<R = unknown>(name: string, options: BatchOptions = {}): Batch<R> {
    const { run } = readOptions('batch', options, { run: true });
    return new Batch(this.#client, parseRunReference('batch', 'the name', name, run));
  }

  /**
   * Yields the statistics of every queue that has jobs, settings or recent activity, in the order of their
   * names. A ticket needs the grant `all`.
   */
  queues(options: ReadOptions = {}): AsyncIterableIterator<QueueStats> {
    return new StoredKey(this.#client, 'list of', 'queues').iterate(options, (read) =>
      this.#listQueues(read),
    );
  }

  async *#listQueues(options: ReadOptions): AsyncGenerator<QueueStats[]> {
    for await (const view of queueViews(this.#client, false, options))
      yield [toQueueStats(this.#client, view)];
  }

  /**
   * Runs `handler` at the times of a [cron expression](docs/reference/schedules.md#cron-expressions), or at
   * an {@link Interval}. Each occurrence becomes exactly one job of the queue `schedule:<name>`, however many
   * processes make this call. Like `work`, it resolves only when the signal aborts or `close()` is called.
   * The promise's property `stored` resolves as soon as the group holds the schedule.
   *
   * - Each run waits until the earlier runs have ended. So does any job that you put into the schedule's
   *   queue yourself. A run whose process has crashed holds up the next ones until its lease ends, after 30
   *   seconds by default.
   * - If a handler exceeds `timeLimitMs`, its process starts no other run of the schedule until that handler
   *   has ended. `onTimeLimit: 'abandon'` turns this wait off.
   * - A name stands for one schedule. While this process runs it, another declaration or handler with
   *   that name fails with `BAD_OPTION`.
   * - While memory is full, a schedule still starts and fires, within the
   *   [memory reserve](docs/reference/memory.md#the-reserve), so that its handler can delete data.
   * - A ticket needs `put` and `work` on the queue.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * await smalti.schedule('report', '0 3 * * *', { timeZone: 'Europe/Berlin' }, async (job) => {
   *   console.log('writing the report of', job.value.scheduledAt);
   * });
   * ```
   */
  schedule(
    name: string,
    expression: string | Interval,
    options: ScheduleOptions,
    handler: Work<ScheduledRun>,
  ): RunningSchedule;
  /** Declares a schedule in the same way, with the options after the handler or without any. */
  schedule(
    name: string,
    expression: string | Interval,
    handler: Work<ScheduledRun>,
    options?: ScheduleOptions,
  ): RunningSchedule;
  schedule(
    name: string,
    expression: string | Interval,
    third: ScheduleOptions | Work<ScheduledRun>,
    fourth?: ScheduleOptions | Work<ScheduledRun>,
  ): RunningSchedule {
    const [options = {}, handler] = typeof third === 'function' ? [fourth, third] : [third, fourth];
    const declared = { name, expression, options: options as ScheduleOptions };
    return schedule(this.#client, this.#workers, declared, handler as Work<ScheduledRun>);
  }

  /**
   * Adds a run now to a schedule that was declared with {@link schedule}, whatever the schedule's `overlap`
   * is, and returns `{ id, changed, at }` with the id of its job. The run waits for earlier ones, and the
   * schedule's regular times do not change.
   *
   * @throws SmaltiError `REJECTED` if the schedule does not exist, or the group's active state machine
   * version is below 5.
   */
  runSchedule(name: string, options: CallOptions = {}): Promise<PutResult> {
    return runSchedule(this.#client, name, options);
  }

  /**
   * Removes a declared schedule, but not its jobs. A process that still runs the schedule will store it
   * again.
   */
  unschedule(name: string, options: CallOptions = {}): Promise<Changed> {
    return unschedule(this.#client, name, options);
  }

  /**
   * Yields the schedules that were declared with {@link schedule}, with their recent runs, in the order of
   * their names.
   */
  schedules(options: ReadOptions = {}): AsyncIterableIterator<ScheduleInfo> {
    return new StoredKey(this.#client, 'list of', 'schedules').iterate(options, (read) =>
      this.#listSchedules(read),
    );
  }

  async *#listSchedules(options: ReadOptions): AsyncGenerator<ScheduleInfo[]> {
    for await (const info of schedules(this.#client, options)) yield [info];
  }

  /**
   * Returns a rate limiter, which allows each key `limit` units in a window of `windowMs`, across all
   * processes.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * const logins = smalti.rateLimiter('logins', { limit: 5, windowMs: 60_000 });
   * const { allowed, retryAfterMs } = await logins.consume('ada');
   * ```
   */
  rateLimiter(name: Name, rate: RateLimit): RateLimiter {
    return new RateLimiter(this.#client, name, rate);
  }

  /**
   * Returns a topic for publish and subscribe. It is the Redis channel of that name. Messages are not stored,
   * and arrive at most once.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * const news = smalti.topic<string>('news');
   * const subscription = await news.subscribe();
   * await news.publish('Hello');
   * for await (const event of subscription) if (event.type === 'message') console.log(event.value);
   * ```
   */
  topic<T = unknown>(name: Name, options: ValueOptions<T> = {}): Topic<T> {
    return new Topic(this.#client, name, options);
  }

  /**
   * Writes to several collections atomically. `work` reads first and then writes, all through `tx`. If a
   * value that `work` has read changes before the writes are applied, `work` is called again, so it must have
   * no side effects. The call resolves with a {@link Transacted}, and not with the result of `work`.
   * `applied` is true if the writes were applied, and `jobIds` has the ids of the jobs that the transaction
   * has put.
   *
   * If one write fails, such as an `increment` of a text, none is applied. Contended transactions take longer
   * on a client than on a member.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * async function buy(smalti: Collections, item: string): Promise<boolean> {
   *   const stock = smalti.map<number>('stock');
   *   const orders = smalti.vec<string>('orders');
   *   const { applied } = await smalti.transaction(async (tx) => {
   *     const left = (await tx.on(stock).get(item)) ?? 0;
   *     if (left === 0) return;
   *     tx.on(stock).set(item, left - 1);
   *     tx.on(orders).push(item);
   *   });
   *   return applied;
   * }
   * ```
   *
   * @throws SmaltiError `REJECTED` if a write fails, `TIMEOUT` if conflicts last too long, `BAD_OPTION` for
   *   an invalid option, a read after a write or an unsupported method, or an error of the group; and what
   *   `work` throws. After an error nothing has been written, unless the error's `outcome` is `unknown`.
   */
  transaction(work: TransactionWork, options?: TransactionOptions): Promise<Transacted> {
    return transact(this.#client, work, options);
  }

  /**
   * Returns a distributed lock, or with `permits` a semaphore.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * await smalti.lock('migration').run(async (held) => {
   *   console.log('fencing token', held.token);
   * });
   * ```
   */
  lock(name: Name, options: LockOptions = {}): Lock {
    return new Lock(this.#locks, parseLockTerms(name, options));
  }

  /**
   * Runs `lead` in one process at a time. `lead` should return when `held.signal` aborts. When `lead` returns
   * or this process loses the election's lock, the process that has waited longest takes over, and this one
   * waits for another turn. The call keeps trying through outages. It resolves when `options.signal` aborts
   * or `close()` is called, once `lead` has ended. If `lead` throws before `held.signal` has aborted, this
   * process withdraws, and the call rejects with that error.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * await smalti.elect('scheduler', async ({ signal }) => {
   *   const timer = setInterval(() => console.log('only the leader runs this'), 1_000);
   *   await new Promise((resolve) => signal.addEventListener('abort', resolve));
   *   clearInterval(timer);
   * });
   * ```
   */
  async elect(name: Name, lead: Lead, options: ElectOptions = {}): Promise<void> {
    const { signal, ...terms } = readOptions('elect', options, ELECT_OPTIONS);
    await elect(this.#locks, parseLockTerms(name, terms), checkFunction('elect', 'the work', lead), signal);
  }

  /**
   * Resolves once this process has applied the log up to `at`. Pass the `at` of another process's write, so
   * that later reads in this process see that write. The write must be of the same cluster: see
   * {@link Positioned.at}.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * declare const at: number; // from the result of a write in another process
   * await smalti.reaches(at);
   * const ada = smalti.map('users').peek('ada');
   * ```
   */
  async reaches(at: number, options: CallOptions = {}): Promise<void> {
    const call = readOptions('reaches', options, CALL_OPTIONS);
    await this.#client.reaches(wholeNumber('reaches', 'at', at, 0), call);
  }

  /**
   * Shuts this process's work down. It aborts the `signal` of locks and elections, stops workers from taking
   * jobs, and waits until all locks are released and all jobs have ended. Meanwhile the leases of those locks
   * and jobs are renewed, and the whole API works.
   *
   * At `timeoutMs` it aborts `job.signal` and `held.lostSignal`, and `work` stops waiting for handlers that
   * have a time limit. Work that is still running keeps its lock or job until the lease ends. An interrupted
   * job runs again, and the interruption counts towards neither its `attempts` nor its `maxLostLeases`.
   *
   * If all members close at once, the last one has no majority, and cannot acknowledge its jobs. That is
   * logged, and the jobs run again after the restart.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * await smalti.close({ timeoutMs: 10_000 });
   * ```
   */
  async close(options: CloseOptions = {}): Promise<void> {
    checkOptions('close', options, CLOSE_OPTIONS);
    const { timeoutMs = CLOSE_TIMEOUT_MS } =
      options.timeoutMs === Number.POSITIVE_INFINITY
        ? { timeoutMs: options.timeoutMs }
        : readOptions('close', options, CLOSE_OPTIONS);
    await this.#shutdown.close(timeoutMs);
  }

  #createHandle<C extends object, Options extends object>(
    what: string,
    name: Name,
    options: Options | undefined,
    known: OptionNames<Options>,
    make: (client: Backend, options: Options) => C,
  ): C {
    const where = `${what} ${toText(toStored(name, `the name of a ${what}`))}`;
    const read = readOptions(where, options === undefined ? ({} as Options) : options, known);
    const hasSchema = (read as ValueOptions<unknown>).schema !== undefined;
    return newHandle<C>({
      client: this.#client,
      where,
      hasSchema,
      make: (client) => make(client, read as Options),
    });
  }
}

exemptFromProxies(Collections, RateLimiter, Topic, Lock, Held, WorkQueue, Job, DeadJobs, StoredSchedules);
exemptFromProxies(
  Batch,
  ClosableIterator,
  ReplicatedCell,
  ReplicatedMap,
  ReplicatedOnce,
  ReplicatedPriorityQueue,
  ReplicatedSet,
  ReplicatedVec,
);
