import { onAbort, SmaltiError } from '@smalti/core';
import { abortedError } from '@smalti/core-internal';
import {
  decodeTakenJobs,
  type ExpiredLease,
  effectiveTerms,
  formatJobId,
  type JobTerms,
  OK,
  type TakenJob,
} from '@smalti/keyspace/internal/wire';
import { queueObservation, viewOf } from '../../backend/local-view.ts';
import type { Observation } from '../../backend/state-view.ts';
import { MAX_SLEEP_MS } from '../../backend/worker-line.ts';
import type { Call } from '../../calls/call-options.ts';
import { integerOf, isFinalError, subjectGuard } from '../../calls/results.ts';
import { toText } from '../../calls/stored-text.ts';
import type { StoredKey } from '../../keys/stored-key.ts';
import { abortEvent, Deadline, type Listen, Notifier } from '../../waiting/deadline.ts';
import type { Shutdown } from '../../waiting/shutdown.ts';
import { WaitQueues } from '../../waiting/wait-queues.ts';
import { RESEND_DELAY_MS } from '../model/job-options.ts';
import { parseQueueState, type QueueState } from '../model/queue-state.ts';
import { Cancellations } from './cancellations.ts';
import { Completions } from './completions.ts';
import { JobLease, type LeaseContext } from './job-lease.ts';

/**
 * The minimum pause after a request that found no job, because the local estimate of group time may be ahead
 * of the real group time.
 */
const MIN_POLL_MS = 10;

/** A condition that interrupts a worker's wait for ordinary jobs. */
export interface Interrupt {
  holds(): boolean;
  /**
   * The events after which `holds` and the number of wanted jobs must be checked again. They are also checked
   * whenever the observation changes.
   */
  readonly events: readonly Listen[];
}

/**
 * Takes jobs for this process. Waiting is local, so the group never hands a job to a process that is gone.
 * The node shows a waiting process the queue's state only when it is that process's turn.
 */
export class Taker {
  readonly at: StoredKey;
  /** The worker's options. */
  readonly terms: JobTerms;
  readonly completions: Completions;
  readonly #leaseContext: LeaseContext;
  readonly #waitQueues = new WaitQueues<null, null>(() => null);
  /** Fires when a job is expected, or the observation was replaced. */
  readonly #wakeUp = new Notifier();
  #isJobExpected = false;
  #observation: Observation | null = null;
  /** The observation fails when this signal aborts, so the client's next subject needs a new one. */
  #observationEnded: AbortSignal | null = null;
  #observerCount = 0;
  /** The number of followers that are `work()` calls. */
  #workerCount = 0;

  constructor(at: StoredKey, terms: JobTerms, shutdown: Shutdown) {
    this.at = at;
    this.terms = terms;
    this.completions = new Completions(at);
    this.#leaseContext = { at, shutdown, cancellations: new Cancellations(at) };
  }

  /**
   * Watches the state of the queue while `work` runs. {@link hasSuspects} and {@link changes} work only
   * during that time.
   */
  async whileObserving<T>(work: () => Promise<T>, isWorker = false): Promise<T> {
    this.#addObservers(1, isWorker);
    try {
      return await work();
    } finally {
      this.#addObservers(-1, isWorker);
    }
  }

  /**
   * All followers share one observation. It states the number of workers, so it is replaced when that number
   * changes.
   */
  #addObservers(change: 1 | -1, isWorker: boolean): void {
    this.#observerCount += change;
    if (isWorker) this.#workerCount += change;
    const { ended } = this.at.client;
    if (isWorker || this.#observerCount === 0 || ended !== this.#observationEnded) {
      this.#observationEnded = ended;
      this.#observation?.close();
      this.#observation = null;
    }
    if (this.#observerCount > 0 && this.#observation === null) {
      this.#observation = viewOf(this.at.client).observe(queueObservation(this.at.key, this.#workerCount));
      this.#observation.demand(0);
    }
    if (isWorker) this.#wakeUp.notify();
  }

  /**
   * True if the queue is known to have a suspect that can be taken now. A suspect is a job that keeps losing
   * its lease, and is run in isolation.
   */
  get hasSuspects(): boolean {
    const { suspectDue, time } = this.#queueState;
    return suspectDue !== null && suspectDue <= (this.at.client.time() ?? time);
  }

  /**
   * Makes the next request for jobs go out at once, because a command in flight may make a job ready. The
   * request and that command then share a log entry or a commit.
   */
  expectJob(): void {
    this.#isJobExpected = true;
    this.#wakeUp.notify();
  }

  /** Two events to listen for: the queue has changed, and this process has left the group. */
  get changes(): readonly Listen[] {
    const ended = abortEvent(this.at.client.ended);
    return this.#observation === null ? [ended] : [this.#observation.changed, ended];
  }

  /**
   * Waits for jobs, and takes up to `count()` of them. `count` is called again for each request. Returns no
   * jobs at the timeout.
   *
   * @param interrupt is given by a worker, which runs suspects (jobs that keep losing their lease) in
   * isolation. A worker gets no suspects from this call, and no jobs at all once `interrupt` holds. Other
   * callers get suspects like any other job.
   */
  async take(count: () => number, options: Call, interrupt: Interrupt | null): Promise<readonly JobLease[]> {
    const deadline = this.#createDeadline(options);
    const checkSubject = subjectGuard(this.at.client);
    const request = (): Promise<readonly JobLease[]> =>
      this.#requestJobs(count(), interrupt === null, options.signal, deadline);
    if (options.timeoutMs !== undefined) {
      // Ask the group at once. The local replica may lag, and a caller with a timeout expects every job that
      // was put before the call.
      const leases = await request();
      if (leases.length > 0) return leases;
    }
    // Only the caller that has waited longest sends requests.
    const place = this.#waitQueues.join('', null);
    try {
      await place.untilFirst(deadline);
      checkSubject();
      return await this.whileObserving(async () => {
        try {
          for (let minMs = 0; await this.#untilDue(count, deadline, minMs, interrupt); minMs = MIN_POLL_MS) {
            const leases = await request();
            if (leases.length > 0) return leases;
          }
          return [];
        } finally {
          this.#observation?.demand(0);
        }
      });
    } catch (error) {
      if (error instanceof SmaltiError && error.code === 'TIMEOUT') return [];
      throw error;
    } finally {
      place.leave();
    }
  }

  /**
   * Takes a suspect (a job that keeps losing its lease), or an ordinary job if another worker took the
   * suspect first. It does not wait for a job.
   */
  async takeSuspect(signal: AbortSignal): Promise<JobLease | undefined> {
    return (await this.#requestJobs(1, true, signal, this.#createDeadline({ signal })))[0];
  }

  #createDeadline(options: Call): Deadline {
    return new Deadline(this.at.client.clock, options, () => `${this.at.where} has no job`);
  }

  /** Waits until the queue has a due job. Returns false if the wait was interrupted. */
  async #untilDue(
    count: () => number,
    deadline: Deadline,
    minWaitMs: number,
    interrupt: Interrupt | null,
  ): Promise<boolean> {
    const { client } = this.at;
    const checkSubject = subjectGuard(client);
    // Once this process has left the group, stop waiting. The request that follows then fails with the
    // reason.
    for (let min = minWaitMs; !client.ended.aborted; min = 0) {
      checkSubject();
      if (interrupt?.holds() === true) return false;
      const { due, suspectDue, time } = this.#queueState;
      // Asking early would take each slot of `queueConcurrency` as it becomes free, and leave none for a
      // suspect.
      if (this.#isJobExpected && suspectDue === null) break;
      const now = client.time() ?? time;
      // If the worker is not allowed to take a suspect (a job to be run in isolation) right now, it needs no
      // timer for a suspect that is already due. `interrupt.events` wake the worker instead.
      const next = interrupt !== null && (suspectDue ?? 0) <= now ? null : suspectDue;
      const waitMs = Math.max(
        min,
        Math.min(due ?? Number.POSITIVE_INFINITY, next ?? Number.POSITIVE_INFINITY) - now,
      );
      if (waitMs <= 0) break;
      this.#observation?.demand(count());
      await deadline.wait(
        Number.isFinite(waitMs) ? Math.min(waitMs, MAX_SLEEP_MS) : waitMs,
        ...this.changes,
        this.#wakeUp.listen,
        ...(interrupt?.events ?? []),
      );
    }
    this.#isJobExpected = false;
    return true;
  }

  /** The queue counts as empty until its state is known. */
  get #queueState(): QueueState {
    return parseQueueState(this.#observation?.current() ?? OK);
  }

  /** Repeats the request until the group answers or the deadline passes. */
  async #requestJobs(
    count: number,
    suspect: boolean,
    signal: AbortSignal | undefined,
    deadline: Deadline,
  ): Promise<readonly JobLease[]> {
    const checkSubject = subjectGuard(this.at.client);
    for (;;) {
      checkSubject();
      try {
        return await this.#sendUnlessAborted(count, suspect, signal);
      } catch (error) {
        if (isFinalError(error)) throw error;
        await deadline.wait(RESEND_DELAY_MS).catch((end: SmaltiError) => {
          throw end.code === 'TIMEOUT' ? error : end;
        });
      }
    }
  }

  /**
   * An abort does not cancel the command: the reply is needed to give back any jobs that the command has
   * taken.
   */
  #sendUnlessAborted(
    count: number,
    suspect: boolean,
    signal: AbortSignal | undefined,
  ): Promise<readonly JobLease[]> {
    if (signal?.aborted === true) return Promise.reject(abortedError({ outcome: 'not-applied' }));
    return new Promise((resolve, reject) => {
      const unsubscribe = onAbort([signal], () => reject(abortedError({ outcome: 'not-applied' })));
      const release = this.#leaseContext.cancellations.subscribe();
      const sent = this.#send(count, suspect).then((leases) => {
        // A lease may also have run out while the answer was in flight.
        const usable = new Set(signal?.aborted === true ? [] : leases.filter((lease) => !lease.isLost));
        for (const lease of leases) if (!usable.has(lease)) lease.giveBack().catch(() => {});
        resolve([...usable]);
      }, reject);
      void this.#leaseContext.shutdown.track(sent).then(() => {
        unsubscribe();
        release();
      });
    });
  }

  async #send(count: number, suspect: boolean): Promise<readonly JobLease[]> {
    const { at, terms } = this;
    const sentAt = at.client.clock.now();
    const checkSubject = subjectGuard(at.client);
    const result = await ((suspect ? null : this.completions.send([terms, count])) ??
      at
        .execute({ op: 'takejobs', name: at.key, terms, count, suspect }, {})
        .then((answer) => answer.result));
    const { jobs, expired } = decodeTakenJobs(result);
    for (const each of expired) this.#logExpired(each);
    const starts = await Promise.all(jobs.map((job) => this.#leaseStart(job, sentAt)));
    checkSubject();
    return jobs.map(
      (job, i) =>
        new JobLease(this.#leaseContext, job, effectiveTerms(job.terms, terms), starts[i] ?? sentAt),
    );
  }

  /**
   * Returns the local time from which a job's lease counts. If the request had to wait, for a leader or
   * behind a burst of writes, much of the lease may already be used up. In that case the lease is extended
   * before the job starts.
   */
  async #leaseStart({ id, token, terms }: TakenJob, sentAt: number): Promise<number> {
    const { leaseMs } = effectiveTerms(terms, this.terms);
    const now = this.at.client.clock.now();
    if (now - sentAt <= leaseMs / 3) return sentAt;
    const keep = {
      op: 'settle',
      name: this.at.key,
      id,
      token,
      how: 'keep',
      delay: leaseMs,
      reason: '',
    } as const;
    const answer = await this.at.execute(keep, { timeoutMs: leaseMs }).catch(() => null);
    return answer !== null && integerOf(answer.result) === 1 ? now : sentAt;
  }

  /**
   * A worker that has crashed cannot log its lost leases, so the worker that finds the expired leases logs
   * them.
   */
  #logExpired({ id, lostLeases, isDead }: ExpiredLease): void {
    const { client, where, key } = this.at;
    const job = formatJobId(id);
    const fate = isDead ? 'it was moved to the dead-letter queue' : 'it will run again';
    const text = `${where}: job ${job} lost its lease, because its worker crashed, was cut off or was blocked; ${fate}`;
    client.logger.warn(text, { queue: toText(key), job, lostLeases });
  }
}
