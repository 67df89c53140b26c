import { backoffMs, type Random } from '@smalti/core';
import type { JobBackoff } from '@smalti/keyspace/internal/wire';
import { type Duration, isTimestamp, millisecondsOf } from '../../calls/durations.ts';
import { warnOfIneffective } from '../model/ineffective-options.ts';
import { toFailure } from '../model/job-error.ts';
import { DEFAULT_BACKOFF } from '../model/job-options.ts';
import type { JobLease } from './job-lease.ts';

/** The option `retryMs` of a worker. */
export type RetryMs = number | ((attempt: number) => Duration);

/** A longer delay from `retryMs`, such as Infinity, is capped at this value, a century. */
const MAX_DELAY_MS = 100 * 365 * 86_400_000;

/**
 * Returns the delay after a failed attempt: by the job's own backoff, else by `retryMs`, else by the backoff
 * of the worker's queue.
 */
export function retryDelayMs(
  lease: JobLease,
  retryMs: RetryMs | undefined,
  ofQueue: JobBackoff | null,
): number {
  const { at, job, failures } = lease;
  const backoff = job.extras.backoff ?? (retryMs === undefined ? ofQueue : null);
  if (backoff !== null) return jobBackoffMs(at.client.random, backoff, failures);
  const defaultMs = jobBackoffMs(at.client.random, DEFAULT_BACKOFF, job.attempt - 1);
  let problem: string;
  try {
    const ms: unknown =
      typeof retryMs === 'function' ? millisecondsOf(retryMs(job.attempt)) : (retryMs ?? defaultMs);
    const isNumeric = typeof ms === 'number' || (typeof ms === 'string' && /\S/.test(ms));
    if (isNumeric && Number(ms) < 0) warnOfIneffective(at, 'negativeRetry');
    if (isNumeric && !Number.isNaN(Number(ms)) && !isTimestamp(Number(ms)))
      return Math.ceil(Math.min(Math.max(0, Number(ms)), MAX_DELAY_MS));
    problem = `returned ${String(ms)}, which is not a duration`;
  } catch (error) {
    problem = `threw ${toFailure(error).reason}`;
  }
  at.client.logger.warn(`${at.where}: retryMs ${problem}, so the job is retried after ${defaultMs} ms`);
  return defaultMs;
}

/** Returns the delay after this many earlier failures. */
export function jobBackoffMs(
  random: Pick<Random, 'next'>,
  { delayMs, maxDelayMs, jitterPercent }: JobBackoff,
  doublings: number,
): number {
  const fullMs = backoffMs(delayMs, doublings, Math.min(maxDelayMs, MAX_DELAY_MS));
  if (jitterPercent === 0) return fullMs;
  const share = (Math.min(jitterPercent, 100) / 100) * random.next();
  return Math.ceil(fullMs * (1 - share));
}
