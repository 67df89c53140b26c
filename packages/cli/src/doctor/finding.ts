import { DecodeError, SmaltiError } from '@smalti/core';
import { CopyFailed, StoreMismatch } from '@smalti/node/internal';

/** One observation of the doctor. */
export interface Finding {
  /** `damage` means that data is missing, corrupt or unreadable. `note` is harmless, but worth knowing. */
  readonly weight: 'damage' | 'note';
  /** The error code that a node would report. */
  readonly code: string;
  /** Says where the problem is, what it means, and what to do. */
  readonly message: string;
}

/** Stores report a lack of file descriptors as `STORAGE_FULL`. */
const READ_FAILURE_CODES: ReadonlySet<string> = new Set(['STORAGE_ACCESS', 'STORAGE_FAILED', 'STORAGE_FULL']);

/**
 * Returns true if a file could not be read. Its data may be intact, so nothing may be concluded from the
 * absence of that data.
 */
export function isReadFailure({ code }: Finding): boolean {
  return READ_FAILURE_CODES.has(code);
}

/** Converts an error of a store or node into a finding. Any other error is a bug, and is rethrown. */
export function toDamageFinding(error: unknown): Finding {
  if (error instanceof DecodeError)
    return damageFinding('STORAGE_CORRUPT', `the data is invalid: ${error.message}`);
  if (!(error instanceof SmaltiError)) throw error;
  // A misconfigured store or a full temporary folder is not data damage, so these errors are rethrown too.
  if (error instanceof StoreMismatch || error instanceof CopyFailed || error.code === 'PLUGIN_MISMATCH')
    throw error;
  return { weight: 'damage', code: error.code, message: error.message.replaceAll(/\s+/g, ' ') };
}

/** Creates a finding of damage from a code and a message. */
export function damageFinding(code: string, message: string): Finding {
  return { weight: 'damage', code, message };
}

export function noteFinding(code: string, message: string): Finding {
  return { weight: 'note', code, message };
}
