import type { OptionNames } from '@smalti/core-internal';
import type { Rate } from '@smalti/keyspace/internal/wire';
import type { Duration } from '../calls/durations.ts';
import {
  badOption,
  readOptions,
  toDuration,
  toNumber,
  wholeMs,
  wholeNumber,
} from '../calls/option-checks.ts';

/** A rate: at most `limit` units in `windowMs` milliseconds. */
export interface RateLimit {
  /** Each window allows this many units, from 1 to 4,294,967,295. */
  readonly limit: number;
  /** A window lasts this many milliseconds. A fraction is rounded up. */
  readonly windowMs: Duration;
}

const RATE_LIMIT_OPTIONS: OptionNames<RateLimit> = { limit: true, windowMs: true };
export const MAX_UNITS = 2 ** 32 - 1;

/**
 * Checks a rate.
 * @throws SmaltiError `BAD_OPTION`
 */
export function parseRateLimit(where: string, given: RateLimit): Rate {
  const read = readOptions(where, given, RATE_LIMIT_OPTIONS);
  const limit = wholeNumber(where, 'limit', toNumber(where, 'limit', read.limit), 1);
  if (limit > MAX_UNITS) throw badOption(where, 'limit', limit, `at most ${MAX_UNITS}`);
  return { limit, windowMs: wholeMs(where, 'windowMs', toDuration(where, 'windowMs', read.windowMs), 1) };
}
