import type { JobExtras, JobTerms } from '../jobs/job-options.ts';
import type { ValueOrigin } from '../jobs/value-origin.ts';

/*
 * The records of schedules, and the rules that the machine shares with the processes that compute
 * occurrences. Occurrences are calendar time.
 */

/**
 * An occurrence of a schedule: its instant, and its local date and time as if that were UTC. An interval has
 * no local time, and stores the negative number `-1 - start` in its place. The state machine never interprets
 * the second number.
 */
export type Occurrence = readonly [at: number, local: number];

export interface ScheduleRecord {
  /** The token of the declaration. */
  readonly revision: number;
  /** The declaration of the schedule. The state machine only compares this text, and never interprets it. */
  readonly spec: string;
  /**
   * An occurrence that is more than this many milliseconds late is skipped. Null if no occurrence is ever
   * skipped.
   */
  readonly skipAfterMs: number | null;
  /** Null if the expression has no further occurrence. */
  readonly next: Occurrence | null;
  /** The last occurrence that was enqueued or skipped. */
  readonly last: number | null;
  /**
   * The last occurrence that was enqueued, if `last` was skipped. This field and the following ones exist
   * from machine version 5.
   */
  readonly lastRun?: number | null | undefined;
  /**
   * The calendar offset by which `next` was computed. It is absent if `declare` or `fire` wrote the record
   * last.
   */
  readonly leadMs?: number | undefined;
  /**
   * The group time at which `declare` or `fire` last wrote a record that once had `leadMs`. Processes of
   * release 0.3.0 have logged such writes.
   */
  readonly sharedAt?: number | undefined;
  /** The latest occurrence that had run when the schedule started again after a large correction. */
  readonly ranUntil?: number | undefined;
  /** The recent runs, newest first. They are stored apart from the record, and only listings add them. */
  readonly runs?: readonly RunView[] | undefined;
}

/**
 * The record of a stored schedule. Its `revision` changes with its `spec`, and when it is paused or resumed.
 */
export interface StoredScheduleRecord extends ScheduleRecord {
  /** The group time at which the schedule was first set. */
  readonly createdAt: number;
  /**
   * The group time at which `spec` was set or the schedule was resumed, until the leader has computed `next`.
   */
  readonly changedAt?: number | undefined;
  /** This field and the next exist from machine version 6. */
  readonly isPaused?: true | undefined;
  /** The group time at which the last pause ended. */
  readonly resumedAt?: number | undefined;
  /**
   * The declaration that decides the start of an interval which names none, if it was replaced before the
   * leader had computed `next` for it. It exists from machine version 7, and only together with `changedAt`.
   */
  readonly startSpec?: string | undefined;
}

/**
 * The policy for an occurrence while an earlier run has not ended: it waits, it gets no job, or it replaces
 * the runs that wait.
 */
export const OVERLAPS = ['queue', 'skip', 'latest'] as const;

export type Overlap = (typeof OVERLAPS)[number];

/** Consecutive occurrences. Counting stops at {@link MAX_COUNTED_OCCURRENCES}. */
export type OccurrenceRange = readonly [first: number, last: number, count: number];

export const MAX_COUNTED_OCCURRENCES = 100;

/** The effects of a firing that deserve a warning. */
export interface Fired {
  /** The number of occurrences that got no job of their own, because they were missed. */
  readonly missed: number;
  /** The number of occurrences that were skipped or replaced because of `overlap`. */
  readonly overlapped: number;
  /** The number of the schedule's runs that have not ended. */
  readonly unfinished: number;
}

export const RUN_OUTCOMES = ['completed', 'dead', 'cancelled', 'skipped'] as const;

/** A run that has ended, or consecutive occurrences that were skipped for the same reason. */
export interface RunView {
  readonly outcome: (typeof RUN_OUTCOMES)[number];
  /** The first and the last occurrence. They differ only for skipped occurrences. */
  readonly first: number;
  readonly last: number;
  readonly count: number;
  /** True if there were more occurrences than `count`. */
  readonly isCapped: boolean;
  /** The group time at which the run ended, or at which the last occurrence was skipped. */
  readonly time: number;
  /** Empty for skipped occurrences. */
  readonly jobId: string;
  /** Why the job died, or `missed` or `overlap` for skipped occurrences. */
  readonly reason: string;
}

export interface StoredSchedulePage {
  readonly time: number;
  readonly leadMs: number;
  /** `job` holds the options of each job. */
  readonly schedules: readonly (StoredScheduleRecord & {
    readonly id: string;
    readonly job: JobTerms & JobExtras;
    /** Absent if the schedule has none, or if the node does not report it. */
    readonly origin?: ValueOrigin | undefined;
  })[];
  /** The id at which the next page starts; null after the last. */
  readonly next: string | null;
}

/** A stored schedule that needs the leader's attention. */
export interface DueSchedule {
  /** The name of its queue. */
  readonly name: string;
  readonly id: string;
  /** Null if the queue was deleted. */
  readonly record: StoredScheduleRecord | null;
  /** The bytes that a firing copies. */
  readonly bytes: number;
}

export const MAX_SCHEDULES_PER_ENTRY = 1_000;
export const MAX_SCHEDULE_VALUE_BYTES = 1024 * 1024;

export interface ScheduleView {
  readonly time: number;
  /**
   * How far `time` is ahead of calendar time. It is absent until the leader has logged a calendar offset,
   * which needs machine version 5.
   */
  readonly leadMs?: number | undefined;
  readonly record: ScheduleRecord | null;
  /**
   * The declarations that processes have refreshed recently, newest first. `since` is the token that orders
   * them.
   */
  readonly declarations: readonly { readonly spec: string; readonly since: number; readonly until: number }[];
  /** Set in the result of the `calendarfire` that the group accepted. */
  readonly fired?: Fired | undefined;
}

/** A declaration of a schedule lapses after this long without a refresh. */
export const DECLARATION_MS = 60_000;

/**
 * After a correction of the clocks by up to three hours, no occurrence runs twice. The extra minute allows
 * for errors of measurement.
 */
const MAX_SMALL_CORRECTION_MS = 3 * 3_600_000 + 60_000;
/**
 * A process that computes in group time has stopped, if it has left an occurrence due, and has not written
 * the record, for this long.
 */
const ABANDONED_MS = 10_000;
/** After a large correction, an occurrence that has run before runs again only if it is at most this late. */
const MAX_REPEAT_DELAY_MS = 10_000;

/** How the calendar has moved back since a schedule's next occurrence was computed. */
export interface Correction {
  /** The size of the correction; 0 if there was none. */
  readonly ms: number;
  /** True if the schedule starts again from the present, so that occurrences may repeat. */
  readonly isLarge: boolean;
  /** True if the next occurrence must be computed again now. */
  readonly isDue: boolean;
  /** A next occurrence must be later than this time, as well as in the future. */
  readonly after: number;
}

/** Returns the last occurrence that was enqueued, or null. */
export function lastRunOf({ last, lastRun = last }: ScheduleRecord): number | null {
  return lastRun;
}

/**
 * If the calendar jumped forward over the occurrence `at` to where it was before a large correction, returns
 * the last occurrence that had run by then; otherwise null. The occurrences up to that one were not missed,
 * so none is made up for. `now` is calendar time.
 */
export function alreadyRunUntil({ ranUntil }: ScheduleRecord, at: number, now: number): number | null {
  const isCovered = ranUntil !== undefined && at <= ranUntil && ranUntil <= now;
  return isCovered && now - at > MAX_REPEAT_DELAY_MS ? ranUntil : null;
}

/**
 * Decides whether the occurrence `at` runs. It does not if it is too late, or ran before the clocks were set
 * back. `previousRun` is then the last occurrence that has run. `now` is calendar time.
 */
export function judgeOccurrence(
  record: ScheduleRecord,
  at: number,
  now: number,
): { isDue: boolean; isLate: boolean; previousRun: number | null } {
  const ranUntil = alreadyRunUntil(record, at, now);
  const isLate = ranUntil === null && record.skipAfterMs !== null && now - at > record.skipAfterMs;
  return { isDue: ranUntil === null && !isLate, isLate, previousRun: ranUntil ?? lastRunOf(record) };
}

/**
 * Returns the correction that is pending for a record, at the group time `time`. The machine and the
 * processes share this rule.
 */
export function correctionOf(record: ScheduleRecord | null, leadMs: number, time: number): Correction {
  const ms = record === null ? 0 : Math.max(0, leadMs - (record.leadMs ?? 0));
  const isLarge = ms > MAX_SMALL_CORRECTION_MS;
  // A process that computes in group time would undo the change at once, so its occurrences stand for as long
  // as it runs.
  const isContested =
    record?.sharedAt !== undefined &&
    record.next !== null &&
    time < Math.max(record.next[0], record.sharedAt) + ABANDONED_MS;
  const after = record === null || isLarge ? 0 : (lastRunOf(record) ?? 0);
  return { ms, isLarge, isDue: ms > 0 && !isContested, after };
}

/**
 * Returns the record from which a schedule continues after a correction. After a large one, it no longer
 * knows a last occurrence.
 */
export function corrected<Record extends ScheduleRecord>(record: Record, { isLarge }: Correction): Record {
  if (!isLarge) return record;
  const ranUntil = Math.max(record.ranUntil ?? 0, lastRunOf(record) ?? 0);
  return { ...record, last: null, lastRun: undefined, ranUntil };
}
