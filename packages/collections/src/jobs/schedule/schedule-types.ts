import type { CallOptions } from '../../calls/call-options.ts';
import type { Duration, Time } from '../../calls/durations.ts';
import type { Name } from '../../calls/stored-text.ts';
import type { JobOptions, ProducerOptions } from '../model/job-options.ts';
import type { WorkOptions } from '../worker/worker.ts';

/**
 * A fixed interval, which takes the place of a cron expression. The occurrences are at
 * `startAt + n × everyMs`. They do not depend on how long the runs take. An interval has no `timeZone`, and
 * ignores daylight-saving time.
 *
 * Listings show it as the `expression` `@every 90m` or `@every 14d from 2027-01-04T09:00:00.000Z`. You can
 * pass such a text too, with one of the units `ms`, `s`, `m`, `h` and `d`.
 */
export interface Interval {
  /** The milliseconds between two occurrences, from one second to 3,650 days. */
  readonly everyMs: Duration;
  /**
   * The first occurrence: a `Date`, milliseconds since 1970, or an ISO text with a time zone. To align the
   * interval with a time early in 1970, pass a `Date` instead of a small number. Occurrences before the
   * schedule's creation do not run; to run at once, call `runSchedule` or `runNow`. After a
   * [change](docs/reference/schedules.md#changing-a-schedule), only an overdue run of the old declaration can
   * come before `startAt`.
   *
   * By default, the interval counts from when the group first stores it, and first runs one interval later.
   * The schedule keeps that start through restarts and pauses. It also keeps the start through a change
   * without `startAt`, even if `everyMs` changes. Deleting the schedule, or changing it to a cron expression,
   * forgets the start.
   */
  readonly startAt?: Time | undefined;
}

/** The options that decide which occurrences of a schedule get a job. */
export interface TimingOptions {
  /**
   * An IANA time zone, such as `Europe/Berlin`. Default `UTC`. An abbreviation such as `BST` is ambiguous,
   * and is refused. See also [daylight-saving time](docs/reference/schedules.md#daylight-saving-time).
   */
  readonly timeZone?: string;
  /**
   * An occurrence counts as missed if it could not be enqueued within this many milliseconds. Default 60,000.
   * The minimum is 1,000.
   *
   * A schedule from `schedule()` enqueues nothing while no process that declares it is running, and a queue's
   * stored schedule enqueues nothing while the group has no leader. Afterwards, each occurrence of the last
   * `graceMs` gets its own job.
   */
  readonly graceMs?: Duration;
  /**
   * How missed occurrences are handled: `once` runs a single job for all of them, and `skip` runs none.
   * Default `once`. A warning reports the occurrences that get no job of their own. A job that was enqueued
   * on time never counts as missed, however long it waits for a worker. Use `overlap` to keep such jobs from
   * piling up.
   */
  readonly missed?: 'once' | 'skip';
  /**
   * Decides how an occurrence is handled while an earlier run has not ended. That run may take longer than
   * the time between two occurrences or wait for a retry, or its queue may be paused or have no worker. Runs
   * themselves overlap only if a handler outlives its lease or ignores its time limit.
   *
   * - With `queue`, the default, the job waits in order, so all occurrences run after a long pause. A warning
   *   is logged when three runs have piled up, except while the schedule catches up.
   * - With `skip`, the occurrence gets no job, so only the oldest occurrence runs after a long pause.
   * - With `latest`, the job replaces the earlier jobs that have had no attempt, so the newest occurrence
   *   runs after a long pause.
   *
   * A run that was requested or requeued by hand is never skipped or replaced. A process logs one warning
   * when a declared schedule's runs are skipped or pile up. It warns again only after ten minutes without
   * such runs, or when the backlog has grown tenfold.
   */
  readonly overlap?: 'queue' | 'skip' | 'latest';
}

/** A declaration of a schedule. */
export interface Spec extends Required<TimingOptions> {
  /** An occurrence counts as missed once it is this many milliseconds late. */
  readonly graceMs: number;
  /**
   * The cron expression, or an interval as a text such as `@every 90m`, which is accepted as an expression
   * too.
   */
  readonly expression: string;
}

/** The options of `schedule`. The options inherited from {@link JobOptions} apply to each run. */
export interface ScheduleOptions extends TimingOptions, JobOptions, Pick<WorkOptions, 'onTimeLimit'> {
  /**
   * Aborting this signal stops this process from enqueuing and running the schedule's jobs. The schedule
   * stays in the group.
   */
  readonly signal?: AbortSignal;
}

/** The promise of `schedule`, which resolves when this process has stopped running the schedule. */
export interface RunningSchedule extends Promise<void> {
  /**
   * Resolves when the group holds this declaration, or a newer one. It rejects if the call fails or is
   * stopped before that. `schedule` always sets this property. The type makes it optional so that a mock or a
   * subclass can return a plain promise.
   */
  readonly stored?: Promise<void>;
}

/** The value of a declared schedule's job. */
export interface ScheduledRun {
  /**
   * The time of the occurrence. For a run that makes up for missed occurrences, it is the time of the first
   * missed one.
   */
  readonly scheduledAt: Date;
}

/** A run that has ended, or consecutive occurrences that got no job. */
export interface RecentRun {
  readonly outcome: 'completed' | 'dead' | 'cancelled' | 'skipped';
  /**
   * The occurrence, or the first of the skipped ones. For a run that `runSchedule` or `runNow` has requested,
   * it is the time of the request.
   */
  readonly scheduledAt: Date;
  /** When the run ended, or when the last of the occurrences was skipped. */
  readonly endedAt: Date;
  readonly jobId?: string;
  /**
   * The first 100 bytes of the reason why the job died. For skipped occurrences, it is `missed` or `overlap`.
   */
  readonly reason?: string;
  /**
   * The number of skipped occurrences, and the last of them. If more than about 100 are skipped at once,
   * `count` is only a lower bound, and `isAtLeast` is true.
   */
  readonly skipped?: { readonly count: number; readonly isAtLeast: boolean; readonly lastAt: Date };
}

/** The state of a schedule. */
export interface ScheduleState extends Omit<Spec, 'overlap'>, Pick<TimingOptions, 'overlap'> {
  /**
   * The next occurrence, or null if there is none. It is in the past while it is overdue, as when no process
   * runs a declared schedule.
   */
  readonly nextAt: Date | null;
  /**
   * The last occurrence that was enqueued or skipped. Runs from `runSchedule` or `runNow` do not count. It is
   * null before the first occurrence, and is reset to null when the clocks are set back by more than about
   * three hours.
   */
  readonly lastAt: Date | null;
  /** The last ten outcomes, beginning with the one that ended last. */
  readonly runs: readonly RecentRun[];
}

/** A declared schedule. */
export interface ScheduleInfo extends ScheduleState {
  readonly name: string;
  /** The name of the queue that holds its jobs. */
  readonly queue: string;
}

/**
 * The options of a stored schedule. The options inherited from {@link JobOptions} and {@link ProducerOptions}
 * apply to each run.
 */
export interface StoredScheduleOptions extends TimingOptions, JobOptions, ProducerOptions {}

/** The options of `schedules.set`. */
export interface SetScheduleOptions extends StoredScheduleOptions, CallOptions {}

/** An item of `schedules.setAll`. */
export interface StoredScheduleEntry<V, Expression extends string | Interval = string>
  extends StoredScheduleOptions {
  readonly id: Name;
  readonly expression: Expression;
  readonly value: V;
}

/** A stored schedule. */
export interface StoredScheduleInfo<V> extends ScheduleState {
  readonly id: string;
  /**
   * The `value` of each job that the schedule puts. It is undefined if the queue's codec cannot decode it.
   */
  readonly value: V | undefined;
  /** True while the schedule is paused; `nextAt` is then null. */
  readonly paused?: boolean;
  /** The timing and job options, as `set` takes them. */
  readonly options: StoredScheduleOptions;
}
