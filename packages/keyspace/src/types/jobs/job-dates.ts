import type { Database } from '../../operation/database.ts';
import { calendarTime, loggedCalendarOffset } from '../../operation/system/calendar.ts';
import { coarseExpiry } from '../../operation/system/coarse-expiry.ts';
import { SINCE } from '../../operation/versions.ts';
import { encodeScored } from '../sorted-sets/member.ts';
import { ALARM_STEP_MS, alarmOf, firstAlarm, setAlarm } from './alarms.ts';
import type { MoveBudget } from './job-options.ts';
import type { StoredPart } from './stored-part.ts';
import type { StoredQueue } from './stored-queue.ts';

const NEVER = Number.POSITIVE_INFINITY;

/**
 * The dates of a queue's delayed jobs. A job's due time is its date plus the calendar offset at its put. That
 * is too late once the offset has shrunk, as it does in every outage of the whole group. So from state
 * machine version 6 the date is kept too, and the due time is brought forward when the calendar reaches the
 * date. An offset that grows delays no job, and without an offset no date is needed.
 */
export class JobDates {
  readonly #system: Database;
  readonly #queue: StoredQueue;
  readonly #dates: StoredPart;

  constructor(system: Database, queue: StoredQueue) {
    this.#system = system;
    this.#queue = queue;
    this.#dates = queue.part('dates');
  }

  /** The group time at which the calendar will show the first date; infinity if there is none. */
  get nextDue(): number {
    return this.#groupTimeOf(this.#dates.scoredAt(0)?.score);
  }

  /** Returns the group time at which the calendar will show the job's date; infinity if the job has none. */
  dueOf(id: string): number {
    return this.#groupTimeOf(this.#dates.score(id));
  }

  /**
   * Returns the group time at which a job is due whose put has computed `due` from `date`. A `date` of 0
   * stands for none.
   */
  correctedDue(due: number, date: number): number {
    return Math.min(due, this.#groupTimeOf(date || undefined));
  }

  /** Records the date of a job that was just stored. */
  add(id: string, date: number): void {
    const [system, { name }] = [this.#system, this.#queue];
    const isDue = date <= calendarTime(system);
    if (system.version < SINCE.jobDates || !loggedCalendarOffset(system) || /* mark: drops-date */ isDue)
      return;
    this.#dates.set(id, encodeScored(date, null));
    if (date < alarmOf(system, name, 'calendar')) setAlarm(system, name, date, 'calendar');
  }

  /** Called at each state transition of a job. A date must not end a later delay, such as a backoff. */
  remove(id: string): void {
    if (this.#dates.text(id) !== undefined) this.#dates.delete(id);
  }

  /**
   * Brings the due times of jobs forward to the dates that the calendar has reached. Only the scores change,
   * so that the next take operation finds these jobs in order with all others. Returns false if the budget
   * has left some.
   */
  applyDue(budget: MoveBudget): boolean {
    for (let due = this.nextDue; due <= this.#system.time; due = this.nextDue) {
      if (budget.isSpent) return false;
      const id = this.#dates.scoredAt(0)?.member ?? '';
      const delayed = this.#queue.part('delayed');
      const part = delayed.text(id) === undefined ? this.#queue.jobs : delayed;
      const found = part.scored(id);
      if (found !== undefined && due < found.score) part.set(id, encodeScored(due, found.value));
      budget.charge(found?.value?.length);
      this.#dates.delete(id);
    }
    return true;
  }

  /**
   * Sets the alarm for the first date. An overdue queue goes behind the others that are due, so that a
   * backlog does not hold them up.
   */
  setNextAlarm(): void {
    const date = Math.max(this.#dates.scoredAt(0)?.score ?? NEVER, calendarTime(this.#system));
    setAlarm(this.#system, this.#queue.name, date, 'calendar');
  }

  #groupTimeOf(date: number | undefined): number {
    return date === undefined ? NEVER : date + (loggedCalendarOffset(this.#system) ?? 0);
  }
}

/** Returns the queue whose dates need a tick first, and the group time of that tick. */
export function firstDateAlarm(system: Database): ReturnType<typeof firstAlarm> {
  const alarm = firstAlarm(system, 'calendar');
  if (alarm === null) return null;
  const due = alarm.at + (loggedCalendarOffset(system) ?? 0);
  return { name: alarm.name, at: due > system.time ? coarseExpiry(due, ALARM_STEP_MS) : due };
}
