/** The address of a queue's page, and the texts that describe a queue on several pages. */
import type { QueueLimitsView, QueueSummary, Rate } from '@smalti/node/internal/view';
import { count, dateTime, duration, exactDuration, pluralize, relativeTime } from './format.ts';
import { formatBytes } from './format-bytes.ts';

/**
 * Returns the address of a queue's page.
 * @param selection a state, or the id of a job.
 */
export function queueLink({ encodedName }: Pick<QueueSummary, 'encodedName'>, selection = 'waiting'): string {
  return `#queues/${encodedName}/${selection}`;
}

/** Returns an empty string for a queue that is not paused. */
export function formatPause({ paused, pausedUntil }: QueueSummary, now: number): string {
  if (!paused) return '';
  return pausedUntil === null
    ? 'paused'
    : `paused, resumes ${relativeTime(Math.max(pausedUntil, now + 1), now)}`;
}

export function formatWorkers({ workers, mayHaveMoreWorkers }: QueueSummary): string {
  return workers === null ? 'unknown' : `${mayHaveMoreWorkers ? 'at least ' : ''}${count(workers)}`;
}

/** Describes each limit that is set. The type demands an entry for every limit. */
function limitFacts(limits: QueueLimitsView): Record<keyof QueueLimitsView, unknown> {
  const { queueConcurrency, rateLimit, keyConcurrency, keyRateLimit } = limits;
  const { maxJobs = null, maxAgeMs = null } = limits.keepDead ?? {};
  const rate = ({ limit, windowMs }: Rate): string =>
    `at most ${pluralize(limit, 'job')} in ${exactDuration(windowMs)}`;
  return {
    queueConcurrency: queueConcurrency && `at most ${pluralize(queueConcurrency, 'job')} at a time`,
    rateLimit: rateLimit && rate(rateLimit),
    keyConcurrency: keyConcurrency !== 1 && `${count(keyConcurrency)} jobs at a time for each key`,
    keyRateLimit: keyRateLimit && `${rate(keyRateLimit)} for each key`,
    keepDead: [
      maxJobs !== null && `keeps at most ${pluralize(maxJobs, 'dead job')}`,
      maxAgeMs !== null && `keeps dead jobs for ${exactDuration(maxAgeMs)}`,
    ],
  };
}

export function describeQueue(queue: QueueSummary, now: number): string[] {
  const { oldestWaitingAt, pausedUntil } = queue;
  if (queue.bytes === 0) return ['The queue is empty, and is not listed until a program puts a job into it.'];
  return [
    oldestWaitingAt === null
      ? 'No job is waiting'
      : `The oldest job has waited ${duration(Math.max(0, now - oldestWaitingAt))}`,
    pausedUntil && `paused until ${dateTime(pausedUntil)}`,
    `workers: ${formatWorkers(queue)}`,
    `${formatBytes(queue.bytes)} of memory`,
    ...Object.values(limitFacts(queue)).flat(),
  ].filter((fact) => typeof fact === 'string');
}
