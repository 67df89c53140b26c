import { DiskError, SmaltiError } from '@smalti/core';

const REPAIR_ADVICE =
  'The log cannot be trusted beyond that point. If a majority of the nodes have their data, move the ' +
  'directory aside: the node then rejoins as a new incarnation and fetches the log from its peers. Otherwise, ' +
  'restore the group from a backup. Do not put back an older copy of the directory: it lacks entries that ' +
  'this node has acknowledged';

/** Creates the fatal error `STORAGE_CORRUPT` for damage in one of the store's files. `offset` is in bytes. */
export function corrupt(
  location: string,
  file: string,
  offset: number,
  what: string,
  cause?: unknown,
): SmaltiError {
  const facts = { details: { location, file, offset }, ...(cause === undefined ? {} : { cause }) };
  return new SmaltiError(
    'STORAGE_CORRUPT',
    `${location}/${file}, byte ${offset}: ${what}. ${REPAIR_ADVICE}`,
    facts,
  );
}

/** Returns true if the error only means that the disk is full. */
export function isDiskFull(error: unknown): error is DiskError {
  return error instanceof DiskError && error.code === 'full';
}

/**
 * Creates the error `STORAGE_FULL`: the disk is full, or too many files are open. The write was not applied
 * and can be retried.
 */
export function fullError(location: string, cause: DiskError): SmaltiError {
  const message = `no space is left at ${location} (${cause.message}): the write was refused, and writes resume once space is free. Check free bytes, inodes and quotas`;
  const facts = { retryable: true, details: { location }, cause };
  return new SmaltiError('STORAGE_FULL', message, { ...facts, outcome: 'not-applied' });
}

/** Creates the fatal error `STORAGE_FAILED` for a disk failure. */
export function diskFailedError(location: string, cause: DiskError): SmaltiError {
  const message =
    `${location}: ${cause.path}: ${cause.message}. The state of the disk is unknown, so this node must stop. ` +
    'Check the device, then start the node again';
  return new SmaltiError('STORAGE_FAILED', message, {
    cause,
    outcome: 'unknown',
    details: { location, file: cause.path },
  });
}

/** Creates the error `STORAGE_CLOSED` for a call on a closed store or log. */
export function closedError(location: string): SmaltiError {
  return new SmaltiError('STORAGE_CLOSED', `the log at ${location} is closed`, { outcome: 'not-applied' });
}

/** Creates the error `STORAGE_RANGE` for an attempt to prune past the last entry. Nothing was changed. */
export function outOfRange(index: number, last: number): SmaltiError {
  const message = `the log cannot be pruned up to ${index}: its last entry is ${last}`;
  return new SmaltiError('STORAGE_RANGE', message, { details: { index, last } });
}
