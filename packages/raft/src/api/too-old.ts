import { SmaltiError } from '@smalti/core';

const TOO_OLD = 'too-old';

/** Returns the error for an entry or a checkpoint that only newer code can read. */
export function tooOldError(code: 'MACHINE_FAILED' | 'STORAGE_VERSION', why: string): SmaltiError {
  const text = `${why}. The node's code is too old for its group: upgrade this node`;
  return new SmaltiError(code, text, { details: { reason: TOO_OLD } });
}

export function isTooOldError(error: unknown): error is SmaltiError {
  return error instanceof SmaltiError && error.details.reason === TOO_OLD;
}
