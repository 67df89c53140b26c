import { type KvInteger, parseInteger } from '@smalti/keyspace';
import { failure } from '../reply.ts';
import type { Render } from './command.ts';

export const NOT_AN_INTEGER = failure('ERR value is not an integer or out of range');

const MAX = 2n ** 63n - 1n;
/** The most and the least seconds whose milliseconds have 64 bits. */
const MAX_SECONDS = MAX / 1_000n;

export type Unit = 'seconds' | 'milliseconds';

/** A time in milliseconds, or null if that is beyond 64 bits. */
export function toMilliseconds(time: KvInteger, unit: Unit): KvInteger | null {
  if (unit === 'milliseconds') return time;
  if (time > MAX_SECONDS || time < -MAX_SECONDS) return null;
  const milliseconds = BigInt(time) * 1_000n;
  const number = Number(milliseconds);
  return Number.isSafeInteger(number) ? number : milliseconds;
}

/** In how many milliseconds a value is to expire, more than 0; or the reply that says what is wrong with that. */
export function parseLifetime(text: string, unit: Unit, command: string): KvInteger | string {
  const amount = parseInteger(text);
  if (amount === null) return NOT_AN_INTEGER;
  return (amount > 0 ? toMilliseconds(amount, unit) : null) ?? invalidExpiry(command);
}

/** Renders what became of a command that sets an expiry: the machine does not know by what name it was asked. */
export function expiringBy(command: string): Render {
  return (result, plain) => {
    const tooLate = result.kind === 'error' && result.message === 'ERR invalid expire time';
    return tooLate ? invalidExpiry(command) : plain(result);
  };
}

/** Redis' words for a time that is no time, or too far away. */
export function invalidExpiry(command: string): string {
  return failure(`ERR invalid expire time in '${command}' command`);
}

const MAX_NATURAL = 2 ** 32 - 1;

/** How many, 0 or more; or the reply that says that this is no such number. What is beyond 32 bits is as good as all. */
export function toNatural(
  text: string,
  problem = 'ERR value is out of range, must be positive',
): number | string {
  const number = parseInteger(text);
  return number === null || number < 0 ? failure(problem) : Math.min(Number(number), MAX_NATURAL);
}
