import {
  type QueueCounters,
  type QueueLimitsView,
  type QueueView,
  queueLimitsView,
} from '@smalti/keyspace/internal/wire';
import { dateOf } from '../../backend/keyspace-client.ts';
import type { Backend } from '../../backend/state-view.ts';
import type { ReadOptions } from '../../calls/call-options.ts';
import { parseJson } from '../../calls/results.ts';
import { toText } from '../../calls/stored-text.ts';
import { StoredKey } from '../../keys/stored-key.ts';
import type { QueueLimitStats } from './queue-settings.ts';

/** The numbers of a queue's jobs in each state, and its settings. */
export interface QueueStats extends QueueLimitStats {
  readonly name: string;
  /**
   * The number of jobs that are due, including those that wait for an earlier job of their `key` or
   * `dedupKey`, and those whose lease has expired. A job is counted within 250 ms of becoming due, even in an
   * idle group without workers. An autoscaler can therefore use this number to start the first worker.
   */
  readonly waiting: number;
  /**
   * The number of jobs that wait for their due time, for a retry, for `keyRateLimit` to allow them, or for a
   * batch.
   */
  readonly delayed: number;
  readonly running: number;
  readonly dead: number;
  /**
   * The time since which the oldest waiting job has been due, also if it waits for another job; null if none
   * waits.
   */
  readonly oldestWaitingAt: Date | null;
  /**
   * Running totals of completed jobs, failed attempts and dead-lettered jobs. They restart at 0 when no job
   * has ended for one to two days.
   */
  readonly totals: QueueCounters;
  readonly paused: boolean;
  /** The number of stored schedules that put jobs into the queue. It is absent if there is none. */
  readonly schedules?: number;
  /** The end of a pause that was set with `forMs`. It is absent at other times. */
  readonly pausedUntil?: Date;
}

export function toQueueStats(
  client: Backend,
  { name, waiting, delayed, running, dead, oldestWaitingAt, counters, settings, schedules }: QueueView,
): QueueStats {
  const { isPaused, pausedUntil } = settings;
  const { rateLimit, keyConcurrency, ...optional } = queueLimitsView(settings);
  return {
    name: toText(name),
    waiting,
    delayed,
    running,
    dead,
    oldestWaitingAt: oldestWaitingAt === null ? null : dateOf(client, oldestWaitingAt),
    totals: counters,
    paused: isPaused,
    rateLimit,
    keyConcurrency,
    ...(schedules === undefined ? {} : { schedules }),
    ...(pausedUntil ? { pausedUntil: dateOf(client, pausedUntil) } : {}),
    ...withoutNulls(optional),
  };
}

/**
 * Drops the properties that are null, at any depth. The result's type demands a field in `QueueLimitStats`
 * for every limit.
 */
function withoutNulls(limits: object): Partial<Pick<QueueLimitStats, keyof QueueLimitsView>> {
  return JSON.parse(JSON.stringify(limits, (_, value) => value ?? undefined));
}

/** Yields all queues, or those that a schedule feeds, in the order of their names. */
export async function* queueViews(
  client: Backend,
  scheduled: boolean,
  options: ReadOptions,
): AsyncIterable<QueueView> {
  const at = new StoredKey(client, 'list of', scheduled ? 'schedules' : 'queues');
  for (let after: string | null = null; ;) {
    const page: readonly QueueView[] = parseJson(
      (await at.query({ op: 'queues', after, scheduled }, options)).result,
    );
    yield* page;
    after = page.at(-1)?.name ?? null;
    if (after === null) return;
  }
}
