/*
 * This file builds the error for a call that has failed, but may have changed data. Such an error must never
 * look safe to retry, because a retry could apply the change twice.
 */
import { type ErrorCode, SmaltiError } from '@smalti/core';

/** These codes promise that a write had no effect, so programs repeat it without reading `outcome`. */
const NO_EFFECT_CODES: ReadonlySet<ErrorCode> = new Set([
  'OFFLINE',
  'OVERTAKEN',
  'OVERLOADED',
  'OUT_OF_MEMORY',
  'OUT_OF_ORDER',
]);

/**
 * Returns the error for a write that may have taken effect. Its outcome is `unknown`, it is not retryable,
 * and its code does not promise the opposite. An error that already follows this rule is returned as it is.
 *
 * @param effect starts the message, and describes what may have been applied.
 */
export function withUnknownOutcome(
  error: SmaltiError,
  effect: string,
  errorClass: typeof SmaltiError = SmaltiError,
): SmaltiError {
  const { message, outcome, retryable, details, cause } = error;
  const code = NO_EFFECT_CODES.has(error.code) ? 'UNKNOWN_OUTCOME' : error.code;
  if (code === error.code && outcome === 'unknown' && !retryable) return error;
  return new errorClass(code, `${effect}: ${message}`, { outcome: 'unknown', details, cause });
}

/**
 * Awaits one command of a call that takes several. `changed` counts the items that the earlier commands have
 * changed.
 */
export async function awaitNextPart<T>(command: Promise<T>, changed: number): Promise<T> {
  try {
    return await command;
  } catch (error) {
    if (changed === 0 || !(error instanceof SmaltiError)) throw error;
    throw withUnknownOutcome(error, `the call has made ${changed} changes, but its next command failed`);
  }
}
