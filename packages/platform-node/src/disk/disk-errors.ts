import { DiskError, type DiskErrorCode } from '@smalti/core';

/**
 * What the process or the system lacks for the moment, such as descriptors. Nothing was done, and the disk has nothing to do
 * with it.
 */
const LACKING: ReadonlySet<string> = new Set(['EMFILE', 'ENFILE', 'ENOMEM', 'ENOBUFS', 'EAGAIN', 'EINTR']);

/** What Windows returns while a virus scanner, an indexer or a backup program has the file open. */
const BUSY: ReadonlySet<string> = new Set(['EPERM', 'EBUSY', 'EACCES']);

const CODES: Readonly<Record<string, DiskErrorCode>> = {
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
  // What this path or this file system does not allow, as good as the device may be.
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

/** True if the same call can succeed later, and nothing has happened. */
export function isLacking(error: Error): boolean {
  return LACKING.has((error as NodeJS.ErrnoException).code ?? '');
}

/** True if the call may have failed only because another program has the file open. */
export function mayBeBusy(error: Error): boolean {
  return BUSY.has((error as NodeJS.ErrnoException).code ?? '');
}

/** What an error of the system means. What is not known to be harmless is `io`. */
export function toDiskError(error: Error, path: string): DiskError {
  const { code = '' } = error as NodeJS.ErrnoException;
  const meaning = isLacking(error) ? 'full' : (CODES[code] ?? 'io');
  return new DiskError(meaning, path, error.message, error);
}

/** What a sync that failed means: after whatever error, what was written may be gone. */
export function toSyncError(error: Error, path: string): DiskError {
  return isLacking(error) ? new DiskError('io', path, error.message, error) : toDiskError(error, path);
}
