import { readFileSync } from 'node:fs';
import { explainDenial } from '@smalti/platform-node/internal';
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

/**
 * Reads the file that a flag names.
 * @throws UsageError with `advice`.
 */
export function readNamedFile(flag: string, file: string, advice: string): Uint8Array {
  try {
    return readFileSync(file);
  } catch (error) {
    throw new UsageError(flag, file, whyUnreadable(error, advice));
  }
}

export const IS_DIRECTORY_TEXT =
  'it is a directory, which Docker creates if the source of a mounted file is missing';

/**
 * Describes a failure to read a file.
 * @param advice applies unless the error has a more specific cause.
 */
export function whyUnreadable(error: unknown, advice: string): string {
  const { code, message } = error as NodeJS.ErrnoException;
  const causes: Readonly<Record<string, string>> = {
    EISDIR: IS_DIRECTORY_TEXT,
    EACCES: `user ${process.getuid?.() ?? 'of this process'} lacks the permission: check the owner and the mode of the file and of its directories`,
  };
  return `cannot be read (${code ?? message}); ${explainDenial(error) ?? causes[code ?? ''] ?? advice}`;
}
