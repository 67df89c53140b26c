// This file recognizes Temporal values by their tags, so it needs neither the global `Temporal` nor its
// types.
import { tagOf } from '@smalti/core-internal';

/**
 * A duration is a number of milliseconds, or a `Temporal.Duration` without months and years. A day counts as
 * 24 hours.
 */
export type Duration = number | { readonly [Symbol.toStringTag]: 'Temporal.Duration' };

/**
 * A point in time is a `Date`, a `Temporal.Instant` or `Temporal.ZonedDateTime`, a number of milliseconds
 * since 1970, or an ISO 8601 text with a time zone.
 */
export type Time =
  Date | number | string | { readonly [Symbol.toStringTag]: 'Temporal.Instant' | 'Temporal.ZonedDateTime' };

const DAY_MS = 86_400_000;
const YEAR_MS = 365 * DAY_MS;
const AVERAGE_YEAR_MS = 365.25 * DAY_MS;
/** The fields of a `Temporal.Duration` that have a fixed length. */
const UNIT_MS = {
  weeks: 7 * DAY_MS,
  days: DAY_MS,
  hours: 3_600_000,
  minutes: 60_000,
  seconds: 1_000,
  milliseconds: 1,
  microseconds: 1e-3,
  nanoseconds: 1e-6,
};

/*
 * A timestamp from 2001 to 2065 lies between these bounds, which as durations are 31 and 95 years. A longer
 * duration, such as a century or `Number.MAX_SAFE_INTEGER`, is a common way to write "forever", and so is a
 * whole number of years.
 */
const MIN_TIMESTAMP_MS = 1e12;
const MAX_TIMESTAMP_MS = 3e12;

/** Returns true if a number that should be a duration is a timestamp. */
export function isTimestamp(ms: number): boolean {
  if (!(ms >= MIN_TIMESTAMP_MS && ms < MAX_TIMESTAMP_MS) || ms % YEAR_MS === 0) return false;
  // Four average years are whole days, and end at a New Year's Day such as that of 2030.
  return ms % AVERAGE_YEAR_MS !== 0 || ms % DAY_MS === 0;
}

export function isTemporalDuration(value: unknown): value is Exclude<Duration, number> {
  return typeof value === 'object' && tagOf(value) === 'Temporal.Duration';
}

/**
 * Returns the milliseconds of a `Temporal.Duration`, and any other value as it is. A duration with months or
 * years has no fixed length, so it is returned as it is too.
 */
export function millisecondsOf<T>(value: T): T | number {
  if (!isTemporalDuration(value)) return value;
  const field = (name: string): number => Reflect.get(value as object, name);
  if (field('years') !== 0 || field('months') !== 0) return value;
  return Object.entries(UNIT_MS).reduce((sum, [unit, ms]) => sum + field(unit) * ms, 0);
}

/** Returns the `Date` of an exact Temporal time, and any other value as it is. */
export function dateOfTemporal<T>(value: T): T | Date {
  const tag = tagOf(value);
  const isExact = tag === 'Temporal.Instant' || tag === 'Temporal.ZonedDateTime';
  return isExact ? new Date(Reflect.get(value as object, 'epochMilliseconds')) : value;
}
