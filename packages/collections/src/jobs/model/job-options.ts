import type { OptionNames } from '@smalti/core-internal';
import {
  type JobBackoff,
  type JobExtras,
  type JobTerms,
  MAX_PRIORITY,
  NO_EXTRAS,
  NO_TERMS,
} from '@smalti/keyspace/internal/wire';
import { CALL_OPTIONS, type CallOptions } from '../../calls/call-options.ts';
import { type Duration, isTemporalDuration, type Time } from '../../calls/durations.ts';
import {
  badOption,
  readOptions,
  toDuration,
  toNumber,
  wholeMs,
  wholeNumber,
} from '../../calls/option-checks.ts';
import type { Name } from '../../calls/stored-text.ts';
import { VALUE_OPTIONS, type ValueOptions } from '../../keys/values.ts';
import type { Batch } from './batch.ts';
import type { JobTelemetry } from './tracing.ts';

/** An exponential backoff. */
export interface Backoff {
  /**
   * The delay after the first failure, in milliseconds. It doubles with each further failure, up to
   * `maxDelayMs`.
   */
  readonly delayMs: Duration;
  /**
   * The longest delay, in milliseconds. With `Infinity`, the delay never stops doubling. Default: five
   * minutes or `delayMs`, whichever is longer. A warning is logged if the default stops the doubling before
   * the last attempt.
   */
  readonly maxDelayMs?: Duration;
  /** Each delay is shortened by a random amount of up to this fraction, from 0 to 1. Default 0. */
  readonly jitter?: number;
}

/**
 * How a job is run. Options that the producer sets, on its queue or on `put`, are stored with the job. The
 * options of the worker's queue apply where the producer has set none.
 */
export interface JobOptions {
  /**
   * The length of a job's lease in milliseconds, at least 100. If the worker does not extend the lease in
   * that time, another worker can take the job. `work` extends the lease for as long as the handler runs. If
   * both the producer and the worker set this option, the longer lease applies. Default 30,000.
   */
  readonly leaseMs?: Duration;
  /**
   * A job moves to the dead-letter queue when it has failed this often. Lost leases and shutdowns do not
   * count. Default 5.
   */
  readonly attempts?: number;
  /**
   * A job moves to the dead-letter queue when its lease has run out this often, as it does when the worker
   * crashes. With 1, a job is not run again after a crash. Default: `attempts` or 4, whichever is greater.
   */
  readonly maxLostLeases?: number;
  /**
   * The delay before a failed job is retried: a fixed number of milliseconds, or an exponential backoff.
   * Default: the worker's `retryMs`.
   */
  readonly backoff?: Duration | Backoff;
  /**
   * An attempt in `work` may take this many milliseconds. Then `job.signal` aborts. The attempt fails when
   * the handler returns, or after another `leaseMs` if the handler is still running. Default: no limit. For a
   * job from `take`, the limit only aborts the signal.
   *
   * Smalti cannot stop a handler that ignores its signal or blocks the event loop. Its attempt fails too, and
   * {@link WorkOptions.onTimeLimit} decides whether the handler still counts against `concurrency`.
   */
  readonly timeLimitMs?: Duration;
}

/** The options that only a producer sets, on its queue or on `put`. */
export interface ProducerOptions {
  /**
   * Jobs with a higher priority are always taken first, so they can starve lower ones. The range is 0 to
   * 1,023. Default 0.
   */
  readonly priority?: number;
  /**
   * The job's final status and result are retained for this many milliseconds after the job has completed or
   * was cancelled. `WorkQueue.result` works only if they are retained. Default 0.
   *
   * A queue retains at most 100,000 results and 64 MiB. Beyond either limit, the results that would expire
   * soonest are dropped.
   */
  readonly keepResultMs?: Duration;
}

const MIN_LEASE_MS = 100;
/** The stored form of a `maxDelayMs` of `Infinity`: a century. */
const UNLIMITED_DELAY_MS = 100 * 365 * 86_400_000;
export const MAX_COUNT = 2 ** 32 - 1;
/** The pause after a call that the group has not answered. */
export const RESEND_DELAY_MS = 1_000;
export const DEFAULT_BACKOFF: JobBackoff = { delayMs: 1_000, maxDelayMs: 300_000, jitterPercent: 0 };

type StoredOptions = JobTerms & JobExtras;
type GivenOptions = Required<JobOptions & ProducerOptions>;

/**
 * One row for each option that is stored with a job. An option that lacks a row, a stored field or a
 * documented type does not compile.
 */
const STORED_OPTIONS: {
  readonly [Name in keyof StoredOptions | keyof GivenOptions]: {
    /** `producer` if a worker or a schedule cannot set the option. */
    readonly setBy: Name extends keyof ProducerOptions ? 'producer' : 'anyone';
    /** Validates the option, and returns its stored form. */
    parse(where: string, option: string, value: GivenOptions[Name]): StoredOptions[Name];
  };
} = {
  leaseMs: { setBy: 'anyone', parse: (...given) => parseMs(...given, MIN_LEASE_MS) },
  attempts: { setBy: 'anyone', parse: parseCount },
  maxLostLeases: { setBy: 'anyone', parse: parseCount },
  backoff: { setBy: 'anyone', parse: (where, _, value) => parseBackoff(where, value) },
  timeLimitMs: { setBy: 'anyone', parse: (...given) => parseMs(...given, 1) },
  priority: { setBy: 'producer', parse: parsePriority },
  keepResultMs: { setBy: 'producer', parse: (...given) => parseMs(...given, 0) },
};

function optionsSetBy(setBy: 'producer' | 'anyone'): object {
  const rows = Object.entries(STORED_OPTIONS).filter(([, row]) => row.setBy === setBy);
  return Object.fromEntries(rows.map(([name]) => [name, true]));
}

export const JOB_OPTIONS = optionsSetBy('anyone') as OptionNames<JobOptions>;
export const PRODUCER_OPTIONS = optionsSetBy('producer') as OptionNames<ProducerOptions>;

/** The options of a job queue. */
export interface WorkQueueOptions<V> extends ValueOptions<V>, JobOptions, ProducerOptions {
  /**
   * The module `@opentelemetry/api`. Jobs then carry the trace context of their `put`, and `work` runs each
   * attempt in a child span of that context.
   *
   * The stored context includes baggage. If the context exceeds 1 KiB, only `traceparent` is stored. The
   * consumer span is named `process <queue>`, and is an error if the attempt fails, times out or loses its
   * lease. After `take`, pass {@link Job.traceContext} to `propagation.extract` yourself.
   */
  readonly telemetry?: JobTelemetry;
}

export const WORK_QUEUE_OPTIONS: OptionNames<WorkQueueOptions<unknown>> = {
  ...VALUE_OPTIONS,
  ...JOB_OPTIONS,
  ...PRODUCER_OPTIONS,
  telemetry: true,
};

/** A key of 1 to 256 bytes, or a function that returns such a key for each value. */
export type JobKey<V> = Name | ((value: V) => Name);

/** The options of `put` and `putAll`. */
export interface PutOptions<V = unknown> extends CallOptions, JobOptions, ProducerOptions {
  /** The jobs can be taken after this many milliseconds. Default 0. */
  readonly delayMs?: Duration;
  /**
   * The jobs can be taken from this date on: a `Date`, milliseconds since 1970, or an ISO text with a time
   * zone. A past date means now.
   */
  readonly runAt?: Time;
  /**
   * The job is due this many milliseconds after the last put with its `dedupKey`. The job has the value and
   * options of that last put, and keeps its original id. The key is held as with `dedupUntil: 'started'`, so
   * a put while the job is running adds one more job.
   */
  readonly debounceMs?: Duration;
  /**
   * Jobs with the same key, such as a tenant, run one at a time and in order. The queue's `keyConcurrency`
   * allows more at a time.
   *
   * A job keeps its turn through backoff and lost leases, until it completes, dies or is cancelled. A job
   * with `delayMs` joins the order of its key's jobs only when it is due and a worker asks for jobs.
   * Priorities do not reorder a key's jobs. Keys take turns, so a key with a million jobs delays another
   * key's job by at most `keyConcurrency` starts.
   */
  readonly key?: JobKey<V>;
  /**
   * The job is not added while another job holds the same deduplication key. In a `putAll` of several values,
   * this option must be a function that returns each value's key. A key that looks accidental, such as
   * `user:undefined`, causes a warning.
   */
  readonly dedupKey?: JobKey<V>;
  /**
   * Decides how long a job holds its deduplication key. A dead job that is requeued holds its deduplication
   * key again, unless it was put with `afterMs`.
   *
   * - With `finished`, the default, the key is held until the job completes, dies or is cancelled. So each
   *   key has at most one job that is waiting, delayed or running.
   * - With `started`, it is held until a worker takes the job. Use this for a job that must run again if the
   *   data that it works on changes while it runs. The next job with that deduplication key waits until the
   *   started job has finished. Only then does it join the order of the jobs with its `key`.
   * - Use `{ afterMs }` for throttling, and for repeating a `put` whose outcome is unknown.
   */
  readonly dedupUntil?:
    | 'finished'
    | 'started'
    | {
        /**
         * The key is held for this many milliseconds, rounded up to a second, whatever happens to the job.
         */
        readonly afterMs: Duration;
      };
  /**
   * Makes the jobs members of a batch. A handle from `batch.open()` or `job.batch` selects one run of the
   * batch. A name selects the newest run, or starts a new run if the newest has ended.
   *
   * If the jobs have a `dedupKey`, make `batch.run` a part of it, because a job that duplicates one of an
   * earlier run is never added to the new run. Neither `batch` nor `after` can be combined with `debounceMs`.
   * The reference covers [cancelled runs and other rare cases](docs/reference/jobs.md#puts-into-a-batch).
   */
  readonly batch?: string | Batch | undefined;
  /**
   * Holds the jobs until this batch has no unfinished member. Put the members first, or in the same
   * transaction. A name selects the newest run, even if it has ended.
   *
   * A held job is `delayed`, so it does not count in `waiting` or `oldestWaitingAt`, and `cancel` and `drain`
   * remove it. Its `delayMs` counts from the put, not from its release. Once released, the job joins its
   * queue, behind the other jobs of its `key`. The run then refuses further members.
   *
   * The reference covers [cancelled runs and cycles](docs/reference/jobs.md#puts-into-a-batch).
   */
  readonly after?: string | Batch | undefined;
  /**
   * Decides what happens to the jobs of this put if a member of the batch in `after` has failed. With `die`,
   * they move to the dead-letter queue. With `run`, they run anyway. Default `die`.
   *
   * A dead job that is requeued is held again by the same run. A cancelled member, or a dead one that was
   * removed, counts as failed permanently. In that case, put the held job again with `onBatchFailure: 'run'`
   * and `after: smalti.batch(name, { run: status.afterRun })`, or repeat the work in a new run.
   */
  readonly onBatchFailure?: 'die' | 'run';
  /**
   * A job moves to the dead-letter queue if no worker has taken it within this many milliseconds. The time
   * counts from the put, even if the job has `runAt`. If the deadline would pass before the job is due, the
   * put is refused. Default: no deadline.
   *
   * A job has started once a worker has taken it, even if that worker gives it back, so a deadline does not
   * limit retries. Requeuing a dead job clears its deadline. A job that has missed its deadline never starts.
   * The deadline also applies while the job waits for a batch, or its queue is paused. The group notices a
   * missed deadline within 250 ms, and moves up to 1,000 jobs to the dead-letter queue in each log entry.
   */
  readonly startWithinMs?: Duration;
  /**
   * Sets a deadline like {@link startWithinMs}, but as a date in one of the forms of `runAt`. If the date
   * has already passed, the job moves to the dead-letter queue, and a warning is logged. Default: no
   * deadline.
   */
  readonly startBy?: Time;
}

export const PUT_OPTIONS: OptionNames<PutOptions> = {
  ...CALL_OPTIONS,
  ...JOB_OPTIONS,
  ...PRODUCER_OPTIONS,
  delayMs: true,
  runAt: true,
  debounceMs: true,
  key: true,
  dedupKey: true,
  dedupUntil: true,
  batch: true,
  after: true,
  onBatchFailure: true,
  startWithinMs: true,
  startBy: true,
};

/**
 * Checks the options, and takes those that are not given from `base`.
 * @throws SmaltiError `BAD_OPTION`
 */
export function resolveJobTerms(where: string, options: JobOptions, base = NO_TERMS): JobTerms {
  return mergeOptions(where, options, base);
}

/**
 * Like {@link resolveJobTerms}, for the options that are stored with each job as its extras. If none of them
 * is set, it returns the `NO_EXTRAS` object itself.
 */
export function resolveJobExtras(
  where: string,
  options: JobOptions & ProducerOptions,
  base = NO_EXTRAS,
): JobExtras {
  const extras = mergeOptions(where, options, base);
  return Object.values(extras).some(Boolean) ? extras : NO_EXTRAS;
}

/** Returns `base` with the options that are given in place of its own. */
function mergeOptions<Stored extends Partial<StoredOptions>>(
  where: string,
  options: Partial<GivenOptions>,
  base: Stored,
): Stored {
  const stored: Record<string, unknown> = { ...base };
  for (const name of Object.keys(base) as (keyof StoredOptions)[]) {
    const value = options[name];
    if (value !== undefined) stored[name] = STORED_OPTIONS[name].parse(where, name, value as never);
  }
  return stored as Stored;
}

function parseCount(where: string, option: string, value: number): number {
  return wholeNumber(where, option, Math.min(value, MAX_COUNT), 1);
}

function parsePriority(where: string, option: string, value: number): number {
  const priority = wholeNumber(where, option, toNumber(where, option, value), 0);
  if (priority > MAX_PRIORITY) throw badOption(where, option, value, `at most ${MAX_PRIORITY}`);
  return priority;
}

/** @throws SmaltiError `BAD_OPTION` */
export function parseBackoff(where: string, backoff: Duration | Backoff): JobBackoff {
  if (typeof backoff !== 'object' || isTemporalDuration(backoff)) {
    const delayMs = parseMs(where, 'backoff', backoff, 0);
    return { delayMs, maxDelayMs: delayMs, jitterPercent: 0 };
  }
  const read = readOptions(`${where}: backoff`, backoff, { delayMs: true, maxDelayMs: true, jitter: true });
  const delayMs = parseMs(where, 'backoff.delayMs', read.delayMs, 0);
  const { maxDelayMs = Math.max(delayMs, DEFAULT_BACKOFF.maxDelayMs), jitter = 0 } = read;
  if (!(jitter >= 0 && jitter <= 1)) throw badOption(where, 'backoff.jitter', jitter, 'a number from 0 to 1');
  return {
    delayMs,
    maxDelayMs:
      toDuration(where, 'backoff.maxDelayMs', maxDelayMs) === Number.POSITIVE_INFINITY
        ? Math.max(delayMs, UNLIMITED_DELAY_MS)
        : parseMs(where, 'backoff.maxDelayMs', maxDelayMs, delayMs),
    jitterPercent: Math.round(100 * jitter),
  };
}

/**
 * Checks a duration, and rounds it up.
 * @throws SmaltiError `BAD_OPTION`
 */
export function parseMs(where: string, option: string, value: unknown, min: number): number {
  return wholeMs(where, option, toDuration(where, option, value), min);
}
