import { onAbort, SmaltiError, type Timer } from '@smalti/core';
import { DEFAULT_CALL_TIMEOUT_MS } from '@smalti/core/internal';
import {
  describeJsonLoss,
  findJsonLoss,
  isStackOverflow,
  JsonChange,
  MAX_NESTING_DEPTH,
  runDetached,
  TOO_DEEP,
} from '@smalti/core-internal';
import {
  formatJobId,
  type JobTerms,
  type KvPlainCommand,
  MAX_PROGRESS_BYTES,
  MAX_RESULT_BYTES,
  type TakenJob,
} from '@smalti/keyspace/internal/wire';
import type { CallOptions } from '../../calls/call-options.ts';
import { integerOf, type Placed, processFailure, subjectGuard } from '../../calls/results.ts';
import { textToStored, toText } from '../../calls/stored-text.ts';
import { warnOnce } from '../../calls/warnings.ts';
import type { StoredKey } from '../../keys/stored-key.ts';
import { RENEW_SHARE, SAFE_TTL_SHARE } from '../../locks/claim.ts';
import type { Shutdown } from '../../waiting/shutdown.ts';
import { type Failure, toFailure } from '../model/job-error.ts';
import type { Cancellations } from './cancellations.ts';
import type { Completions } from './completions.ts';
import { noteRefusal } from './refusals.ts';
import type { Slots } from './slots.ts';

type SettleMode = Extract<KvPlainCommand, { readonly op: 'settle' }>['how'];

export const JSON_RESULT_ADVICE = 'convert it: results are JSON, whatever the codec of the queue';

/** The dependencies that the leases of one queue share in this process. */
export interface LeaseContext {
  readonly at: StoredKey;
  readonly shutdown: Shutdown;
  readonly cancellations: Cancellations;
}

/**
 * The lease on one job that this process has taken: it sends the job's commands, extends the lease, and takes
 * part in the shutdown.
 */
export class JobLease {
  readonly at: StoredKey;
  readonly job: TakenJob;
  readonly id: string;
  /** The options that apply to this job. */
  readonly terms: JobTerms;
  /** Why the attempt has failed, once {@link fail} was called. */
  failure: Failure | undefined;
  /** The attempt's steps, once the handler has used one. */
  steps:
    | {
        readonly isRunning: boolean;
        readonly isRecording: boolean;
        readonly hasForgotten: boolean;
        settled(effectsMs: number): Promise<void>;
        awaitForgotten(): Promise<void>;
      }
    | undefined;
  /** The slots of the worker that runs the job and renews its lease; undefined for a job from `take`. */
  slots: Slots | undefined;
  /**
   * True once the handler has thrown or {@link fail} was called, even if the group does not know that yet.
   */
  hasFailed = false;
  /** True once the group has confirmed the job's completion by {@link done} or by a transaction. */
  isCompleted = false;
  /** True once the handler has read `job.signal`. */
  isSignalRead = false;
  /** True once it has done so outside its steps, any of which may then use the signal. */
  isSignalShared = false;
  /** True once `job.lost`, or the error of a step, has reported an interruption to the handler. */
  hasReportedInterruption = false;
  /** Sends the outcome that the handler has chosen, by `done`, `retry` or `giveBack`. */
  chosenOutcome: (() => Promise<void>) | null = null;
  /** The running transactions that have called `tx.done` with the job. */
  readonly transactions = new Set<Promise<void>>();
  readonly #shutdown: Shutdown;
  readonly #checkSubject: () => void;
  readonly #cancellations: Cancellations;
  readonly #takenAt: number;
  readonly #cleanups: (() => void)[];
  /** Most handlers never read the signal, so it is created on demand. */
  #controller: AbortController | null = null;
  #abortReason: unknown;
  #lostReason: unknown;
  /**
   * The next progress report to send, and a promise that resolves when all pending reports have been sent.
   */
  #nextProgress: string | null = null;
  #progressSent: Promise<void> | null = null;
  /** The end of the lease on the local clock. */
  #expiresAt: number;
  #expiryTimer: Timer | null = null;
  #renewalTimer: Timer | null = null;
  #isRunning = false;
  #hasWarned = false;
  #isDisposed = false;
  #isCancelled = false;
  /** The command that ends the job, once it is sent. Only the first such command counts, unless it fails. */
  #settlement: Promise<void> | null = null;
  /** Set once it is certain that the job no longer belongs to this worker. */
  #notOwnerError: SmaltiError | null = null;
  /** Set by {@link turnAway}. Its `send` replaces every other outcome. */
  #forcedOutcome: { readonly refusal: SmaltiError; readonly send: () => Promise<void> } | null = null;

  /** @param sentAt the local time just before the job was requested. The lease is measured from this time. */
  constructor({ at, shutdown, cancellations }: LeaseContext, job: TakenJob, terms: JobTerms, sentAt: number) {
    this.#cancellations = cancellations;
    this.at = at;
    this.job = job;
    this.id = formatJobId(job.id);
    this.terms = terms;
    this.#shutdown = shutdown;
    this.#checkSubject = subjectGuard(at.client);
    this.#takenAt = sentAt;
    this.#expiresAt = sentAt + SAFE_TTL_SHARE * terms.leaseMs;
    this.#watchExpiry();
    this.#cleanups = [
      cancellations.subscribe(),
      shutdown.begin(() => this.#handBack()),
      onAbort([/* mark: aborts-job */ shutdown.timedOut], (reason) => {
        this.#renewalTimer?.cancel();
        this.#lostReason ??= reason;
        this.abort(reason);
      }),
    ];
    // The listener runs at once if the client has already failed, and then needs the list.
    this.#cleanups.push(
      onAbort([at.client.ended], () => {
        const failure = processFailure(at.client);
        if (failure === null) return;
        if (!this.isEnded) this.#markLost(failure);
        this.#onSettled();
      }),
    );
  }

  get signal(): AbortSignal {
    if (this.#controller === null) {
      this.#controller = new AbortController();
      if (!this.#isDisposed)
        this.#cleanups.push(this.#cancellations.watch(this.job.id, () => this.#onCancelled()));
    }
    if (this.#abortReason !== undefined) this.#controller.abort(this.#abortReason);
    return this.#controller.signal;
  }

  /** The error with which the lease was lost or given up; undefined until then. */
  get lostReason(): unknown {
    return this.#lostReason;
  }

  /** True if `signal` has reported that the job was cancelled. */
  get isCancelled(): boolean {
    return this.#isCancelled;
  }

  /** True if the handler could know that it was interrupted, and so may have returned without its work. */
  get mayHaveStopped(): boolean {
    return this.hasReportedInterruption || (this.isSignalRead && this.#abortReason !== undefined);
  }

  get isEnded(): boolean {
    return this.#settlement !== null;
  }

  get isTurnedAway(): boolean {
    return this.#forcedOutcome !== null;
  }

  /** The time until the lease ends, unless it is extended. */
  get leftMs(): number {
    return this.#expiresAt - this.at.client.clock.now();
  }

  get isLost(): boolean {
    return this.#lostReason !== undefined || this.at.client.clock.now() >= this.#expiresAt;
  }

  /** How often the job has failed before this attempt. */
  get failures(): number {
    return this.job.attempt - 1 - this.job.lostLeases;
  }

  /** Throws if the attempt has failed or ended, or if another worker may have the job. */
  checkActive(): void {
    if (this.#forcedOutcome !== null) throw this.#forcedOutcome.refusal;
    const isOver = this.isEnded || /* mark: attempt-has-failed */ this.hasFailed;
    if (isOver || this.isLost)
      throw this.#lostReason ?? this.#leaseLostError(isOver ? 'its attempt has ended' : 'its lease expired');
  }

  /** Keeps the lease extended while `work` runs. `work` must end the job. */
  async during(work: () => Promise<void>): Promise<void> {
    this.#isRunning = true;
    this.#renewIn(this.#expiresAt - RENEW_SHARE * this.terms.leaseMs - this.at.client.clock.now());
    try {
      await work();
    } finally {
      this.#isRunning = false;
      this.#dispose();
    }
  }

  /** Aborts the signal. Only the first reason counts. */
  abort(reason: unknown): void {
    this.#abortReason ??= reason;
    runDetached(() => this.#controller?.abort(reason));
  }

  /**
   * Calls `listener` when this process no longer follows the job: its attempt has ended, or `close()` has
   * timed out.
   */
  onDisposed(listener: () => void): void {
    this.#cleanups.push(listener);
  }

  done(options: CallOptions, result?: unknown): Promise<void> {
    return this.#settle(async () => {
      await this.send(this.completion(result), options);
      this.isCompleted = true;
    });
  }

  /**
   * Like {@link done}, but the acknowledgement may share one command with those of other jobs and with the
   * next request for jobs. Sharing a command requires a tracked job, which a job that was stored under
   * machine version 3 may not be.
   */
  doneAmong(completions: Completions, result: unknown): Promise<void> {
    const sendsResult = this.job.isMember ? result !== undefined : this.job.extras.keepResultMs > 0;
    if (!this.job.isTracked || sendsResult) return this.done({}, result);
    return this.#settle(async () => {
      this.#checkSubject();
      if (!(await completions.add(this.job))) throw this.#markNotOwner();
    });
  }

  /**
   * Returns the command that completes the job. A result that cannot be stored is dropped, and the job still
   * completes, because its work is done.
   */
  completion(result: unknown): KvPlainCommand {
    if (this.#forcedOutcome !== null) throw this.#forcedOutcome.refusal;
    const { id, token, extras } = this.job;
    if (extras.keepResultMs === 0) return this.command('done');
    try {
      return {
        op: 'finish',
        name: this.at.key,
        id,
        token,
        result: this.json('result', result, MAX_RESULT_BYTES),
      };
    } catch (error) {
      this.at.client.logger.warn((error as Error).message, { queue: toText(this.at.key), job: this.id });
      return this.command('done');
    }
  }

  /**
   * Retries the job after `delayMs`, or moves it to the dead-letter queue if that was its last attempt. A
   * refusal costs no attempt.
   */
  fail(delayMs: number, failure: Failure, options: CallOptions, ready?: Promise<void>): Promise<void> {
    const { refusal } = failure;
    this.failure ??= failure;
    this.hasFailed = true;
    if (refusal !== undefined && /* mark: refusal-is-free */ !this.isEnded)
      return this.#settle(this.#prepareGiveBack(refusal, delayMs, options), ready);
    const isLast =
      /* mark: is-unrecoverable */ failure.isUnrecoverable || this.failures + 1 >= this.terms.attempts;
    const reason = textToStored(failure.reason);
    const { id, token } = this.job;
    const command: KvPlainCommand = isLast
      ? {
          op: 'bury',
          name: this.at.key,
          id,
          token,
          reason,
          error: textToStored(JSON.stringify(failure.error) ?? ''),
        }
      : { op: 'failjob', name: this.at.key, id, token, delay: delayMs, reason };
    return this.#settle(() => this.send(command, options), ready);
  }

  /**
   * Gives the job back because its first step was refused, and returns the refusal. The decision is final: a
   * handler that catches the refusal can neither complete nor fail a job whose work has not run.
   */
  turnAway(refusal: SmaltiError): SmaltiError {
    this.failure ??= { ...toFailure(refusal), refusal };
    this.hasFailed = true;
    this.#forcedOutcome = { refusal, send: this.#prepareGiveBack(refusal, 0, {}) };
    // If the command fails, the next call that ends the job repeats it.
    this.giveBack().catch(() => {});
    return refusal;
  }

  progress(value: unknown): Promise<void> {
    const report = this.json('progress', value, MAX_PROGRESS_BYTES);
    // Throwing would fail the attempt for a report such as `0 / 0`.
    const loss = findJsonLoss(value, JsonChange.altered);
    if (loss !== null)
      warnOnce(
        this.at,
        'progress',
        () => `a report is dropped, because ${describeJsonLoss('progress', loss)}`,
      );
    if (loss !== null || this.isEnded) return Promise.resolve();
    this.#nextProgress = report;
    this.#progressSent ??= this.#sendProgress();
    return this.#progressSent;
  }

  /** Gives the job back without counting the attempt. */
  giveBack(delayMs = 0, ready?: Promise<void>): Promise<void> {
    return this.#settle(() => this.send(this.command(/* mark: hands-back */ 'back', delayMs), {}), ready);
  }

  async extend(options: CallOptions): Promise<void> {
    const until = this.at.client.clock.now() + SAFE_TTL_SHARE * this.terms.leaseMs;
    const { result } = await this.#execute(this.command('keep', this.terms.leaseMs), options);
    // A lease extension can be applied before or after the command that ends the job, so a refused extension
    // is an error only if the job has not ended.
    if (integerOf(result) !== 1 && !this.isEnded) throw this.#markNotOwner();
    if (integerOf(result) !== 1 || this.#expiryTimer === null) return;
    this.#expiresAt = Math.max(this.#expiresAt, until);
    this.#watchExpiry();
  }

  /**
   * Logs that the job's outcome has not reached the group, unless the loss of its lease has already been
   * logged.
   */
  reportUnsettled(error: unknown): void {
    const why = error instanceof Error ? error.message : String(error);
    this.#warnOnce(this.#leaseLostError(`its outcome could not be recorded, so it may run again: ${why}`));
  }

  /** Records that a transaction has acknowledged the job. */
  endedElsewhere(): void {
    this.isCompleted = true;
    this.#settlement = Promise.resolve();
    this.#onSettled();
  }

  command(how: SettleMode, delay = 0, reason = ''): KvPlainCommand {
    const { id, token } = this.job;
    return { op: 'settle', name: this.at.key, id, token, how, delay, reason };
  }

  /** Returns the call that gives the job back after a refusal. */
  #prepareGiveBack(refusal: SmaltiError, minDelayMs: number, options: CallOptions): () => Promise<void> {
    const delayMs = noteRefusal(this.at, refusal, this.at.client.clock.now() - this.#takenAt);
    return () => this.send(this.command('back', Math.max(minDelayMs, delayMs)), options);
  }

  /** @param ready delays the command. The outcome is decided at once, so a later one cannot overtake it. */
  #settle(sendOutcome: () => Promise<void>, ready?: Promise<void>): Promise<void> {
    if (this.#notOwnerError !== null) return Promise.reject(this.#notOwnerError);
    const send = this.#forcedOutcome?.send ?? sendOutcome;
    this.#settlement ??= this.#shutdown.track(ready?.then(send) ?? send()).then(
      () => this.#onSettled(),
      (error) => {
        this.#settlement = null;
        throw error;
      },
    );
    return this.#settlement;
  }

  async #sendProgress(): Promise<void> {
    const { id, token } = this.job;
    for (let value = this.#nextProgress; value !== null && !this.isEnded; value = this.#nextProgress) {
      this.#nextProgress = null;
      await this.#execute({ op: 'progress', name: this.at.key, id, token, value }, {}).catch(() => {});
    }
    this.#progressSent = null;
  }

  /**
   * Returns the stored form of a value.
   * @throws SmaltiError `ENCODING`
   */
  json(what: 'result' | 'step result' | 'progress', value: unknown, maxBytes: number): string {
    try {
      const text = textToStored(JSON.stringify(value) ?? '');
      if (text.length > maxBytes)
        throw new RangeError(`it has ${text.length} bytes, and the limit is ${maxBytes}`);
      // The search also refuses a value that is nested too deeply.
      const needsSearch = what === 'result' || text.length > 2 * MAX_NESTING_DEPTH;
      const loss = needsSearch ? findJsonLoss(value, JsonChange.altered) : null;
      if (loss !== null && what === 'result')
        throw new TypeError(`${describeJsonLoss('result', loss)}; ${JSON_RESULT_ADVICE}`);
      return text;
    } catch (cause) {
      const text = `${this.at.where}: the ${what} of job ${this.id} cannot be stored: ${isStackOverflow(cause) ? TOO_DEEP : toFailure(cause).reason}`;
      throw new SmaltiError('ENCODING', text, { outcome: 'not-applied', cause });
    }
  }

  /**
   * Sends a command that the lease fences.
   * @throws SmaltiError `REJECTED` if the lease is lost.
   */
  async send(command: KvPlainCommand, options: CallOptions): Promise<void> {
    const { result } = await this.#execute(command, options);
    if (integerOf(result) !== 1) throw this.#markNotOwner();
  }

  async #execute(command: KvPlainCommand, options: CallOptions): Promise<Placed> {
    this.#checkSubject();
    return await this.at.execute(command, options);
  }

  #markNotOwner(): SmaltiError {
    this.#notOwnerError ??= this.#leaseLostError(
      'either its lease expired, and another worker may have it, or its queue was deleted',
    );
    this.#markLost(this.#notOwnerError);
    this.#onSettled();
    return this.#notOwnerError;
  }

  #leaseLostError(why: string): SmaltiError {
    const text = `${this.at.where}: job ${this.id} no longer belongs to this worker: ${why}`;
    return new SmaltiError('REJECTED', text, { outcome: 'not-applied', details: { reason: 'lost' } });
  }

  /**
   * Gives the job back without counting the attempt. The handler may still be running, so the job stays
   * invisible to other workers for the rest of its lease.
   */
  #handBack(): void {
    if (!this.isEnded && this.#notOwnerError === null) {
      const leftMs = this.#expiresAt + (1 - SAFE_TTL_SHARE) * this.terms.leaseMs - this.at.client.clock.now();
      this.giveBack(/* mark: rest-of-lease */ Math.max(0, Math.ceil(leftMs))).catch(() => {});
      this.#notOwnerError = this.#leaseLostError('close() timed out waiting for it, so it will run again');
      this.#warnOnce(this.#notOwnerError);
    }
    this.#dispose();
  }

  #renewIn(ms: number): void {
    if (this.#shutdown.timedOut.aborted) return;
    this.#renewalTimer = this.at.client.clock.setTimer(Math.max(0, ms), () => {
      if (this.at.client.ended.aborted) return;
      this.#renewIn(this.terms.leaseMs / 3);
      // A client derives from the timeout when to try another node.
      const { leftMs } = this;
      this.extend(leftMs > 0 && leftMs < DEFAULT_CALL_TIMEOUT_MS ? { timeoutMs: leftMs } : {}).catch(
        () => {},
      );
    });
  }

  #watchExpiry(): void {
    const { clock } = this.at.client;
    this.#expiryTimer?.cancel();
    this.#expiryTimer = clock.setTimer(Math.max(0, this.#expiresAt - clock.now()), () => {
      const text = `${this.at.where}: the lease of job ${this.id} expired: the job was not finished or extended within ${this.terms.leaseMs} ms`;
      // If the job is being ended, the reply to that command will show whether the lease was lost.
      if (!this.isEnded) this.#markLost(new SmaltiError('TIMEOUT', text));
      if (!this.#isRunning) this.#dispose();
    });
  }

  #onCancelled(): void {
    this.#isCancelled = true;
    const text = `${this.at.where}: job ${this.id} was cancelled`;
    this.abort(new SmaltiError('ABORTED', text, { details: { reason: 'cancelled' } }));
  }

  #markLost(error: SmaltiError): void {
    this.#warnOnce(error);
    this.#lostReason ??= error;
    this.abort(error);
  }

  #warnOnce({ message }: SmaltiError): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    this.at.client.logger.warn(message, {
      queue: toText(this.at.key),
      job: this.id,
      attempt: this.job.attempt,
    });
  }

  #onSettled(): void {
    this.#stopTimers();
    if (!this.#isRunning) this.#dispose();
  }

  #stopTimers(): void {
    this.#renewalTimer?.cancel();
    this.#expiryTimer?.cancel();
    this.#expiryTimer = null;
  }

  #dispose(): void {
    this.#isDisposed = true;
    this.#stopTimers();
    for (const unregister of this.#cleanups) unregister();
  }
}
