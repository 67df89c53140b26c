/* Warnings about options that are valid, but do not do what their author probably expects. */
import { effectiveTerms, type JobBackoff, type JobTerms, NO_TERMS } from '@smalti/keyspace/wire';
import { type WarningSubject, warnOnce } from '../../calls/warnings.ts';
import type { StoredKey } from '../../keys/stored-key.ts';
import type { JobOptions } from './job-options.ts';

/** Every timestamp since 2001 is larger than this, which as a delay is 31 years. */
export const MIN_TIMESTAMP_MS = 1e12;

/**
 * Warns if the default of `maxDelayMs` shortens a delay before the job's attempts are used up.
 *
 * @param given the option as it was passed, and `stored` its stored form.
 */
export function warnOfCappedBackoff(
  at: WarningSubject,
  given: JobOptions['backoff'],
  stored: JobBackoff | null,
  terms: JobTerms,
): void {
  if (stored === null || typeof given !== 'object' || given.maxDelayMs != null) return;
  const { attempts } = effectiveTerms(terms, NO_TERMS);
  if (stored.delayMs * 2 ** (attempts - 2) > stored.maxDelayMs)
    warnOnce(
      at,
      'maxDelayMs',
      () =>
        `the backoff of ${stored.delayMs} ms stops doubling at ${stored.maxDelayMs} ms, the default of backoff.maxDelayMs; set maxDelayMs, which may be Infinity`,
    );
}

export function warnOfTimestamp(at: WarningSubject, delayMs: number, option = 'delayMs'): void {
  if (delayMs >= MIN_TIMESTAMP_MS)
    warnOnce(
      at,
      option,
      () =>
        `${option} is ${delayMs}, which is more than 30 years; if that is a timestamp, subtract Date.now()`,
    );
}

/** The checked options of a put that decide when its jobs may start. Dates are calendar time. */
interface StartWindow {
  readonly delayMs: number;
  readonly runAt: number | null;
  readonly startWithin: number | null;
  readonly startBy: number | null;
}

/**
 * Warns if a job's deadline passes before the job is due. That depends on a clock, so the put is not refused.
 */
export function warnOfEarlyDeadline(
  at: StoredKey,
  { delayMs, runAt, startWithin, startBy }: StartWindow,
  isDebounced: boolean,
): void {
  if (startWithin === null && startBy === null) return;
  const { client } = at;
  const time = client.time();
  const now = time === null ? client.clock.wallNow() : time - (client.leadMs?.() ?? 0);
  const date = (ms: number): string => new Date(ms).toJSON();
  const warn = (pair: string, why: string): void =>
    warnOnce(
      at,
      pair,
      () =>
        `a job will die without running, because ${why}; set startBy to the time at which the job is due, plus how late it may start`,
    );
  const delay = isDebounced ? 'debounceMs' : 'delayMs';
  if (startWithin !== null && runAt !== null && now + startWithin <= runAt)
    warn(
      'runAt startWithinMs',
      `startWithinMs (${startWithin}) counts from the put, and ends before runAt (${date(runAt)})`,
    );
  else if (startBy !== null && startBy <= now) warn('startBy', `startBy (${date(startBy)}) has passed`);
  else if (startBy !== null && startBy <= now + delayMs)
    warn(`${delay} startBy`, `startBy (${date(startBy)}) passes before ${delay} (${delayMs}) ends`);
}

const WARNINGS_BY_OPTION = {
  retryMs:
    'both backoff and retryMs are set: backoff applies to the jobs that are put with it, and retryMs to the others; set only one',
  timeLimitMs: 'timeLimitMs has no effect on a job from take(); use work(), or enforce the limit yourself',
  backoff:
    'job.retry() without a delay retries at once, and ignores backoff; pass the delay, or throw in work()',
  negativeRetry:
    'retryMs returned a negative number, which retries at once; to end a job without a retry, throw UnrecoverableError',
  keepResultMs:
    "the result of a job is dropped, because the job was put without keepResultMs; the option of the worker's queue does not apply, so set it for the producer",
  result: 'the result of a job is dropped, because the job was put without keepResultMs',
  limit: 'a limit is null, which leaves the stored limit as it is; pass false to remove the limit',
};

export function warnOfIneffective(at: WarningSubject, option: keyof typeof WARNINGS_BY_OPTION): void {
  warnOnce(at, option, () => WARNINGS_BY_OPTION[option]);
}
