import type { CallOptions } from '../../calls/call-options.ts';
import type { Name } from '../../calls/stored-text.ts';
import type { JobOptions, ProducerOptions } from '../model/job-options.ts';
import type { WorkOptions } from '../worker/worker.ts';

/** A fixed interval, which takes the place of a cron expression. The occurrences are at `startAt + n × everyMs`. */
export interface Interval {
  /** The milliseconds between two occurrences, from one second to 3,650 days. */
  readonly everyMs: number;
  /**
   * The first occurrence: a `Date`, milliseconds since 1970, or an ISO text with a time zone. By default, the interval is counted from when
   * the group first stores it, and the first run is one interval later.
   */
  readonly startAt?: Date | number | string | undefined;
}

/** The options that decide which occurrences of a schedule get a job. */
export interface TimingOptions {
  /** An IANA time zone, such as `Europe/Berlin`. Default `UTC`. */
  readonly timeZone?: string;
  /** An occurrence counts as missed if it could not be enqueued within this many milliseconds. Default 60,000. */
  readonly graceMs?: number;
  /** How missed occurrences are handled: `once` runs a single job for all of them, and `skip` runs none. Default `once`. */
  readonly missed?: 'once' | 'skip';
  /**
   * How an occurrence is handled while an earlier run has not ended, for example because the queue is paused. With `queue`, its job waits
   * for its turn. With `skip`, it gets no job. With `latest`, its job replaces those that have not started. Default `queue`.
   */
  readonly overlap?: 'queue' | 'skip' | 'latest';
}

/** A declaration of a schedule. */
export interface Spec extends Required<TimingOptions> {
  /** The cron expression, or an interval as a text such as `@every 90m`, which is accepted as an expression too. */
  readonly expression: string;
}

/** The options of `schedule`. The options inherited from {@link JobOptions} apply to each run. */
export interface ScheduleOptions extends TimingOptions, JobOptions, Pick<WorkOptions, 'onTimeLimit'> {
  /** Aborting this signal stops this process from enqueuing and running the schedule's jobs. The schedule stays in the group. */
  readonly signal?: AbortSignal;
}

/** The promise of `schedule`, which resolves when this process has stopped running the schedule. */
export interface RunningSchedule extends Promise<void> {
  /**
   * Resolves when the group holds this declaration, or a newer one. It rejects if the call fails or is stopped before that. `schedule` always
   * sets it. It is optional so that a mock or a subclass can return a plain promise.
   */
  readonly stored?: Promise<void>;
}

/** The value of a declared schedule's job. */
export interface ScheduledRun {
  /** The time of the occurrence. For a run that makes up for missed occurrences, it is the time of the first missed one. */
  readonly scheduledAt: Date;
}

/** A run that has ended, or consecutive occurrences that got no job. */
export interface RecentRun {
  readonly outcome: 'completed' | 'dead' | 'cancelled' | 'skipped';
  /** The occurrence, or the first of the skipped ones. For a run that was requested by hand, it is the time of the request. */
  readonly scheduledAt: Date;
  /** When the run ended, or when the last of the occurrences was skipped. */
  readonly endedAt: Date;
  readonly jobId?: string;
  /** The first 100 bytes of the reason why the job died. For skipped occurrences, it is `missed` or `overlap`. */
  readonly reason?: string;
  /** The number of skipped occurrences, and the last of them. If `isAtLeast` is true, counting was cut short. */
  readonly skipped?: { readonly count: number; readonly isAtLeast: boolean; readonly lastAt: Date };
}

/** The state of a schedule. */
export interface ScheduleState extends Omit<Spec, 'overlap'>, Pick<TimingOptions, 'overlap'> {
  /** The next occurrence; null if the expression has no further occurrence. The time is in the past while the occurrence is overdue. */
  readonly nextAt: Date | null;
  /** The last occurrence that was enqueued or skipped. */
  readonly lastAt: Date | null;
  /** The last ten outcomes, newest first. */
  readonly runs: readonly RecentRun[];
}

/** A declared schedule. */
export interface ScheduleInfo extends ScheduleState {
  readonly name: string;
  /** The name of the queue that holds its jobs. */
  readonly queue: string;
}

/** The options of a stored schedule. The options inherited from {@link JobOptions} and {@link ProducerOptions} apply to each run. */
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
  /** The data of each job. It is undefined if the queue's codec cannot decode it. */
  readonly value: V | undefined;
  /** True while the schedule is paused; `nextAt` is then null. */
  readonly paused?: boolean;
  /** The timing and job options, as `set` takes them. They are absent only if a node of release 0.4.0 has answered. */
  readonly options?: StoredScheduleOptions;
}
