import type { Random } from '../ports/random.ts';

/** The timeout of a call that sets no `timeoutMs`, in milliseconds. */
export const DEFAULT_CALL_TIMEOUT_MS = 10_000;

/** Returns the delay of an exponential backoff: `firstMs`, doubled `failures` times, and at most `maxMs`. */
export function backoffMs(firstMs: number, failures: number, maxMs = Number.POSITIVE_INFINITY): number {
  // The exponent is capped, because 0 times Infinity is NaN.
  return Math.min(maxMs, firstMs * 2 ** Math.min(failures, 53));
}

/**
 * Returns a random delay between half of `ms` and all of it, so that nodes which failed together do not retry
 * together.
 */
export function withJitter(ms: number, random: Random): number {
  return ms * (0.5 + random.next() / 2);
}
