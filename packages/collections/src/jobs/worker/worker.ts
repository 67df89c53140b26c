import { SmaltiError } from '@smalti/core';
import { captureContext, type OptionNames } from '@smalti/core-internal';
import { effectiveTerms, type JobExtras, NO_TERMS } from '@smalti/keyspace/internal/wire';
import type { Duration } from '../../calls/durations.ts';
import { badOption, type Checked, checkFunction, wholeNumber } from '../../calls/option-checks.ts';
import { isFinalError, subjectGuard } from '../../calls/results.ts';
import { toText } from '../../calls/stored-text.ts';
import { whenResolved } from '../../calls/when-resolved.ts';
import type { Schema, Values } from '../../keys/values.ts';
import { abortEvent, continuous, Notifier, waitForAny } from '../../waiting/deadline.ts';
import type { Shutdown } from '../../waiting/shutdown.ts';
import { warnOfIneffective } from '../model/ineffective-options.ts';
import { isInterruption, toFailure } from '../model/job-error.ts';
import { MAX_COUNT, RESEND_DELAY_MS } from '../model/job-options.ts';
import {
  QUEUE_LIMIT_OPTIONS,
  type QueueLimits,
  sendUntilApplied,
  settingsCommands,
} from '../model/queue-settings.ts';
import type { ResultWaiters } from '../model/result-waiters.ts';
import type { JobTracing } from '../model/tracing.ts';
import { Job } from './job.ts';
import type { JobLease } from './job-lease.ts';
import { retryDelayMs } from './retry-delay.ts';
import { Slots } from './slots.ts';
import type { Taker } from './taker.ts';
import { withinTimeLimit } from './time-limit.ts';
import type { JobCheck } from './validation.ts';

/**
 * The options of a worker. If queue limits are given, the worker stores them in the group before it takes its
 * first job.
 */
export interface WorkOptions extends QueueLimits {
  /** Stops the worker from taking more jobs. */
  readonly signal?: AbortSignal;
  /**
   * The maximum number of jobs that the worker runs at a time. Default 1. A job whose
   * [step waits for memory](docs/reference/jobs.md#steps) does not count, so more handlers can be in progress
   * while memory is full.
   */
  readonly concurrency?: number;
  /**
   * The delay before a failed job is retried, in milliseconds: a number, or a function of `job.attempt`.
   * Default: one second, doubling with each attempt up to five minutes. The `backoff` that a producer has set
   * overrides it. If the function returns a negative number, the job is retried at once.
   */
  readonly retryMs?: Duration | ((attempt: number) => Duration);
  /**
   * The policy for a handler that ignores `job.signal` after its time limit. With `wait`, the default, the
   * handler counts against `concurrency` until it ends. With `abandon`, the handler stops counting once its
   * attempt has failed, so any number of such handlers can pile up.
   */
  readonly onTimeLimit?: 'wait' | 'abandon';
  /**
   * By default, the queue's `schema` runs on [every job that holds an input](docs/reference/schemas.md#jobs),
   * and a job that fails moves to the dead-letter queue. With `true`, it also checks the jobs that hold an
   * output, whose attempts then fail before the handler runs. `false` is refused if the queue has a schema.
   *
   * A schema that you pass here describes the value that the handler gets. It checks every job in place of
   * the queue's schema, and `job.value` is its output. Use it if the queue's schema must not run again later,
   * for example because it reads the clock. The input of a ticket holder passes the queue's schema first.
   */
  readonly validate?: boolean | Schema<unknown>;
}

export const WORK_OPTIONS: OptionNames<WorkOptions> = {
  ...QUEUE_LIMIT_OPTIONS,
  signal: true,
  concurrency: true,
  retryMs: true,
  onTimeLimit: true,
  validate: true,
};

/**
 * A handler runs one job, and returns the job's result.
 *
 * The result is stored as JSON of up to 1 MiB, regardless of the queue's `codec`. A `Date` arrives as text.
 * A result that would lose content, such as a `Map`, bytes or `NaN`, is dropped: the job completes, and
 * {@link WorkQueue.result} fails with the reason `result-dropped`.
 */
export type Work<V> = (job: Job<V>) => unknown;

const GENERATOR_ADVICE = 'whose body does not run when it is called: use an ordinary or async function';

/** @throws SmaltiError `BAD_OPTION` unless calling `handler` runs its body. */
export function checkHandler(where: string, handler: Work<never>): void {
  checkFunction(where, 'the handler', handler);
  if (!Object.prototype.toString.call(handler).endsWith('GeneratorFunction]')) return;
  const text = `${where}: the handler is a generator function, ${GENERATOR_ADVICE}`;
  throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied' });
}

function isGenerator(result: unknown): boolean {
  return typeof result === 'object' && Object.prototype.toString.call(result).endsWith('Generator]');
}

/** The state that all queues and workers of a process share. */
export class ProcessWorkers {
  readonly shutdown: Shutdown;
  /**
   * True while this process isolates a suspect (a job that keeps losing its lease). A crash ends the whole
   * process, so the process runs only one suspect at a time, across all queues.
   */
  isIsolating = false;
  readonly isolationEnded = new Notifier();
  /** Keyed by the names of the queues whose results are awaited. */
  readonly resultWaiters = new Map<string, ResultWaiters>();

  constructor(shutdown: Shutdown) {
    this.shutdown = shutdown;
  }
}

/** The loop behind `WorkQueue.work`. */
export class Worker<V> {
  readonly #taker: Taker;
  readonly #codec: Values<V>;
  readonly #process: ProcessWorkers;
  readonly #handler: Work<V>;
  readonly #check: JobCheck<V>;
  readonly #slots: Slots;
  readonly #retryMs: Checked<WorkOptions>['retryMs'];
  readonly #abandonsHandlers: boolean;
  readonly #defaults: JobExtras;
  readonly #tracing: JobTracing | null;
  readonly #limitCommands: ReturnType<typeof settingsCommands>;
  readonly #stopSignal: AbortSignal;
  readonly #jobEnded = new Notifier();
  /**
   * Gives each job the async context of the call of `work`, whatever context the job before it has entered.
   */
  readonly #runInContext = captureContext();
  /** The number of running jobs, plus the jobs whose outcome the group has not confirmed yet. */
  #unsettledCount = 0;

  /** @throws SmaltiError `BAD_OPTION` */
  constructor(
    taker: Taker,
    values: Values<V>,
    process: ProcessWorkers,
    handler: Work<V>,
    options: Checked<WorkOptions> & {
      readonly signal: AbortSignal;
      readonly defaults: JobExtras;
      readonly tracing: JobTracing | null;
      readonly check: JobCheck<V>;
    },
  ) {
    this.#taker = taker;
    this.#codec = values;
    this.#process = process;
    this.#handler = handler;
    this.#check = options.check;
    const concurrency = wholeNumber(taker.at.where, 'concurrency', options.concurrency ?? 1, 1);
    this.#slots = new Slots(taker.at.client.clock, concurrency);
    this.#retryMs = options.retryMs;
    const onTimeLimit = options.onTimeLimit ?? 'wait';
    if (onTimeLimit !== 'wait' && onTimeLimit !== 'abandon')
      throw badOption(taker.at.where, 'onTimeLimit', onTimeLimit, "'wait' or 'abandon'");
    this.#abandonsHandlers = onTimeLimit === 'abandon';
    this.#defaults = options.defaults;
    this.#tracing = options.tracing;
    this.#limitCommands = settingsCommands(taker.at, options);
    this.#stopSignal = options.signal;
  }

  /** Runs jobs until the signal aborts or the group is closed, and then waits for the running jobs. */
  run(): Promise<void> {
    return this.#taker.whileObserving(() => this.#run(), true);
  }

  async #run(): Promise<void> {
    const { clock } = this.#taker.at.client;
    const signal = this.#stopSignal;
    const slots = this.#slots;
    const checkSubject = subjectGuard(this.#taker.at.client);
    const interrupt = {
      // A suspended job may resume in the last free slot while the worker waits for jobs.
      holds: () => slots.free <= 0 || (!this.#process.isIsolating && this.#taker.hasSuspects),
      events: [this.#process.isolationEnded.listen, slots.allFree],
    };
    const count = (): number => Math.min(Math.max(1, slots.free), MAX_COUNT);
    try {
      for (const command of /* mark: worker-limits */ this.#limitCommands)
        await sendUntilApplied(this.#taker.at, () => command, 'store the limits of the worker', signal);
      while (!signal.aborted) {
        checkSubject();
        if (slots.free <= 0)
          await slots.changed.until(
            clock,
            () => slots.free > 0 || signal.aborted,
            Number.POSITIVE_INFINITY,
            abortEvent(signal),
          );
        else if (interrupt.holds()) await this.#isolateSuspect();
        else
          for (const lease of await this.#taker.take(count, { signal }, interrupt))
            void this.#startJob(lease);
      }
    } catch (error) {
      const isClosed = error instanceof SmaltiError && error.code === 'GROUP_CLOSED';
      if (!isClosed && !signal.aborted) throw error;
    } finally {
      await this.#jobEnded.until(clock, () => this.#unsettledCount === 0);
    }
  }

  /**
   * Runs a suspect (a job that keeps losing its lease) in isolation, so that another crash counts against
   * that job alone. The worker stops taking other jobs. That pause lasts at most one lease duration before
   * the suspect starts, and at most one lease duration after it has started. These limits keep a long job
   * from stalling the queue.
   */
  async #isolateSuspect(): Promise<void> {
    const taker = this.#taker;
    const clock = continuous(taker.at.client.clock);
    const stopping = abortEvent(this.#stopSignal);
    const isIdle = (): boolean => this.#unsettledCount === 0 || this.#stopSignal.aborted;
    const endIsolation = (): void => {
      this.#process.isIsolating = false;
      this.#process.isolationEnded.notify();
    };
    let ended = Promise.resolve();
    this.#process.isIsolating = true;
    try {
      const { leaseMs } = effectiveTerms(NO_TERMS, taker.terms);
      const isOver = (): boolean => isIdle() || !taker.hasSuspects || taker.at.client.ended.aborted;
      await this.#jobEnded.until(clock, isOver, leaseMs, stopping, ...taker.changes);
      const lease = taker.hasSuspects ? await taker.takeSuspect(this.#stopSignal) : undefined;
      if (lease === undefined) return;
      let hasEnded = false;
      ended = this.#startJob(lease, () => {
        hasEnded = true;
      });
      if (lease.job.lostLeases > 0)
        await this.#jobEnded.until(
          clock,
          () => hasEnded || this.#stopSignal.aborted,
          lease.terms.leaseMs,
          stopping,
        );
    } finally {
      void ended.then(endIsolation);
    }
  }

  /** Never rejects. */
  async #startJob(lease: JobLease, ended?: () => void): Promise<void> {
    lease.slots = this.#slots;
    this.#unsettledCount++;
    await this.#runInContext(() => lease.during(() => this.#runJob(lease))).catch(() => {});
    this.#unsettledCount--;
    ended?.();
    this.#jobEnded.notify();
  }

  /**
   * Runs a job and records its outcome. The job's concurrency slot is freed before the group has confirmed
   * the outcome. The next request for jobs can therefore share a log entry with an acknowledgement, or share
   * a commit with any other outcome.
   */
  async #runJob(lease: JobLease): Promise<void> {
    let end: () => Promise<void>;
    let sent: Promise<void>;
    try {
      // A suspended job may have resumed while this job was being taken.
      const slot = this.#slots.acquire(lease);
      if (slot !== undefined) await slot;
      // Synchronous work in an earlier job of the batch may have used up this lease.
      end = lease.isLost ? () => lease.giveBack() : await this.#runHandler(lease);
      sent = end();
    } finally {
      if (lease.job.hasSlot) this.#taker.expectJob();
      this.#slots.release(lease);
    }
    for (; ; sent = end()) {
      try {
        return await sent;
      } catch (error) {
        if (isFinalError(error) || lease.isLost) return lease.reportUnsettled(error);
        await waitForAny(lease.at.client.clock, RESEND_DELAY_MS);
      }
    }
  }

  /** Runs the handler, and returns the call that records its outcome. */
  async #runHandler(lease: JobLease): Promise<() => Promise<void>> {
    const { timedOut } = this.#process.shutdown;
    const limitMs = lease.job.extras.timeLimitMs || this.#defaults.timeLimitMs;
    const job = new Job(lease, this.#codec);
    const run = (): unknown => whenResolved(this.#check(job, lease), () => this.#handler(job));
    let isAbandoned = false;
    const abandon = (ended: Promise<void>): void => {
      isAbandoned = true;
      // A handler that waits for a record or for a slot does not ignore its signal.
      if (this.#slots.isHeldBy(lease) && !lease.steps?.isRecording) this.#handleOverrun(ended, lease);
    };
    const limit = (work: () => unknown): unknown =>
      limitMs === 0 ? work() : withinTimeLimit(lease, limitMs, work, abandon);
    const attempt = (): unknown => limit(run);
    try {
      const result = await (this.#tracing === null ? attempt() : this.#tracing.during(job, lease, attempt));
      if (lease.transactions.size > 0) await limit(() => Promise.all(lease.transactions));
      if (lease.steps?.hasForgotten) await limit(() => lease.steps?.awaitForgotten());
      if (isGenerator(result))
        throw new TypeError(`the handler has returned a generator, ${GENERATOR_ADVICE}`);
      if (result !== undefined && this.#defaults.keepResultMs > 0 && lease.job.extras.keepResultMs === 0)
        warnOfIneffective(lease.at, 'keepResultMs');
      return this.#handleReturn(lease, result);
    } catch (thrown) {
      lease.hasFailed = true;
      if (lease.steps?.isRunning) await lease.steps.settled(isAbandoned ? 0 : lease.terms.leaseMs);
      const isShutdown =
        timedOut.aborted || (this.#stopSignal.aborted && isInterruption(thrown, this.#stopSignal.reason));
      return isShutdown
        ? () => /* mark: interrupted-job */ lease.giveBack()
        : this.#handleFailure(lease, thrown);
    }
  }

  /**
   * Applies `onTimeLimit` to a handler that still runs after its attempt has failed. Stopping the worker does
   * not wait for the handler.
   */
  #handleOverrun(ended: Promise<void>, { at, id }: JobLease): void {
    const fate = this.#abandonsHandlers
      ? "is abandoned while it still runs, because onTimeLimit is 'abandon'"
      : "counts against concurrency until it ends; set onTimeLimit: 'abandon' to take other jobs meanwhile";
    const text = `${at.where}: the handler of job ${id} ignores job.signal after its time limit, and ${fate}`;
    at.client.logger.warn(text, { queue: toText(at.key), job: id });
    if (!this.#abandonsHandlers) this.#slots.holdUntil(ended);
  }

  /** Returns the call that records the outcome of a handler that has returned. */
  #handleReturn(lease: JobLease, result: unknown): () => Promise<void> {
    if (!lease.isEnded || lease.isCompleted) this.#slots.noteCompletion();
    if (this.#process.shutdown.timedOut.aborted) return () => lease.giveBack();
    // The command of that outcome may have failed.
    if (lease.chosenOutcome !== null) return lease.chosenOutcome;
    if (lease.isEnded || !(/* mark: may-have-stopped */ lease.mayHaveStopped))
      return () => lease.doneAmong(this.#taker.completions, result);
    if (lease.isCancelled) return () => lease.giveBack();
    // The lease runs out in the group too. Unlike `giveBack`, that counts, so the job cannot repeat for ever.
    return async () => lease.reportUnsettled('its handler may have stopped early');
  }

  /** Logs a failed attempt, and returns the call that records it. */
  #handleFailure(lease: JobLease, thrown: unknown): () => Promise<void> {
    const { at, id, job, terms, lostReason } = lease;
    if (lease.isTurnedAway) return () => lease.giveBack();
    // The handler has stopped because its lease ran out. The attempt counts as a lost lease, which has
    // already been logged.
    if (lostReason !== undefined && isInterruption(thrown, lostReason)) return async () => {};
    // The group ends a cancelled job instead of running it again.
    if (lease.isCancelled) return () => lease.giveBack();
    // An attempt that leaves a step unrecorded must count, or the step's effect could repeat without end.
    const failure = { ...toFailure(thrown), ...(lease.steps?.isRunning && { refusal: undefined }) };
    if (failure.refusal !== undefined) return () => lease.fail(0, failure, {});
    const { reason, error } = failure;
    const fields = {
      queue: toText(at.key),
      job: id,
      attempt: job.attempt,
      of: terms.attempts,
      reason,
      error,
    };
    const what = lease.isEnded
      ? 'a handler threw after it had ended its job, which changes nothing'
      : 'a job has failed';
    at.client.logger.warn(`${at.where}: ${what}`, fields);
    const delayMs = retryDelayMs(lease, this.#retryMs, this.#defaults.backoff);
    return () => lease.fail(delayMs, failure, {});
  }
}
