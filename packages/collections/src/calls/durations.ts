/*
 * A timestamp from 2001 to 2065 lies between these bounds, which as durations are 31 and 95 years. A longer
 * duration, such as a century or `Number.MAX_SAFE_INTEGER`, is a common way to write "forever".
 */
const MIN_TIMESTAMP_MS = 1e12;
const MAX_TIMESTAMP_MS = 3e12;

/** Returns true if a number that should be a duration is a timestamp. */
export function isTimestamp(ms: number): boolean {
  return ms >= MIN_TIMESTAMP_MS && ms < MAX_TIMESTAMP_MS;
}
