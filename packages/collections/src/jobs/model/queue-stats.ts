import type { QueueCounters, QueueView } from '@smalti/keyspace/wire';
import { dateOf } from '../../backend/keyspace-client.ts';
import type { Backend } from '../../backend/state-view.ts';
import type { ReadOptions } from '../../calls/call-options.ts';
import { parseJsonResult } from '../../calls/results.ts';
import { toText } from '../../calls/stored-text.ts';
import { StoredKey } from '../../keys/stored-key.ts';
import type { RateLimit } from '../../rate-limits/rate-limit.ts';
import type { DeadJobRetention } from './queue-settings.ts';

/** The numbers of a queue's jobs in each state, and its settings. */
export interface QueueStats {
  readonly name: string;
  /** The number of jobs that are due, including those that wait for another job, and those whose lease has expired. */
  readonly waiting: number;
  readonly delayed: number;
  readonly running: number;
  readonly dead: number;
  /** The time since which the oldest waiting job has been due, also if it waits for another job; null if none waits. */
  readonly oldestWaitingAt: Date | null;
  /**
   * Running totals of completed jobs, failed attempts and dead-lettered jobs. They restart at 0 when no job has ended for one to two
   * days.
   */
  readonly totals: QueueCounters;
  readonly paused: boolean;
  readonly rateLimit: RateLimit | null;
  readonly keyConcurrency: number;
  /** The number of stored schedules that feed the queue. It is absent if there is none. */
  readonly schedules?: number;
  /** The end of a pause that was set with `forMs`. This field and the following ones are absent while they are not set. */
  readonly pausedUntil?: Date;
  readonly queueConcurrency?: number;
  readonly keyRateLimit?: RateLimit;
  readonly keepDead?: DeadJobRetention;
}

export function statsOf(
  client: Backend,
  { name, waiting, delayed, running, dead, oldestWaitingAt, counters, settings, schedules }: QueueView,
): QueueStats {
  const { isPaused, rateLimit, rateWindowMs, keyConcurrency } = settings;
  const {
    pausedUntil,
    queueConcurrency,
    keyRateLimit,
    keyRateWindowMs = 0,
    deadMaxAgeMs,
    deadMaxJobs = -1,
  } = settings;
  const keepDead = {
    ...(deadMaxAgeMs ? { maxAgeMs: deadMaxAgeMs } : {}),
    ...(deadMaxJobs >= 0 ? { maxJobs: deadMaxJobs } : {}),
  };
  return {
    name: toText(name),
    waiting,
    delayed,
    running,
    dead,
    oldestWaitingAt: oldestWaitingAt === null ? null : dateOf(client, oldestWaitingAt),
    totals: counters,
    paused: isPaused,
    rateLimit: rateLimit === 0 ? null : { limit: rateLimit, windowMs: rateWindowMs },
    keyConcurrency,
    ...(schedules === undefined ? {} : { schedules }),
    ...(pausedUntil ? { pausedUntil: dateOf(client, pausedUntil) } : {}),
    ...(queueConcurrency ? { queueConcurrency } : {}),
    ...(keyRateLimit ? { keyRateLimit: { limit: keyRateLimit, windowMs: keyRateWindowMs } } : {}),
    ...(Object.keys(keepDead).length > 0 ? { keepDead } : {}),
  };
}

/** Yields all queues, or those that a schedule feeds, in the order of their names. */
export async function* queueViews(
  client: Backend,
  scheduled: boolean,
  options: ReadOptions,
): AsyncIterable<QueueView> {
  const at = new StoredKey(client, 'list of', scheduled ? 'schedules' : 'queues');
  for (let after: string | null = null; ; ) {
    const page: readonly QueueView[] = parseJsonResult(
      (await at.query({ op: 'queues', after, scheduled }, options)).result,
    );
    yield* page;
    after = page.at(-1)?.name ?? null;
    if (after === null) return;
  }
}
