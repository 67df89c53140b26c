import { readNamedFile } from './named-file.ts';
import { SETTINGS } from './schema.ts';
import { describeWeakLine, secretLines, withUnescaped } from './secret-lines.ts';
import { decodeText } from './text-encoding.ts';
import { UsageError } from './usage-error.ts';

/** The environment variable that holds the passwords if no file is given. */
const PASSWORD_VARIABLE = SETTINGS.password.variable;

const MAX_PASSWORDS = 8;
/**
 * The maximum password length in UTF-8 bytes. Such a password fits in an HTTP header, and in a command from a
 * Redis client that is not yet authenticated.
 */
const MAX_PASSWORD_BYTES = 4_096;
const PASSWORD_FILE_ADVICE = 'put a password in it, on a line of its own';

/**
 * Returns the passwords in `texts`, one per line. Comment lines are detected separately in each text, so an
 * element of an array may start with `#`.
 *
 * @param where the flag, option or variable.
 * @throws UsageError. The message never shows a password.
 */
export function parsePasswords(
  where: string,
  file: string | undefined,
  texts: string | readonly string[],
): readonly string[] {
  const passwords = [texts].flat().flatMap((text) => secretLines(text.split(/[\r\n]/)).secrets);
  if (passwords.length === 0)
    throw new UsageError(where, file, `contains no password: ${PASSWORD_FILE_ADVICE}`);
  for (const text of [texts].flat()) {
    const weakness = describeWeakLine(text, 'password');
    if (weakness !== null) throw new UsageError(where, file, weakness);
  }
  if (passwords.length > MAX_PASSWORDS) {
    const rule = `contains more than ${MAX_PASSWORDS} passwords: each line counts as one`;
    throw new UsageError(where, file, rule);
  }
  for (const [i, password] of passwords.entries()) {
    const problem = findProblem(password);
    if (problem !== null) throw new UsageError(where, file, `password ${i + 1} ${problem}`);
  }
  return withUnescaped(passwords);
}

/** Returns why a password is unusable or probably unintended; null if it is fine. */
function findProblem(password: string): string | null {
  const bytes = Buffer.byteLength(password);
  if (bytes > MAX_PASSWORD_BYTES) return `must have at most ${MAX_PASSWORD_BYTES} bytes, but has ${bytes}`;
  if (password.includes('\ufffd')) return 'is not valid UTF-8: save the file as UTF-8';
  if (/\p{Cc}/u.test(password)) return 'contains a control character: use printable characters only';
  return null;
}

/**
 * Like `parsePasswords`, for the bytes of a file.
 * @throws UsageError.
 */
export function decodePasswords(
  file: string,
  bytes: Uint8Array,
  where = '--password-file',
): readonly string[] {
  return parsePasswords(where, file, decodeText(bytes));
}

/**
 * Returns the passwords in the environment, if any. They apply if no file is given.
 * @throws UsageError.
 */
export function passwordsOfEnvironment(
  environment: Readonly<Record<string, string | undefined>> = process.env,
): readonly string[] {
  const value = environment[PASSWORD_VARIABLE];
  return value === undefined || value === '' ? [] : parsePasswords(PASSWORD_VARIABLE, undefined, value);
}

/**
 * Returns the password that a client sends: the first in the file, or else in the environment, or else null.
 * @throws UsageError.
 */
export function clientPassword(file: string | null): string | null {
  if (file === null) return passwordsOfEnvironment()[0] ?? null;
  return decodePasswords(file, readNamedFile('--password-file', file, PASSWORD_FILE_ADVICE))[0] ?? null;
}
