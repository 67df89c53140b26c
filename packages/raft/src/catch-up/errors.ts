import { SmaltiError } from '@smalti/core';

/** Returns the message of any thrown value. It never throws. */
export function errorMessage(error: unknown): string {
  try {
    return String(error instanceof Error ? error.message : error);
  } catch {
    return 'an unprintable value';
  }
}

/** The error for a refused strategy request. Nothing has changed. */
export function refusedError(
  strategy: string,
  reason: string,
  details: Readonly<Record<string, unknown>> = {},
): SmaltiError {
  return new SmaltiError('SYNC_REFUSED', `${strategy}: ${reason}`, { details: { strategy, ...details } });
}

/** The error for using a context, or an object from it, after its sync provider or session has ended. */
export function revokedError(strategy: string, owner: string, use: string): SmaltiError {
  const text = `${strategy}: the ${owner} has ended, but its context's ${use} was used: stop when the signal is aborted`;
  return new SmaltiError('CONTEXT_REVOKED', text, { details: { strategy, owner, use } });
}

/** The error for a failed session. */
export function cannotSyncError(
  strategy: string,
  sessionNumber: number,
  why: string,
  cause?: unknown,
): SmaltiError {
  return new SmaltiError('CANNOT_SYNC', `${strategy}: ${why}`, {
    retryable: true,
    cause,
    details: { strategy, epoch: sessionNumber },
  });
}
