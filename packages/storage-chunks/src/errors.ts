import { type ChunkName, type Cursor, DiskError, SmaltiError, showCursor } from '@smalti/core';

/** Returns true if the error only means that the disk is full. */
export function isDiskFull(error: unknown): error is DiskError {
  return error instanceof DiskError && error.code === 'full';
}

/**
 * Creates the error `STORAGE_FULL`: the disk is full, or too many files are open. Nothing was done, and the
 * call can be retried.
 */
export function fullError(location: string, cause: DiskError): SmaltiError {
  const message = `no space is left at ${location} (${cause.message}): nothing was stored, and writes resume once space is free. Check free bytes, inodes and quotas`;
  return new SmaltiError('STORAGE_FULL', message, { retryable: true, cause, details: { location } });
}

/** Creates the fatal error `STORAGE_FAILED` for a disk failure. */
export function diskFailedError(location: string, cause: DiskError): SmaltiError {
  const message =
    `${location}: ${cause.path}: ${cause.message}. The state of the disk is unknown, so the checkpoints ` +
    'cannot be used. Check the device, then start the node again';
  return new SmaltiError('STORAGE_FAILED', message, { cause, details: { location, file: cause.path } });
}

/** Creates the error `STORAGE_CLOSED` for a call on a closed store. */
export function closedError(location: string): SmaltiError {
  return new SmaltiError('STORAGE_CLOSED', `the checkpoints at ${location} are closed`);
}

/**
 * Creates the error `STORAGE_CORRUPT` for a chunk whose name is not the hash of its bytes. Nothing was
 * stored.
 */
export function hashMismatch(name: ChunkName, actual: ChunkName): SmaltiError {
  const message = `a chunk was put as ${name}, but its content hashes to ${actual}: nothing was stored`;
  return new SmaltiError('STORAGE_CORRUPT', message, { details: { name, actual } });
}

/** Creates the error `STORAGE_RANGE` for the commit of an incomplete checkpoint. Nothing was changed. */
export function incompleteCheckpoint(
  anchor: Cursor,
  chunk: ChunkName,
  why: string,
  unreadable: readonly ChunkName[],
): SmaltiError {
  const message = `the checkpoint at ${showCursor(anchor)} is incomplete: chunk ${chunk} ${why}. Put the chunk, then commit again`;
  const parts = [...new Set([chunk, ...unreadable])];
  return new SmaltiError('STORAGE_RANGE', message, {
    retryable: true,
    details: { anchor, part: chunk, parts },
  });
}
