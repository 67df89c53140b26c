import type { OptionNames } from '@smalti/core-internal';
import {
  createdAt,
  decodeJobNotes,
  decodeLinks,
  decodeRunNote,
  jobsKey,
  type KvPlainCommand,
} from '@smalti/keyspace/internal/wire';
import { dateOf } from '../../backend/keyspace-client.ts';
import { CALL_OPTIONS, type CallOptions, pickCallOptions } from '../../calls/call-options.ts';
import type { Duration } from '../../calls/durations.ts';
import { toDuration } from '../../calls/option-checks.ts';
import type { Condition } from '../../calls/results.ts';
import { toText } from '../../calls/stored-text.ts';
import type { Values } from '../../keys/values.ts';
import { asMemberHandle, Batch } from '../model/batch.ts';
import { warnOfIneffective } from '../model/ineffective-options.ts';
import { failureFromReason, toFailure } from '../model/job-error.ts';
import { type FailedAttempt, parseStoredJson, toFailedAttempts } from '../model/job-info.ts';
import type { JsonForm } from '../model/json-form.ts';
import type { TraceContext } from '../model/tracing.ts';
import type { JobLease } from './job-lease.ts';
import { retryDelayMs } from './retry-delay.ts';
import { JobSteps } from './steps.ts';

/** The options of {@link Job.done}. */
export interface DoneOptions extends CallOptions {
  /** The job's result, which is stored as JSON if the job was put with `keepResultMs` or `batch`. */
  readonly result?: unknown;
}

const DONE_OPTIONS: OptionNames<DoneOptions> = { ...CALL_OPTIONS, result: true };

/** The options of {@link Job.retry}. */
export interface RetryOptions extends CallOptions {
  /** Why the attempt failed. The reason is stored if the job moves to the dead-letter queue. */
  readonly reason?: string;
  /**
   * The error of the attempt. It is stored if the job moves to the dead-letter queue, and supplies the reason
   * if `reason` is not given. An `UnrecoverableError` moves the job to the dead-letter queue without further
   * attempts. If the error shows that the group has refused a call for lack of memory or of a quorum, the
   * attempt is not counted.
   */
  readonly error?: unknown;
}

const RETRY_OPTIONS: OptionNames<RetryOptions> = { ...CALL_OPTIONS, reason: true, error: true };

/**
 * A job that this process has taken. Jobs run at least once: if the worker neither ends the job nor extends
 * its lease within `leaseMs`, another worker takes it, and the first worker's calls on the job are rejected.
 */
export class Job<V> {
  /** The job's id, which stays the same across attempts. It can serve as an idempotency key. */
  readonly id: string;
  /** The number of this attempt, starting at 1. An attempt that a shutdown interrupted does not count. */
  readonly attempt: number;
  /** How many earlier attempts have failed. */
  readonly failures: number;
  /**
   * The job moves to the dead-letter queue when it has failed this often. This attempt is its last if
   * `failures + 1` reaches `maxAttempts`.
   */
  readonly maxAttempts: number;
  /** How many earlier attempts have lost their lease. */
  readonly lostLeases: number;
  /** The `key` with which the job was put. */
  readonly key: string | undefined;
  /**
   * The id of the stored schedule that has put the job, and the time of the occurrence or of `runNow`;
   * undefined for any other job.
   */
  readonly schedule: { readonly id: string; readonly scheduledAt: Date } | undefined;
  /**
   * A condition for a transaction: the transaction is applied only if no other worker has the job. `tx.done`
   * adds this condition automatically.
   */
  readonly held: Condition;
  readonly #lease: JobLease;
  readonly #codec: Values<V>;
  #decoded: { readonly value: V } | null = null;
  #steps: JobSteps | undefined;
  #createdAt: Date | undefined;
  #failedAttempts: readonly FailedAttempt[] | undefined;
  #traceContext: TraceContext | undefined;

  /** Instances are created by `WorkQueue`. */
  constructor(lease: JobLease, values: Values<V>) {
    const { at, job } = lease;
    this.id = lease.id;
    this.attempt = job.attempt;
    this.failures = lease.failures;
    this.maxAttempts = lease.terms.attempts;
    this.lostLeases = job.lostLeases;
    this.key = job.key === '' ? undefined : toText(job.key);
    const run = job.notes ? decodeRunNote(decodeJobNotes(job.notes).run) : null;
    this.schedule = !run?.id ? undefined : { id: toText(run.id), scheduledAt: new Date(run.at) };
    this.held = { key: jobsKey(at.key), member: job.id, token: job.token };
    this.#lease = lease;
    this.#codec = values;
  }

  /**
   * The value with which the job was put. It is decoded once for each attempt, and changes to it are not
   * stored.
   * @throws SmaltiError `ENCODING` if the queue's codec cannot decode it.
   */
  get value(): V {
    this.#decoded ??= {
      value: this.#codec.noteOutput(this.#codec.fromStored(this.#lease.job.value, this.id)),
    };
    return this.#decoded.value;
  }

  /** When the job was put. */
  get createdAt(): Date {
    this.#createdAt ??= dateOf(this.#lease.at.client, createdAt(this.#lease.job.id));
    return this.#createdAt;
  }

  /**
   * The errors of the last ten failed attempts, oldest first. An error is missing if memory was full.
   */
  get errors(): readonly FailedAttempt[] {
    this.#failedAttempts ??= toFailedAttempts(
      this.#lease.at.client,
      decodeJobNotes(this.#lease.job.notes).errors,
    );
    return this.#failedAttempts;
  }

  /**
   * The producer's trace context, for `propagation.extract` of OpenTelemetry. It is empty unless the
   * producer's queue has `telemetry`.
   */
  get traceContext(): TraceContext {
    this.#traceContext ??= {
      ...(parseStoredJson(decodeJobNotes(this.#lease.job.notes).trace) as TraceContext),
    };
    return this.#traceContext;
  }

  /**
   * The [run](docs/reference/words.md#run) of the batch of which this job is a member; undefined if the job
   * is in no batch.
   */
  get batch(): Batch | undefined {
    return asMemberHandle(this.#linkedBatch('batch'));
  }

  /**
   * The run of the batch for which this job has waited; undefined if the job was put without `after`. Read
   * the run's counts with `status()`, and its members' results with `members()`.
   */
  get after(): Batch | undefined {
    return this.#linkedBatch('after');
  }

  /**
   * Calls `run`, stores its result with the job, and returns that result after a round trip through JSON. A
   * later attempt gets the stored result without calling `run`. A step runs at least once: if the worker
   * crashes before the result is stored, the next attempt calls `run` again.
   *
   * - A `Date` in the result becomes text. A `Map`, a `Set` and the like lose their content, which logs a
   *   warning, because failing the step would repeat its effect. The type {@link JsonForm} shows both.
   * - Steps may run in parallel. Their promises resolve in the same order in every attempt, so a
   *   `Promise.race` of steps keeps its winner.
   * - A name has up to 256 bytes. An attempt can use each name once, but may reuse the name of a step that
   *   has thrown.
   * - A step that returns after {@link signal} has aborted may have stopped early. It throws and is not
   *   stored if the handler has read `signal` in that step, or outside all steps.
   * - The worker awaits a step that the handler has forgotten to await.
   * - Stored results survive `giveBack` and a requeue, and are deleted with their job.
   * - If a result cannot be stored, the job moves to the dead-letter queue, because every retry would repeat
   *   the step's effect.
   *
   * The reference describes [steps during failures and while memory is full](docs/reference/jobs.md#steps).
   *
   * @example
   * ```ts
   * import type { Job } from 'smalti';
   *
   * declare const job: Job<string>;
   * const status = await job.step('notify', async () => (await fetch(job.value, { method: 'POST' })).status);
   * ```
   *
   * @throws the error of `run`, or the reason of `signal`; SmaltiError `BAD_OPTION` if the attempt uses a
   *   name twice, `REJECTED` if the lease is lost; `UnrecoverableError` if the result is not JSON or exceeds
   *   256 KiB, or if the job exceeds 1,000 steps or 1 MiB of step results.
   */
  step<T>(name: string, run: () => T | PromiseLike<T>): Promise<JsonForm<T>> {
    this.#steps ??= new JobSteps(this.#lease);
    this.#lease.steps = this.#steps;
    return this.#steps.start(name, run) as Promise<JsonForm<T>>;
  }

  /**
   * Aborts when the lease is lost, at the time limit, when the job is cancelled, or when `close()` times out
   * waiting for the job. If a handler has read this property, and returns after the signal has aborted, its
   * job is not completed, because the handler may have stopped early. Call {@link done} to complete it
   * anyway.
   *
   * A client with 768 or more subscriptions starts to watch for cancellations only when this property is
   * first read, which takes a round trip.
   */
  get signal(): AbortSignal {
    this.#lease.isSignalRead = true;
    if (!this.#steps?.noteSignalRead()) this.#lease.isSignalShared = true;
    return this.#lease.signal;
  }

  /** True once this worker has ended the job, or is about to. */
  get ended(): boolean {
    return this.#lease.isEnded;
  }

  /**
   * True if another worker may have the job. This property reads the clock, so it is up to date even after
   * the event loop was blocked, when `signal` may not have aborted yet. A handler that has read true does not
   * complete its job by returning.
   */
  get lost(): boolean {
    const { isLost } = this.#lease;
    this.#lease.hasReportedInterruption ||= isLost;
    return isLost;
  }

  /**
   * Acknowledges the job, which removes it.
   * @throws SmaltiError `REJECTED` if the lease is lost, or an error of the group.
   */
  async done(options: DoneOptions = {}): Promise<void> {
    const call = this.#lease.at.callOf(options, DONE_OPTIONS);
    this.#warnIfResultDropped(options.result);
    this.#lease.chosenOutcome = () => this.#lease.done({}, options.result);
    await this.#lease.done(call, options.result);
  }

  /**
   * Reports how far the job has come, as JSON of up to 16 KiB. Reports are best effort: while a report is
   * being sent, only the newest of the later reports is kept, and a report that the group does not store is
   * dropped. So is a report that would lose content in JSON, which logs a warning. The promise need not be
   * awaited, and never rejects.
   *
   * @throws SmaltiError `ENCODING`, synchronously, if the value is too large or is not JSON.
   */
  progress(value: unknown): Promise<void> {
    return this.#lease.progress(value);
  }

  /**
   * Fails this attempt. The job can be taken again after `delayMs`, by default after the `backoff` with
   * which it was put, or else at once. After its last
   * attempt it moves to the dead-letter queue. The call waits for running steps as {@link giveBack} does.
   *
   * @throws SmaltiError `REJECTED` if the lease is lost, or an error of the group.
   */
  async retry(delayMs?: Duration, options: RetryOptions = {}): Promise<void> {
    const { at } = this.#lease;
    const { reason, error, ...call } = at.options(options, RETRY_OPTIONS);
    const delay = delayMs == null ? retryDelayMs(this.#lease, 0, null) : this.#parseDelay(delayMs);
    // Callers may also pass the error itself as `reason`.
    const thrown = error ?? (typeof reason === 'string' ? undefined : reason);
    const failure = thrown === undefined ? failureFromReason('') : toFailure(thrown);
    const stated = typeof reason === 'string' ? failureFromReason(reason) : failure;
    const fail = (given: CallOptions, ready?: Promise<void>) =>
      this.#lease.fail(delay, { ...failure, reason: stated.reason }, given, ready);
    this.#lease.chosenOutcome = () => fail({});
    await fail(pickCallOptions(call), this.#steps?.othersSettled());
  }

  /**
   * Extends the lease to `leaseMs` from now.
   * @throws SmaltiError `REJECTED` if the lease is lost, or an error of the group.
   */
  async extend(options: CallOptions = {}): Promise<void> {
    if (!this.ended) await this.#lease.extend(options);
  }

  /**
   * Gives the job back as if it had not been taken, so the attempt is not counted. The job can be taken again
   * after `delayMs`, by default at once. Meanwhile it keeps its place in the order of its `key`, and still
   * counts against `keyConcurrency`.
   *
   * The call first [waits for running steps](docs/reference/jobs.md#ending-an-attempt-while-steps-run), for
   * up to `leaseMs`.
   */
  async giveBack(delayMs?: Duration): Promise<void> {
    // A program may use this method as a listener, which receives an error or an event.
    const given: unknown = delayMs;
    const delay = given instanceof Error || 'target' in Object(given) ? 0 : this.#parseDelay(delayMs);
    this.#lease.chosenOutcome = () => this.#lease.giveBack(delay);
    await this.#lease.giveBack(delay, this.#steps?.othersSettled());
  }

  /** @internal The transaction step with which `tx.done` acknowledges the job. */
  get ending(): KvPlainCommand {
    return this.endingWith(undefined);
  }

  /** @internal Returns the same transaction step as `ending`, but with a result. */
  endingWith(result: unknown): KvPlainCommand {
    this.#warnIfResultDropped(result);
    return this.#lease.completion(result);
  }

  /** @internal `tx.done` passes the end of its transaction, which the worker must not overtake. */
  followTransaction(ended: Promise<void>): void {
    const { transactions } = this.#lease;
    const remove = (): void => void transactions.delete(ended);
    transactions.add(ended);
    ended.then(remove, remove);
  }

  /** @internal `tx.done` calls this when its transaction was applied. */
  endedElsewhere(): void {
    this.#lease.endedElsewhere();
  }

  #linkedBatch(link: 'batch' | 'after'): Batch | undefined {
    const reference = decodeLinks(this.#lease.job.links)[link];
    return reference === null ? undefined : new Batch(this.#lease.at.client, reference);
  }

  #parseDelay(delayMs: Duration | undefined): number {
    const { at } = this.#lease;
    return at.whole('delayMs', Math.ceil(Math.max(0, toDuration(at.where, 'delayMs', delayMs ?? 0))), 0);
  }

  /** A handler may return a value by accident, but a result that is passed explicitly is meant to be read. */
  #warnIfResultDropped(result: unknown): void {
    const { at, job } = this.#lease;
    if (result !== undefined && job.extras.keepResultMs === 0) warnOfIneffective(at, 'result');
  }
}
