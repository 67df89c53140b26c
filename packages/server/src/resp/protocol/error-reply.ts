import type { ErrorCode } from '@smalti/core';
import { SmaltiError } from '@smalti/core';
import { failure, toLatin1 } from './reply.ts';

/** The errors for which a retry would fail again. */
const PERMANENT_CODES: ReadonlySet<ErrorCode> = new Set([
  'BAD_OPTION',
  'COMMAND_TOO_LARGE',
  'ENCODING',
  'REJECTED',
  'COMMAND_SKIPPED',
]);

/** The errors that consume the client's sequence number. */
const SEQUENCE_USED_CODES: ReadonlySet<ErrorCode> = new Set(['REJECTED', 'COMMAND_SKIPPED']);

/**
 * Returns the reply for a failed command: `-TRYAGAIN CODE …` if it was not applied and can be retried,
 * `-UNKNOWN CODE …` if it may have been applied, and `-ERR CODE …` if a retry would fail too. For a command
 * whose client sequence number is still unused, `-NOEXEC CODE …` replaces `-ERR`.
 */
export function errorReply(error: unknown, numbered = false): string {
  if (!(error instanceof SmaltiError)) {
    return failure(toLatin1(`ERR ${error instanceof Error ? error.message : String(error)}`));
  }
  const forGood = numbered && !SEQUENCE_USED_CODES.has(error.code) ? 'NOEXEC' : 'ERR';
  const word =
    error.outcome === 'unknown' ? 'UNKNOWN' : PERMANENT_CODES.has(error.code) ? forGood : 'TRYAGAIN';
  return failure(toLatin1(`${word} ${error.code} ${error.message}`));
}
