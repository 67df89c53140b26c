import { type Disk, DiskError } from '@smalti/core';
import {
  abandon,
  list,
  open,
  rename,
  type Steps,
  sync,
  syncDirectory,
  unlink,
  write,
} from '@smalti/core/steps';

/**
 * Removes a file if it exists. An earlier attempt may have removed it and then run out of space at a later
 * step.
 */
export function* removeFile(disk: Disk, path: string): Steps<void> {
  try {
    yield* unlink(disk, path);
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== 'missing') throw error;
  }
}

/**
 * Creates or replaces a small file atomically, by way of the temporary name `unfinished`. The contents are
 * durable on return, but the rename is durable only after the caller syncs the directory.
 *
 * @throws DiskError `full` if space ran out: nothing has changed, and the call can be retried. Any other
 * error is fatal.
 */
export function* putFile(disk: Disk, path: string, unfinished: string, bytes: Uint8Array): Steps<void> {
  const names = yield* list(disk);
  if (names.includes(unfinished)) yield* unlink(disk, unfinished);
  const file = yield* open(disk, unfinished, 'create');
  try {
    yield* write(file, 0, bytes);
    yield* sync(file);
  } finally {
    yield* abandon(file);
  }
  yield* rename(disk, unfinished, path);
}

/** Calls {@link putFile} and syncs the directory. Use it only while nothing relies on the previous file. */
export function* replaceFile(disk: Disk, path: string, unfinished: string, bytes: Uint8Array): Steps<void> {
  yield* putFile(disk, path, unfinished, bytes);
  yield* syncDirectory(disk);
}
