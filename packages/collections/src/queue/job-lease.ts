import { SmaltiError, type Timer } from '@smalti/core';
import { type JobTerms, type KvPlainCommand, shownId, type TakenJob } from '@smalti/keyspace/wire';
import { RENEW_SHARE, SAFE_SHARE } from '../locks/claim.ts';
import type { CallOptions } from '../typed/keyspace-client.ts';
import { integerOf } from '../typed/results.ts';
import type { StoredKey } from '../typed/stored-key.ts';
import { toStored, toText } from '../typed/texts.ts';
import { onAbort } from '../waiting/abort.ts';
import type { Shutdown } from '../waiting/shutdown.ts';
import type { Failure } from './job-error.ts';

type How = Extract<KvPlainCommand, { readonly op: 'settle' }>['how'];

/** The lease on one job that this process has taken: it sends the job's commands, extends the lease, and takes part in the shutdown. */
export class JobLease {
  readonly at: StoredKey;
  readonly job: TakenJob;
  readonly id: string;
  /** The options that apply to this job. */
  readonly terms: JobTerms;
  readonly #shutdown: Shutdown;
  readonly #abort = new AbortController();
  readonly #unregister: readonly (() => void)[];
  /** The end of the lease on the local clock. */
  #until: number;
  #expiry: Timer | null = null;
  #renewal: Timer | null = null;
  #isRunning = false;
  #isReported = false;
  /** The command that ends the job, once it is sent. The first one counts, unless it fails. */
  #end: Promise<void> | null = null;
  /** Set once it is certain that the job is not this worker's any more. */
  #refusal: SmaltiError | null = null;

  /** @param sentAt the local time before the job was requested, from which the lease counts. */
  constructor(at: StoredKey, shutdown: Shutdown, job: TakenJob, terms: JobTerms, sentAt: number) {
    this.at = at;
    this.job = job;
    this.id = shownId(job.id);
    this.terms = terms;
    this.#shutdown = shutdown;
    this.#until = sentAt + SAFE_SHARE * terms.leaseMs;
    this.#watchExpiry();
    this.#unregister = [
      shutdown.begin(() => this.#handBack()),
      onAbort([shutdown.timedOut], (reason) => {
        this.#renewal?.cancel();
        this.#abort.abort(reason);
      }),
    ];
  }

  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  get isEnded(): boolean {
    return this.#end !== null;
  }

  get isLost(): boolean {
    return this.signal.aborted || this.at.client.clock.now() >= this.#until;
  }

  /** How often the job has failed before this attempt. */
  get failures(): number {
    return this.job.attempt - 1 - this.job.lostLeases;
  }

  /** Keeps the lease extended while `work` runs. `work` must end the job. */
  async during(work: () => Promise<void>): Promise<void> {
    this.#isRunning = true;
    this.#renewIn(this.#until - RENEW_SHARE * this.terms.leaseMs - this.at.client.clock.now());
    try {
      await work();
    } finally {
      this.#isRunning = false;
      this.#dispose();
    }
  }

  done(options: CallOptions): Promise<void> {
    return this.#settle(() => this.#send(this.command('done'), options));
  }

  /** Retries the job after `delayMs`, or moves it to the dead-letter queue if that was its last attempt. */
  fail(delayMs: number, failure: Failure, options: CallOptions): Promise<void> {
    const isLast = this.failures + 1 >= this.terms.attempts;
    return this.#settle(() =>
      isLast ? this.#bury(failure, options) : this.#send(this.command('again', delayMs), options),
    );
  }

  /** Gives the job back without charging an attempt. */
  giveBack(delayMs = 0): Promise<void> {
    return this.#settle(() => this.#send(this.command('back', delayMs), {}));
  }

  async extend(options: CallOptions): Promise<void> {
    const until = this.at.client.clock.now() + SAFE_SHARE * this.terms.leaseMs;
    const { result } = await this.at.execute(this.command('keep', this.terms.leaseMs), options);
    // An extension can overtake the command that ends the job, or follow it.
    if (integerOf(result) !== 1 && !this.isEnded) throw this.#refuse();
    if (integerOf(result) !== 1 || this.#expiry === null) return;
    this.#until = Math.max(this.#until, until);
    this.#watchExpiry();
  }

  /** Logs that the job's outcome has not reached the group, unless its loss is already logged. */
  reportUnsettled(error: unknown): void {
    const why = error instanceof Error ? error.message : String(error);
    this.#warn(this.#notMine(`its outcome could not be recorded, so it may run again: ${why}`));
  }

  /** Records that a transaction has acknowledged the job. */
  endedElsewhere(): void {
    this.#end = Promise.resolve();
    this.#settled();
  }

  command(how: How, delay = 0): KvPlainCommand {
    const { id, token } = this.job;
    return { op: 'settle', name: this.at.key, id, token, how, delay, reason: '' };
  }

  #settle(send: () => Promise<void>): Promise<void> {
    if (this.#refusal !== null) return Promise.reject(this.#refusal);
    this.#end ??= this.#shutdown.track(send()).then(
      () => this.#settled(),
      (error) => {
        this.#end = null;
        throw error;
      },
    );
    return this.#end;
  }

  async #bury({ reason, error }: Failure, options: CallOptions): Promise<void> {
    const { id, token } = this.job;
    const texts = {
      reason: toStored(reason, 'the reason'),
      error: toStored(JSON.stringify(error) ?? '', 'the error'),
    };
    await this.#send({ op: 'bury', name: this.at.key, id, token, ...texts }, options);
  }

  async #send(command: KvPlainCommand, options: CallOptions): Promise<void> {
    const { result } = await this.at.execute(command, options);
    if (integerOf(result) !== 1) throw this.#refuse();
  }

  #refuse(): SmaltiError {
    this.#refusal ??= this.#notMine('its lease expired, and another worker may have it');
    this.#lose(this.#refusal);
    this.#settled();
    return this.#refusal;
  }

  #notMine(why: string): SmaltiError {
    const text = `${this.at.where}: job ${this.id} no longer belongs to this worker: ${why}`;
    return new SmaltiError('REJECTED', text, { outcome: 'not-applied', details: { reason: 'lost' } });
  }

  /** The handler may still be running, so the job stays invisible for the rest of its lease. The attempt is refunded. */
  #handBack(): void {
    if (!this.isEnded && this.#refusal === null) {
      const leftMs = this.#until + (1 - SAFE_SHARE) * this.terms.leaseMs - this.at.client.clock.now();
      this.giveBack(Math.max(0, Math.ceil(leftMs))).catch(() => {});
      this.#refusal = this.#notMine('close() timed out waiting for it, so it will run again');
      this.#warn(this.#refusal);
    }
    this.#dispose();
  }

  #renewIn(ms: number): void {
    if (this.#shutdown.timedOut.aborted) return;
    this.#renewal = this.at.client.clock.setTimer(Math.max(0, ms), () => {
      if (this.at.client.ended.aborted) return;
      this.#renewIn(this.terms.leaseMs / 3);
      this.extend({}).catch(() => {});
    });
  }

  #watchExpiry(): void {
    const { clock } = this.at.client;
    this.#expiry?.cancel();
    this.#expiry = clock.setTimer(Math.max(0, this.#until - clock.now()), () => {
      const text = `${this.at.where}: the lease of job ${this.id} expired: the job was not finished or extended within ${this.terms.leaseMs} ms`;
      // If the job is being ended, the answer shows whether the lease was lost.
      if (!this.isEnded) this.#lose(new SmaltiError('TIMEOUT', text));
      if (!this.#isRunning) this.#dispose();
    });
  }

  #lose(error: SmaltiError): void {
    this.#warn(error);
    this.#abort.abort(error);
  }

  #warn({ message }: SmaltiError): void {
    if (this.#isReported) return;
    this.#isReported = true;
    this.at.client.logger.warn(message, {
      queue: toText(this.at.key),
      job: this.id,
      attempt: this.job.attempt,
    });
  }

  #settled(): void {
    this.#stopTimers();
    if (!this.#isRunning) this.#dispose();
  }

  #stopTimers(): void {
    this.#renewal?.cancel();
    this.#expiry?.cancel();
    this.#expiry = null;
  }

  #dispose(): void {
    this.#stopTimers();
    for (const unregister of this.#unregister) unregister();
  }
}
