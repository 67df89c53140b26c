import type { CallOptions, ReadOptions } from '../../calls/call-options.ts';
import type { Changed } from '../../calls/results.ts';
import type { Name } from '../../calls/stored-text.ts';
import type { PutResult } from '../model/put.ts';
import type {
  Interval,
  SetScheduleOptions,
  StoredScheduleEntry,
  StoredScheduleInfo,
} from './schedule-types.ts';
import type { FedQueue } from './stored-schedule-calls.ts';
import { withCron } from './with-cron.ts';

/**
 * The stored schedules of a queue. The group puts a job with a schedule's value at each occurrence, even
 * while no process that has set the schedule or works on the queue is running. The schedule's id is the `key`
 * of its jobs.
 *
 * - The runs of one schedule do not overlap unless you raise the queue's `keyConcurrency`.
 * - The leader computes the occurrences with its own time zone data, and logs the warnings, each kind at most
 *   once a minute.
 * - Schedules that are due at one instant are fired up to 200 at a time, between other writes. With
 *   `missed: 'skip'`, `graceMs` must be longer than it takes to fire them all, or the last ones are skipped.
 * - While memory is full, `pause` and `resume` work, and jobs are put within the
 *   [memory reserve](docs/reference/memory.md#the-reserve). When the reserve is used up, occurrences are
 *   delayed, and count as missed after `graceMs`.
 * - A ticket needs `put` and `work` on the queue.
 */
export class StoredSchedules<V> {
  readonly #queue: FedQueue<V>;

  /** Instances are created by `WorkQueue`. */
  constructor(queue: FedQueue<V>) {
    this.#queue = queue;
  }

  /**
   * Creates or replaces a schedule. `changed` is false if an identical schedule was already stored. A paused
   * schedule stays paused.
   *
   * An id has up to 256 bytes, and a value up to 1 MiB. The queue's options apply as they do to `put`. A
   * value that `get` has returned is not transformed again. A `get` followed by a `set` is not atomic, so the
   * last `set` wins.
   *
   * @example
   * ```ts
   * import type { Collections } from 'smalti';
   *
   * declare const smalti: Collections;
   * const digests = smalti.queue<{ user: string }>('digests');
   * await digests.schedules.set('ada', '0 8 * * *', { user: 'ada' }, { timeZone: 'Europe/London' });
   * ```
   */
  set(id: Name, expression: string | Interval, value: V, options: SetScheduleOptions = {}): Promise<Changed> {
    return withCron((cron) => cron.setSchedule(this.#queue, { id, expression, value }, options));
  }

  /**
   * Checks all schedules, and then sets them in order, with up to 250 schedules in each write. The call is
   * not atomic, but is safe to repeat.
   */
  setAll(
    schedules: Iterable<StoredScheduleEntry<V, string | Interval>>,
    options: CallOptions = {},
  ): Promise<Changed> {
    return withCron((cron) => cron.setSchedules(this.#queue, schedules, options));
  }

  /**
   * Returns a schedule with its options and recent runs; undefined if it does not exist. The options include
   * those that came from the queue.
   */
  get(id: Name, options: ReadOptions = {}): Promise<StoredScheduleInfo<V> | undefined> {
    return withCron((cron) => cron.getSchedule(this.#queue, id, options));
  }

  /** Yields the schedules in the order of their ids. It reads them in pages, not from one snapshot. */
  list(options: ReadOptions = {}): AsyncIterableIterator<StoredScheduleInfo<V>> {
    const queue = this.#queue;
    return queue.at.iterate(options, async function* (read) {
      yield* await withCron((cron) => cron.listSchedules(queue, read));
    });
  }

  /**
   * Stops a schedule from putting jobs. The jobs that it has already put stay in the queue. `changed` is
   * false if the schedule was already paused. {@link runNow} still works.
   *
   * @throws SmaltiError `REJECTED` if the schedule does not exist.
   */
  pause(id: Name, options: CallOptions = {}): Promise<Changed> {
    return withCron((cron) => cron.setPaused(this.#queue.at, id, true, options));
  }

  /**
   * Continues a paused schedule with its next occurrence in the future. Occurrences that have passed get no
   * job whatever `missed` is, and are not listed as skipped.
   *
   * @throws SmaltiError `REJECTED` if the schedule does not exist.
   */
  resume(id: Name, options: CallOptions = {}): Promise<Changed> {
    return withCron((cron) => cron.setPaused(this.#queue.at, id, false, options));
  }

  /** Removes one schedule or several, but not the jobs that they have put. */
  delete(ids: Name | readonly Name[], options: CallOptions = {}): Promise<Changed> {
    return withCron((cron) => cron.deleteSchedules(this.#queue.at, ids, options));
  }

  /**
   * Puts a job for the schedule now, whatever its `overlap` is, and returns the job's `id` as `put` does. The
   * job waits for earlier runs, and the schedule's regular times do not change.
   *
   * @throws SmaltiError `REJECTED` if the schedule does not exist.
   */
  runNow(id: Name, options: CallOptions = {}): Promise<PutResult> {
    return withCron((cron) => cron.runNow(this.#queue.at, id ?? '', options));
  }
}
