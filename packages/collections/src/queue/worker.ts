import { type OptionNames, SmaltiError } from '@smalti/core';
import { effectiveTerms, NO_TERMS } from '@smalti/keyspace/wire';
import { wholeNumber } from '../typed/options.ts';
import { isFinal } from '../typed/results.ts';
import { toText } from '../typed/texts.ts';
import type { Values } from '../typed/values.ts';
import { aborting, firstOf, Notifier } from '../waiting/deadline.ts';
import type { Shutdown } from '../waiting/shutdown.ts';
import { Job } from './job.ts';
import { failureOf, isInterruption } from './job-error.ts';
import type { JobLease } from './job-lease.ts';
import { RETRY_MS, type Taker } from './taker.ts';

/** The options of a worker. */
export interface WorkOptions {
  /** Stops the worker from taking more jobs. */
  readonly signal?: AbortSignal;
  /** How many jobs the worker runs at a time. Default 1. */
  readonly concurrency?: number;
  /**
   * The delay before a failed job is retried, in milliseconds: a number, or a function of `job.attempt`. Default: one second, doubling with
   * each attempt up to five minutes.
   */
  readonly retryMs?: number | ((attempt: number) => number);
}

export const WORK_OPTIONS: OptionNames<WorkOptions> = { signal: true, concurrency: true, retryMs: true };

/** Handles one job. */
export type Work<V> = (job: Job<V>) => unknown;

const FIRST_BACKOFF_MS = 1_000;
const MAX_BACKOFF_MS = 300_000;
/** A longer delay from `retryMs`, such as Infinity, is cut to this: a century. */
const MAX_DELAY_MS = 100 * 365 * 86_400_000;

/** The state that all workers of a process share. */
export class ProcessWorkers {
  readonly shutdown: Shutdown;
  /** A crash ends the whole process, so it runs only one suspect at a time, across all queues. */
  isIsolating = false;
  readonly isolationEnded = new Notifier();

  constructor(shutdown: Shutdown) {
    this.shutdown = shutdown;
  }
}

/** The loop behind `WorkQueue.work`. */
export class Worker<V> {
  readonly #taker: Taker;
  readonly #values: Values<V>;
  readonly #process: ProcessWorkers;
  readonly #handler: Work<V>;
  readonly #concurrency: number;
  readonly #retryMs: WorkOptions['retryMs'];
  readonly #stop: AbortSignal;
  readonly #jobEnded = new Notifier();
  #running = 0;

  /** @throws SmaltiError `BAD_OPTION` */
  constructor(
    taker: Taker,
    values: Values<V>,
    process: ProcessWorkers,
    handler: Work<V>,
    options: WorkOptions & { readonly signal: AbortSignal },
  ) {
    this.#taker = taker;
    this.#values = values;
    this.#process = process;
    this.#handler = handler;
    this.#concurrency = wholeNumber(taker.at.where, 'concurrency', options.concurrency ?? 1, 1);
    this.#retryMs = options.retryMs;
    this.#stop = options.signal;
  }

  /** Runs jobs until the signal aborts or the group is closed, and then waits for the running jobs. */
  run(): Promise<void> {
    return this.#taker.following(() => this.#run());
  }

  async #run(): Promise<void> {
    const { clock } = this.#taker.at.client;
    const signal = this.#stop;
    const interrupt = {
      holds: () => !this.#process.isIsolating && this.#taker.hasSuspects,
      changed: this.#process.isolationEnded.listen,
    };
    try {
      while (!signal.aborted) {
        const free = Math.min(this.#concurrency - this.#running, 2 ** 32 - 1);
        if (free === 0) await this.#jobEnded.until(clock, () => this.#running < this.#concurrency);
        else if (interrupt.holds()) await this.#isolateSuspect();
        else for (const lease of await this.#taker.take(free, { signal }, interrupt)) void this.#start(lease);
      }
    } catch (error) {
      const isClosed = error instanceof SmaltiError && error.code === 'GROUP_CLOSED';
      if (!isClosed && !signal.aborted) throw error;
    } finally {
      await this.#jobEnded.until(clock, () => this.#running === 0);
    }
  }

  /**
   * Runs a job that keeps losing its lease on its own, so that another crash is charged to that job alone. The worker pauses for at most one
   * lease before and one after starting it, so that a long job cannot stall the queue.
   */
  async #isolateSuspect(): Promise<void> {
    const taker = this.#taker;
    const { clock } = taker.at.client;
    const stopping = aborting(this.#stop);
    const isIdle = (): boolean => this.#running === 0 || this.#stop.aborted;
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
      const lease = taker.hasSuspects ? await taker.takeSuspect(this.#stop) : undefined;
      if (lease === undefined) return;
      let hasEnded = false;
      ended = this.#start(lease, () => {
        hasEnded = true;
      });
      if (lease.job.lostLeases > 0)
        await this.#jobEnded.until(
          clock,
          () => hasEnded || this.#stop.aborted,
          lease.terms.leaseMs,
          stopping,
        );
    } finally {
      void ended.then(endIsolation);
    }
  }

  /** Never rejects. */
  async #start(lease: JobLease, ended?: () => void): Promise<void> {
    this.#running++;
    await lease.during(() => this.#handle(lease)).catch(() => {});
    this.#running--;
    ended?.();
    this.#jobEnded.notify();
  }

  async #handle(lease: JobLease): Promise<void> {
    const { timedOut } = this.#process.shutdown;
    // Synchronous work in an earlier job of the batch may have used up this lease.
    if (lease.isLost) return await lease.giveBack();
    let end: () => Promise<void>;
    try {
      await this.#handler(new Job(lease, this.#values));
      // A handler that returns after the close timeout may have returned early because of its signal.
      end = timedOut.aborted ? () => lease.giveBack() : () => lease.done({});
    } catch (thrown) {
      const isShutdown =
        timedOut.aborted || (this.#stop.aborted && isInterruption(thrown, this.#stop.reason));
      end = isShutdown ? () => lease.giveBack() : this.#failure(lease, thrown);
    }
    for (;;) {
      try {
        return await end();
      } catch (error) {
        if (isFinal(error) || lease.isLost) return lease.reportUnsettled(error);
        await firstOf(lease.at.client.clock, RETRY_MS);
      }
    }
  }

  /** Logs a failed attempt, and returns the call that records it. */
  #failure(lease: JobLease, thrown: unknown): () => Promise<void> {
    const { at, id, job, terms } = lease;
    // The handler has stopped because its lease ran out. That is counted as a lost lease, and is already logged.
    if (lease.signal.aborted && isInterruption(thrown, lease.signal.reason)) return async () => {};
    const failure = failureOf(thrown);
    const fields = { queue: toText(at.key), job: id, attempt: job.attempt, of: terms.attempts, ...failure };
    at.client.logger.warn(`${at.where}: a job has failed`, fields);
    const delayMs = this.#delayMs(job.attempt);
    return () => lease.fail(delayMs, failure, {});
  }

  #delayMs(attempt: number): number {
    const backoffMs = Math.min(FIRST_BACKOFF_MS * 2 ** (attempt - 1), MAX_BACKOFF_MS);
    let problem: string;
    try {
      const ms = typeof this.#retryMs === 'function' ? this.#retryMs(attempt) : (this.#retryMs ?? backoffMs);
      if (!Number.isNaN(Number(ms))) return Math.ceil(Math.min(Math.max(0, Number(ms)), MAX_DELAY_MS));
      problem = `returned ${String(ms)}, which is not a number`;
    } catch (error) {
      problem = `threw ${failureOf(error).reason}`;
    }
    const { where, client } = this.#taker.at;
    client.logger.warn(`${where}: retryMs ${problem}, so the job is retried after ${backoffMs} ms`);
    return backoffMs;
  }
}
