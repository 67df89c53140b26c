import { readFileSync } from 'node:fs';
import { decodeText } from '../service/index.ts';
import { SETTINGS } from './schema.ts';
import { secretLines, withUnescaped } from './secret-lines.ts';
import { UsageError } from './usage-error.ts';

/** The variable that holds the passwords where no file is named. */
const PASSWORD_VARIABLE = SETTINGS.password.variable;

const MAX_PASSWORDS = 8;
/** Of UTF-8: a header of HTTP carries that, and so does a Redis client that has yet to log in. */
const MAX_BYTES = 4_096;
const ADVICE = 'write a password into it, as a line of its own';

/**
 * Returns the passwords in texts that have one on each line. Each text has its own comments, so an element of an array may start with `#`.
 *
 * @param where the flag, option or variable. @throws UsageError. It never shows a password.
 */
export function passwordsIn(
  where: string,
  file: string | undefined,
  texts: string | readonly string[],
): readonly string[] {
  const passwords = [texts].flat().flatMap((text) => secretLines(text.split(/[\r\n]/)).secrets);
  if (passwords.length === 0) throw new UsageError(where, file, `holds no password: ${ADVICE}`);
  if (passwords.length > MAX_PASSWORDS) {
    throw new UsageError(where, file, `holds more than ${MAX_PASSWORDS} passwords: one a line is accepted`);
  }
  for (const [i, password] of passwords.entries()) {
    const problem = problemOf(password);
    if (problem !== null) throw new UsageError(where, file, `password ${i + 1} ${problem}`);
  }
  return withUnescaped(passwords);
}

/** What no client could send, or nobody means. */
function problemOf(password: string): string | null {
  const bytes = Buffer.byteLength(password);
  if (bytes > MAX_BYTES) return `must have at most ${MAX_BYTES} bytes, and has ${bytes}`;
  if (password.includes('\ufffd')) return 'holds characters that are not UTF-8: save it as UTF-8';
  if (/\p{Cc}/u.test(password)) return 'holds a control character: write one that can be typed';
  return null;
}

/** The same, of the bytes of a file as people save them. @throws UsageError. */
export function passwordsOf(file: string, bytes: Uint8Array, where = '--password-file'): readonly string[] {
  return passwordsIn(where, file, decodeText(bytes));
}

/** What is accepted where no file is named: what the environment says, or nothing. @throws UsageError. */
export function passwordsOfEnvironment(
  environment: Readonly<Record<string, string | undefined>> = process.env,
): readonly string[] {
  const value = environment[PASSWORD_VARIABLE];
  return value === undefined || value === '' ? [] : passwordsIn(PASSWORD_VARIABLE, undefined, value);
}

/** The password that a client sends: the first of the file, else of the environment, else null. @throws UsageError. */
export function clientPassword(file: string | null): string | null {
  const passwords = file === null ? passwordsOfEnvironment() : passwordsOf(file, read(file));
  return passwords[0] ?? null;
}

function read(file: string): Uint8Array {
  try {
    return readFileSync(file);
  } catch (error) {
    const reason = (error as NodeJS.ErrnoException).code ?? String(error);
    throw new UsageError('--password-file', file, `cannot be read (${reason}); ${ADVICE}`);
  }
}
