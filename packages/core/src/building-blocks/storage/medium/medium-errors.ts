import { DecodeError } from '../../../codec/byte-reader.ts';
import { InvariantError } from '../../../errors/invariant.ts';
import { messageOf, SmaltiError } from '../../../errors/smalti-error.ts';
import { DiskError } from '../../../ports/disk.ts';
import type { LogMedium } from './log-medium.ts';

/**
 * Converts an error of a storage backend (medium) to the store error described in `LogMedium`. `storeOver`
 * does this itself. Call this function directly in a medium that runs in another thread, where error classes
 * do not survive the thread boundary.
 *
 * @param method names the call that failed, such as `commit`.
 */
export function storageErrorOf(error: unknown, location: string, method?: string): SmaltiError {
  if (error instanceof SmaltiError) return error;
  const message = (error instanceof Error ? error.message : String(error)).replace(
    /^invariant violated: /,
    '',
  );
  const facts = { cause: error, details: { location } };
  if (error instanceof DiskError && error.code === 'full') {
    const text = `no space is left at ${location} (${message}): the write was refused, and writes resume once space is free. Check free bytes, inodes and quotas`;
    return new SmaltiError('STORAGE_FULL', text, { ...facts, retryable: true, outcome: 'not-applied' });
  }
  if (error instanceof InvariantError || error instanceof DecodeError) {
    const text =
      `${location} is corrupt (${message}). If a majority of the nodes have their data, move it aside: the node ` +
      'then rejoins as a new incarnation and fetches the log from its peers. Otherwise, restore the group from ' +
      'a backup';
    return new SmaltiError('STORAGE_CORRUPT', text, facts);
  }
  const advice = isOutOfSpace(error)
    ? "The disk is full: free some space, then start the node again. To resume without a restart, the store must undo the failed write and throw a DiskError with the code 'full'"
    : 'Check the device, then start the node again';
  const text = `${location}: ${method === undefined ? '' : `${method} failed: `}${message}. The state of the storage is unknown, so this node must stop. ${advice}`;
  return new SmaltiError('STORAGE_FAILED', text, { ...facts, outcome: 'unknown' });
}

/**
 * Returns true if the error of a file system or a database means a full disk. Such an error is still fatal:
 * the store may have left half a record, and its next start would discard all acknowledged writes behind that
 * record.
 */
export function isOutOfSpace(error: unknown): boolean {
  const { code, cause } = Object(error);
  const texts = [code, error, cause].map(messageOf);
  return texts.some((text) =>
    /^full$|ENOSPC|EDQUOT|_FULL\b|no space left|disk is full|quota exceeded/i.test(text),
  );
}

/** Closes a medium. Everything acknowledged is already durable, so an error can be ignored. */
export function closeQuietly(medium: Pick<LogMedium, 'close'>): Promise<void> {
  try {
    return Promise.resolve(medium.close()).catch(() => {});
  } catch {
    return Promise.resolve();
  }
}

/** Returns the error for a store or log that is closed. */
export function closedError(what: string): SmaltiError {
  return new SmaltiError('STORAGE_CLOSED', `${what} is closed`, { outcome: 'not-applied' });
}
