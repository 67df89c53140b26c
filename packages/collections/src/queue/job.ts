import { type OptionNames, SmaltiError, type Timer } from '@smalti/core';
import { jobsKey, type KvJob, type KvPlainCommand, shownId } from '@smalti/keyspace';
import { CALL_OPTIONS, type CallOptions, type Condition } from '../typed/keyspace-client.ts';
import { integerOf } from '../typed/results.ts';
import type { StoredKey } from '../typed/stored-key.ts';
import { toStored } from '../typed/texts.ts';
import type { JobTerms } from './options.ts';

/** How a job is given back. */
export interface RetryOptions extends CallOptions {
  /** Why: it is kept if the job is dead now. */
  readonly reason?: string;
}

const RETRY_OPTIONS: OptionNames<RetryOptions> = { ...CALL_OPTIONS, reason: true };

type How = Extract<KvPlainCommand, { readonly op: 'settle' }>['how'];

/** The part of a lease that its worker counts on: the group's time may go a little faster than the clock here, and be set. */
const COUNTED = 0.9;
/** Characters of a reason that are kept. */
const REASON_LENGTH = 1_000;

/**
 * A job that this process has taken. It is done at least once: who does not end it, or extend it, within the `leaseMs` of the queue loses
 * it to the next worker. What a worker that has lost it still says about it counts for nothing.
 */
export class Job<V> {
  /** Of this job alone, also when it is taken again: it suits as the key of what is done with it elsewhere. */
  readonly id: string;
  /** How often it was taken, from 1 on. */
  readonly attempt: number;
  /** As a condition of a transaction: it takes place only if no other worker has the job. `tx.done` has it by itself. */
  readonly held: Condition;
  readonly #at: StoredKey;
  readonly #terms: JobTerms;
  readonly #job: KvJob;
  readonly #decode: () => V;
  readonly #over = new AbortController();
  /** By the clock of this process. */
  #until: number;
  #timer: Timer | null = null;
  #end: Promise<void> | null = null;

  /** For `WorkQueue`. @param began when the group was asked for it. */
  constructor(at: StoredKey, terms: JobTerms, job: KvJob, began: number, decode: () => V) {
    this.id = shownId(job.id);
    this.attempt = job.attempt;
    this.held = { key: jobsKey(at.key), member: job.id, token: job.token };
    this.#at = at;
    this.#terms = terms;
    this.#job = job;
    this.#decode = decode;
    this.#until = began + COUNTED * terms.leaseMs;
  }

  /** What is to be done. @throws SmaltiError `ENCODING` if it cannot be read: another program may have put it there. */
  get value(): V {
    return this.#decode();
  }

  /** Aborts when another worker may have the job, as it was neither ended nor extended in time. */
  get signal(): AbortSignal {
    if (this.#timer === null && !this.ended) this.#watch();
    return this.#over.signal;
  }

  /** True once this worker has ended it, or is about to. */
  get ended(): boolean {
    return this.#end !== null;
  }

  /** True if another worker may have it. */
  get lost(): boolean {
    return this.#over.signal.aborted || this.#at.client.clock.now() >= this.#until;
  }

  /** It is done, and gone. @throws SmaltiError `REJECTED` if another worker has it, and of the group. */
  done(options: CallOptions = {}): Promise<void> {
    return this.#settle('done', 0, '', options);
  }

  /**
   * Gives it back, to be taken again in so many milliseconds; if that was the last of its attempts, it is dead.
   *
   * @throws SmaltiError `REJECTED` if another worker has it, and of the group.
   */
  async retry(delayMs = 0, options: RetryOptions = {}): Promise<void> {
    const call = this.#at.callOf(options, RETRY_OPTIONS);
    const delay = this.#at.whole('delayMs', Math.ceil(Math.max(0, delayMs)), 0);
    const isLast = this.attempt >= this.#terms.attempts;
    // People give it the error itself.
    const reason = String(options.reason ?? '');
    await this.#settle(isLast ? 'dead' : 'again', delay, reason, call);
  }

  /** Has it for a whole `leaseMs` from now on. @throws SmaltiError `REJECTED` if another worker has it, and of the group. */
  async extend(options: CallOptions = {}): Promise<void> {
    if (this.ended) return;
    const until = this.#at.client.clock.now() + COUNTED * this.#terms.leaseMs;
    await this.#send('keep', this.#terms.leaseMs, '', options);
    this.#until = until;
    if (this.#timer !== null) this.#watch();
  }

  /** For the queue: as if this process had not taken it. */
  giveBack(): Promise<void> {
    return this.#settle('back', 0, '', {});
  }

  /** For `tx.done`: what ends it as a part of a transaction. */
  get ending(): KvPlainCommand {
    return this.#command('done', 0, '');
  }

  /** For `tx.done`: the transaction was applied. */
  endedElsewhere(): void {
    this.#end = Promise.resolve();
    this.#timer?.cancel();
  }

  /** What was said first counts, unless the group did not hear it. */
  #settle(how: How, delay: number, reason: string, options: CallOptions): Promise<void> {
    this.#end ??= this.#send(how, delay, reason, options).then(
      () => this.#timer?.cancel(),
      (error) => {
        this.#end = null;
        throw error;
      },
    );
    return this.#end;
  }

  async #send(how: How, delay: number, reason: string, options: CallOptions): Promise<void> {
    const { result } = await this.#at.execute(this.#command(how, delay, reason), options);
    if (integerOf(result) === 1 || (how === 'keep' && this.ended)) return;
    const text = `${this.#at.where}: job ${this.id} is not this worker's any more: its lease has passed`;
    const error = new SmaltiError('REJECTED', text, { outcome: 'not-applied', details: { reason: 'lost' } });
    this.#lose(error);
    throw error;
  }

  #command(how: How, delay: number, reason: string): KvPlainCommand {
    const { id, token } = this.#job;
    const kept = toStored(reason.slice(0, REASON_LENGTH), 'the reason');
    return { op: 'settle', name: this.#at.key, id, token, how, delay, reason: kept };
  }

  #watch(): void {
    const { clock } = this.#at.client;
    this.#timer?.cancel();
    const text = `${this.#at.where}: job ${this.id} was neither ended nor extended within ${this.#terms.leaseMs} ms`;
    const late = (): void => this.#lose(new SmaltiError('TIMEOUT', text));
    this.#timer = clock.setTimer(Math.max(0, this.#until - clock.now()), late);
  }

  #lose(reason: SmaltiError): void {
    this.#timer?.cancel();
    this.#over.abort(reason);
  }
}
