/** A duration is a number of milliseconds, or a `Temporal.Duration` of days or smaller units. */
export type Duration = number | { readonly [Symbol.toStringTag]: 'Temporal.Duration' };

const CENTURY_MS = 100 * 365 * 86_400_000;
/** From this length, which is 31 years, up to a century, a collection takes a number for a timestamp. */
const MIN_TIMESTAMP_MS = 1e12;

/** Returns the milliseconds of a duration; `NaN` for one with weeks, months or years. */
export function millisecondsOf(duration: Duration): number {
  if (Object.prototype.toString.call(duration) !== '[object Temporal.Duration]') return duration as number;
  try {
    return (duration as unknown as { total(unit: string): number }).total('milliseconds');
  } catch {
    return Number.NaN;
  }
}

/**
 * Returns a TTL that a collection accepts. A framework's TTL of several decades means "forever", and is no
 * timestamp, so it becomes a century.
 */
export function storedTtl(ttlMs: number): number {
  const isTooLong = ttlMs >= MIN_TIMESTAMP_MS && (ttlMs < CENTURY_MS || ttlMs > Number.MAX_SAFE_INTEGER / 2);
  return isTooLong ? CENTURY_MS : ttlMs;
}
