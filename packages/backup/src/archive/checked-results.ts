/*
 * Checks of the results of an archive plugin. Retention deletes by a listing, and a restore trusts an
 * object's absence.
 */
import { type ArchiveObject, type ByteRange, type CheckpointArchive, SmaltiError } from '@smalti/core';
import { isBytes, isThenable, wrongResult } from '@smalti/core/internal';

/**
 * @throws SmaltiError `ARCHIVE_FAILED` unless the result of `get` is null, or bytes that can be the range.
 */
export function checkGetResult(archive: CheckpointArchive, result: unknown, range: ByteRange | null): void {
  if (result === null) return;
  if (!isBytes(result)) throw pluginError(archive, 'get', result, 'a Uint8Array, or null for a missing key');
  // A range from offset 0 only bounds the size of an object that is read whole.
  if (range !== null && range.offset > 0 && result.length > range.length)
    throw pluginError(archive, 'get', result, `the ${range.length} bytes of the range, not ${result.length}`);
}

/** @throws SmaltiError `ARCHIVE_FAILED` unless the result of `list` is iterable. */
export function requireIterable<T>(archive: CheckpointArchive, listing: T): T {
  const isObject = typeof listing === 'object' && listing !== null;
  if (isObject && (Symbol.asyncIterator in listing || Symbol.iterator in listing)) return listing;
  // An unhandled rejection would end the process before the error below is reported.
  if (isThenable(listing)) listing.then(undefined, () => {});
  throw pluginError(archive, 'list', listing, 'an async iterable, as an async generator function does');
}

/** @throws SmaltiError `ARCHIVE_FAILED` unless an item of a listing is an object under the prefix. */
export function checkListedObject(archive: CheckpointArchive, object: ArchiveObject, prefix: string): void {
  if (typeof object?.key !== 'string')
    throw pluginError(archive, 'list', object, 'objects with a key and bytes');
  const { key, bytes, storedAt = 0 } = object;
  if (!key.startsWith(prefix))
    throw pluginError(archive, 'list', key, `whole keys that start with ${prefix}`);
  if (!Number.isSafeInteger(bytes) || bytes < 0)
    throw pluginError(archive, 'list', bytes, 'a number in bytes');
  if (storedAt !== null && !Number.isFinite(storedAt.valueOf()))
    throw pluginError(archive, 'list', storedAt, 'a number of milliseconds in storedAt');
}

/** The error is not retryable, because the next attempt would run the same code. */
function pluginError(
  archive: CheckpointArchive,
  method: string,
  result: unknown,
  expected: string,
): SmaltiError {
  const { message, details } = wrongResult(`${method} of ${archive.descriptor.name}`, result, expected);
  return new SmaltiError('ARCHIVE_FAILED', `${archive.location}: ${message}`, { details });
}
