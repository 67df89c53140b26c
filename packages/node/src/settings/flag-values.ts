import type * as checks from './checks.ts';
import { UsageError } from './usage-error.ts';

/** The flags of a command line, by their names without dashes. */
export type Flags = Readonly<Record<string, unknown>>;

/**
 * Returns the checked value of a flag, or `otherwise` if it was not given.
 * @throws UsageError.
 */
export function readFlag<T>(flags: Flags, name: string, check: checks.Check<T>, otherwise: T): T {
  const value = flags[name];
  return value === undefined ? otherwise : checked(`--${name}`, value, check);
}

/**
 * @param isSecret keeps the value out of the message.
 * @throws UsageError that names where the value was given, and the rule.
 */
export function checked<T>(where: string, value: unknown, check: checks.Check<T>, isSecret = false): T {
  try {
    return check(value);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    const options = error.cause === undefined ? {} : { cause: error.cause };
    throw new UsageError(where, isSecret ? undefined : value, error.message, options);
  }
}
