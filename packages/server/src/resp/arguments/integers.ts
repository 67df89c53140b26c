import type { KvInteger } from '@smalti/keyspace';
import { parseInteger } from '@smalti/keyspace/internal';
import type { Render } from '../context/command.ts';
import { failure } from '../protocol/reply.ts';

export const NOT_AN_INTEGER = failure('ERR value is not an integer or out of range');

const MAX_INT64 = 2n ** 63n - 1n;
/** The largest number of seconds, positive or negative, whose milliseconds fit into 64 bits. */
const MAX_SECONDS = MAX_INT64 / 1_000n;

export type Unit = 'seconds' | 'milliseconds';

/** Converts a time to milliseconds, or returns null if that overflows 64 bits. */
export function toMilliseconds(time: KvInteger, unit: Unit): KvInteger | null {
  if (unit === 'milliseconds') return time;
  if (time > MAX_SECONDS || time < -MAX_SECONDS) return null;
  const milliseconds = BigInt(time) * 1_000n;
  const number = Number(milliseconds);
  return Number.isSafeInteger(number) ? number : milliseconds;
}

/** Parses a positive TTL to milliseconds, or returns an error reply. */
export function parseTtl(text: string, unit: Unit, command: string): KvInteger | string {
  const amount = parseInteger(text);
  if (amount === null) return NOT_AN_INTEGER;
  return (amount > 0 ? toMilliseconds(amount, unit) : null) ?? invalidExpiry(command);
}

/**
 * Renders the result of a command that sets an expiry. It adds the command's name to an error, because the
 * state machine does not know that name.
 */
export function expiryRenderer(command: string): Render {
  return (result, plain) => {
    const tooLate = result.kind === 'error' && result.message === 'ERR invalid expire time';
    return tooLate ? invalidExpiry(command) : plain(result);
  };
}

/** Returns Redis's error for an invalid or overflowing expiry time. */
export function invalidExpiry(command: string): string {
  return failure(`ERR invalid expire time in '${command}' command`);
}

const MAX_NATURAL = 2 ** 32 - 1;

/**
 * Parses a non-negative count, or returns an error reply. The count is capped at 2^32 - 1, which in effect
 * means all.
 */
export function toNatural(
  text: string,
  problem = 'ERR value is out of range, must be positive',
): number | string {
  const number = parseInteger(text);
  return number === null || number < 0 ? failure(problem) : Math.min(Number(number), MAX_NATURAL);
}
