import { DiskError, InvariantError, SmaltiError } from '@smalti/core';

/** SQLite's primary result codes. */
const Code = { busy: 5, readOnly: 8, corrupt: 11, full: 13, cannotOpen: 14, noDatabase: 26 } as const;

/** Returns the primary SQLite result code of an error, or 0 if it has none. */
function codeOf(error: unknown): number {
  return ((error as { readonly errcode?: number }).errcode ?? 0) & 0xff;
}

/**
 * Extended result codes of a read-only connection that cannot create, grow, lock or map the `-shm` file:
 * `SQLITE_CANTOPEN`, and `SQLITE_IOERR_SHMOPEN`, `_SHMSIZE`, `_SHMLOCK` and `_SHMMAP`.
 */
const WAL_INDEX_CODES: ReadonlySet<number | undefined> = new Set([Code.cannotOpen, 4618, 4874, 5130, 5386]);

/**
 * True if SQLite failed because it cannot keep its index of the write-ahead log in a file, as on a full disk.
 */
export function lacksWalIndex(error: unknown): boolean {
  return WAL_INDEX_CODES.has((error as { readonly errcode?: number }).errcode);
}

/** Returns true if the error only means that the disk is full. */
export function isDiskFull(error: unknown): boolean {
  return error instanceof DiskError && error.code === 'full';
}

/** Translates an SQLite or Node.js error for `storeOver`, which treats unrecognized errors as fatal. */
export function translateError(error: unknown, file: string): unknown {
  const { message, code } = error as NodeJS.ErrnoException;
  if (code === 'ENOSPC' || code === 'EDQUOT') return new DiskError('full', file, message, error);
  const facts = { cause: error, details: { file } };
  switch (codeOf(error)) {
    case Code.full:
      return new DiskError('full', file, message, error);
    case Code.corrupt:
      return new InvariantError(message);
    case Code.noDatabase: {
      const text = `${file} is not a SQLite database, or its header is damaged. If it belongs to another program, give the node a file of its own`;
      return new SmaltiError('STORAGE_CORRUPT', text, facts);
    }
    case Code.busy: {
      const text = `${file} is in use by another store, in this process or another process. Two nodes cannot share a file`;
      return new SmaltiError('STORAGE_LOCKED', text, facts);
    }
    case Code.readOnly:
    case Code.cannotOpen: {
      const text = `${file}: ${message}. Check the permissions of the file and its directory`;
      return new SmaltiError('STORAGE_ACCESS', text, facts);
    }
    default:
      return error;
  }
}
