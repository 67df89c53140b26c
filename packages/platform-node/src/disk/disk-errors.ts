import { DiskError, type DiskErrorCode } from '@smalti/core';
import { explainDenial } from '../permission-model.ts';

/**
 * Error codes for a temporary lack of resources, such as file descriptors. The call had no effect, and the
 * disk is not at fault.
 */
const RESOURCE_ERROR_CODES: ReadonlySet<string> = new Set([
  'EMFILE',
  'ENFILE',
  'ENOMEM',
  'ENOBUFS',
  'EAGAIN',
  'EINTR',
]);

/**
 * The error codes that Windows returns while a virus scanner, an indexer or a backup program has the file
 * open.
 */
const BUSY_ERROR_CODES: ReadonlySet<string> = new Set(['EPERM', 'EBUSY', 'EACCES']);

const DISK_CODE_BY_ERRNO: Readonly<Record<string, DiskErrorCode>> = {
  ENOSPC: 'full',
  EDQUOT: 'full',
  EFBIG: 'full',
  ENOENT: 'missing',
  EEXIST: 'exists',
  ENOTEMPTY: 'exists',
  EACCES: 'denied',
  EPERM: 'denied',
  EROFS: 'denied',
  ENOTDIR: 'denied',
  EISDIR: 'denied',
  // The path or file system does not allow the operation, but the device may be healthy.
  EBUSY: 'denied',
  EINVAL: 'denied',
  ELOOP: 'denied',
  ENAMETOOLONG: 'denied',
  ENOSYS: 'denied',
  ENOTSUP: 'denied',
  EOPNOTSUPP: 'denied',
  ETXTBSY: 'denied',
  EXDEV: 'denied',
};

/** Returns true if the call had no effect and may succeed when retried. */
export function isResourceError(error: Error): boolean {
  return RESOURCE_ERROR_CODES.has((error as NodeJS.ErrnoException).code ?? '');
}

/** True if the call may have failed only because another program has the file open. */
export function mayBeBusy(error: Error): boolean {
  return BUSY_ERROR_CODES.has((error as NodeJS.ErrnoException).code ?? '');
}

/** Translates a system error. Any error that is not known to be harmless becomes `io`. */
export function toDiskError(error: Error, path: string): DiskError {
  const denial = explainDenial(error);
  if (denial !== null) return new DiskError('denied', path, denial, error);
  const { code = '' } = error as NodeJS.ErrnoException;
  const meaning = isResourceError(error) ? 'full' : (DISK_CODE_BY_ERRNO[code] ?? 'io');
  return new DiskError(meaning, path, error.message, error);
}

/**
 * Translates the error of a failed fsync. Even a lack of resources becomes `io`, because written data may
 * have been lost.
 */
export function toSyncError(error: Error, path: string): DiskError {
  return isResourceError(error) ? new DiskError('io', path, error.message, error) : toDiskError(error, path);
}
