import type { Database } from '../../operation/database.ts';
import { groupTimeOf } from '../../operation/system/calendar.ts';
import { encodeScored } from '../sorted-sets/member.ts';
import type { MoveBudget } from './job-options.ts';
import type { JobRecord } from './job-record.ts';
import type { StoredPart } from './stored-part.ts';
import type { StoredQueue } from './stored-queue.ts';

const NEVER = Number.POSITIVE_INFINITY;
/** The reason is part of the replicated state, so its wording must never change. */
const MISSED_DEADLINE_REASON = 'the job did not start before its deadline';

/** A duration from the put, and a calendar time. The earlier one applies. */
export interface Deadline {
  readonly startWithin: number | null;
  readonly startBy: number | null;
}

/**
 * The deadlines by which a queue's jobs must be taken for the first time. Ticks bury the late jobs, so that
 * they also die in a queue without workers. A take operation checks each job itself, because ticks may lag,
 * and because the calendar can reach a date before the group time that was computed for it.
 */
export class JobDeadlines {
  readonly #system: Database;
  readonly #queue: StoredQueue;
  readonly #deadlines: StoredPart;

  constructor(system: Database, queue: StoredQueue) {
    this.#system = system;
    this.#queue = queue;
    this.#deadlines = queue.part('deadlines');
  }

  /** The group time of the first deadline, or infinity. */
  get next(): number {
    return this.#deadlines.scoredAt(0)?.score ?? NEVER;
  }

  /** Returns the group time of a job's deadline, or infinity. */
  of(id: string): number {
    const found = this.#deadlines.scored(id);
    return Math.min(found?.score ?? NEVER, this.#groupTimeOf(found?.value));
  }

  add(id: string, { startWithin, startBy }: Deadline): void {
    const at = Math.min(this.#system.time + (startWithin ?? NEVER), this.#groupTimeOf(startBy));
    this.#deadlines.set(id, encodeScored(at, startBy === null ? null : String(startBy)));
    /* mark: deadline-alarm */ this.#queue.wakeAt(at);
  }

  /** Returns the job without its deadline. */
  clear(job: JobRecord): JobRecord {
    this.#deadlines.delete(job.id);
    return { ...job, header: { ...job.header, hasDeadline: false } };
  }

  /** Moves the job to the dead-letter queue, and returns true, if its deadline has passed. */
  buryIfLate(job: JobRecord, budget: MoveBudget): boolean {
    if (this.of(job.id) > this.#system.time) return false;
    budget.charge(job.payload.length);
    this.#queue.buryUnstarted(/* mark: late-job */ job, MISSED_DEADLINE_REASON);
    return true;
  }

  buryLate(budget: MoveBudget): void {
    while (this.next <= this.#system.time && !budget.isSpent)
      this.buryIfLate(this.#queue.find(this.#deadlines.scoredAt(0)?.member ?? '') as JobRecord, budget);
  }

  #groupTimeOf(date: number | string | null | undefined): number {
    return date == null ? NEVER : Number(groupTimeOf(this.#system, Number(date)));
  }
}
