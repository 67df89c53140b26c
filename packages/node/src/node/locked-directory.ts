import { lstat } from 'node:fs/promises';
import { type DiskLock, SmaltiError } from '@smalti/core';
import { openDisk } from '@smalti/platform-node';

/** The lock of a node's directory, and the file that says who holds it. Its log store takes it too. */
export const NODE_LOCK = 'lock';

/** Lets others have a directory. */
export type Release = () => Promise<void>;

/**
 * Takes the lock of that name in a directory, and makes the directory if it is not there. Held until it is released, or
 * this process ends.
 *
 * @param user who else can hold it, for the message.
 * @throws SmaltiError `STORAGE_LOCKED`, `STORAGE_ACCESS`.
 */
export async function lockDirectory(directory: string, name: string, user: string): Promise<Release> {
  const disk = await openDisk(directory);
  const lock = await new Promise<DiskLock>((resolve, reject) => {
    disk.lock(name, (error, taken) => {
      if (error === null) return resolve(taken);
      const inUse = `${user} is using it (${error.message}); stop that one first`;
      const why = error.code === 'locked' ? inUse : `cannot be locked: ${error.message}`;
      const code = error.code === 'locked' ? 'STORAGE_LOCKED' : 'STORAGE_ACCESS';
      reject(new SmaltiError(code, `--data ${directory}: ${why}`, { cause: error }));
    });
  });
  return () => new Promise<void>((resolve) => lock.release(() => resolve()));
}

/**
 * What is in a directory, but for the files that are locked, which are always empty. Nothing if it is not there.
 *
 * @throws SmaltiError `STORAGE_ACCESS`.
 */
export async function contentOf(directory: string, setting = '--data'): Promise<readonly string[]> {
  if ((await lstat(directory).catch(() => null)) === null) return [];
  const disk = await openDisk(directory, { create: false });
  return await new Promise((resolve, reject) => {
    disk.list('', (error, names) => {
      if (error === null) return resolve(names);
      const message = `${setting} ${directory}: cannot be read: ${error.message}`;
      reject(new SmaltiError('STORAGE_ACCESS', message, { cause: error, details: { directory } }));
    });
  });
}
