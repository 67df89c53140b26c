import { readNamedFile } from './named-file.ts';
import { SETTINGS } from './schema.ts';
import { describeWeakLine, NEW_SECRET_ADVICE, secretLines } from './secret-lines.ts';
import { decodeText } from './text-encoding.ts';
import { UsageError } from './usage-error.ts';

/** The environment variable that holds the token if no file is given. */
const TOKEN_VARIABLE = SETTINGS.adminToken.variable;

const MIN_LENGTH = 16;
const MAX_LENGTH = 1_024;

/**
 * Returns the admin token from the file, or else from the environment, or else null. The token is not taken
 * from the command line, which every user of the machine can read.
 * @throws UsageError. The message never shows the token.
 */
export function adminToken(
  flag: string,
  file: string | null,
  environment: Readonly<Record<string, string | undefined>> = process.env,
): string | null {
  if (file !== null) return readTokenFile(flag, file);
  const value = environment[TOKEN_VARIABLE];
  return value === undefined || value === '' ? null : checkToken(TOKEN_VARIABLE, undefined, value);
}

/** @throws UsageError. The message never shows the token. */
export function readTokenFile(flag: string, file: string): string {
  return checkToken(flag, file, decodeText(readNamedFile(flag, file, NEW_SECRET_ADVICE)));
}

/**
 * Parses a token given on the command line. Only the nodes can decide whether the token is correct.
 * @throws UsageError.
 */
export function parseTokenArgument(flag: string, given: string): string {
  const token = withoutComments(given);
  if (!PRINTABLE.test(token))
    throw new UsageError(flag, undefined, `must be a token, but ${describeFlaw(token)}`);
  return token;
}

/** The characters that an HTTP header can carry. */
const PRINTABLE = /^[!-~]+$/;

/**
 * Returns the admin token in a text, without comments and surrounding whitespace.
 *
 * @param shown the file that the text came from, for the error message.
 * @throws UsageError. The message never shows the token.
 */
export function checkToken(where: string, shown: string | undefined, text: string): string {
  const token = withoutComments(text);
  const isRight = token.length >= MIN_LENGTH && token.length <= MAX_LENGTH && PRINTABLE.test(token);
  const weakness = isRight ? describeWeakLine(text, 'password') : null;
  if (weakness !== null) throw new UsageError(where, shown, weakness);
  if (isRight) return token;
  const rule = `must contain a token of ${MIN_LENGTH} to ${MAX_LENGTH} printable characters without spaces`;
  throw new UsageError(where, shown, `${rule}, but ${describeFlaw(token)}`);
}

function withoutComments(text: string): string {
  return secretLines(text.split(/[\r\n]/)).secrets.join('\n');
}

/** Describes what is wrong with a token, without revealing it. */
function describeFlaw(token: string): string {
  if (token === '') return 'is empty';
  if (/[\r\n]/.test(token)) return 'has more than one line';
  if (/\s/.test(token)) return 'contains whitespace';
  if (!PRINTABLE.test(token)) return 'contains characters that are not printable ASCII';
  return `has ${token.length} characters`;
}
