import { lstat } from 'node:fs/promises';
import { type DiskLock, SmaltiError } from '@smalti/core';
import { openDisk } from '@smalti/platform-node';
import { unlockedError } from '@smalti/raft/internal';

/** Releases the lock on a directory. */
export type Release = () => Promise<void>;

/**
 * Takes the named lock in a directory, creating the directory if necessary. The lock is held until it is
 * released or this process exits.
 * @param user describes the other possible holders, for the error message.
 * @param mayBeWeak false to refuse a lock that processes in other containers do not see.
 * @throws SmaltiError `STORAGE_LOCKED`, `STORAGE_ACCESS`.
 */
export async function lockDirectory(
  directory: string,
  name: string,
  user: string,
  mayBeWeak = true,
): Promise<Release> {
  const disk = await openDisk(directory);
  const lock = await new Promise<DiskLock>((resolve, reject) => {
    disk.lock(name, (error, taken) => {
      if (error === null) return resolve(taken);
      const inUse = `${user} is using it (${error.message}); stop that process first`;
      const why = error.code === 'locked' ? inUse : `cannot be locked: ${error.message}`;
      const code = error.code === 'locked' ? 'STORAGE_LOCKED' : 'STORAGE_ACCESS';
      reject(new SmaltiError(code, `--data ${directory}: ${why}`, { cause: error }));
    });
  });
  const release = () => new Promise<void>((resolve) => lock.release(() => resolve()));
  if (mayBeWeak || lock.weakness === undefined) return release;
  await release();
  throw unlockedError(disk.location, lock.weakness);
}

/**
 * Lists a directory, except for the lock files, which are always empty. A missing directory gives an empty
 * list.
 * @throws SmaltiError `STORAGE_ACCESS`.
 */
export async function listDirectory(directory: string, setting = '--data'): Promise<readonly string[]> {
  if ((await lstat(directory).catch(() => null)) === null) return [];
  const disk = await openDisk(directory, { create: false, sync: 'pool' });
  return await new Promise((resolve, reject) => {
    disk.list('', (error, names) => {
      if (error === null) return resolve(names);
      const message = `${setting} ${directory}: cannot be read: ${error.message}`;
      reject(new SmaltiError('STORAGE_ACCESS', message, { cause: error, details: { directory } }));
    });
  });
}
