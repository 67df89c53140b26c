/* Warnings about options that are valid, but do not do what their author probably expects. */

import { effectiveTerms, type JobBackoff, type JobTerms, NO_TERMS } from '@smalti/keyspace/internal/wire';
import { isTemporalDuration } from '../../calls/durations.ts';
import { type WarningSubject, warnOnce } from '../../calls/warnings.ts';
import type { JobOptions } from './job-options.ts';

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
  if (stored === null || typeof given !== 'object' || isTemporalDuration(given) || given.maxDelayMs != null)
    return;
  const { attempts } = effectiveTerms(terms, NO_TERMS);
  if (stored.delayMs * 2 ** (attempts - 2) > stored.maxDelayMs)
    warnOnce(
      at,
      'maxDelayMs',
      () =>
        `the backoff of ${stored.delayMs} ms stops doubling at ${stored.maxDelayMs} ms, the default of backoff.maxDelayMs; set maxDelayMs, which may be Infinity`,
    );
}

const WARNINGS_BY_OPTION = {
  retryMs:
    'both backoff and retryMs are set: backoff applies to the jobs that are put with it, and retryMs to the others; set only one',
  negativeRetry:
    'retryMs returned a negative number, which retries at once; to end a job without a retry, throw UnrecoverableError',
  keepResultMs:
    "the result of a job is dropped, because the job was put without keepResultMs; the option of the worker's queue does not apply, so set it for the producer",
  result: 'the result of a job is dropped, because the job was put without keepResultMs',
};

export function warnOfIneffective(at: WarningSubject, option: keyof typeof WARNINGS_BY_OPTION): void {
  warnOnce(at, option, () => WARNINGS_BY_OPTION[option]);
}
