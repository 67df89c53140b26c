import { mkdir, readdir, rename, rm, rmdir } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { SmaltiError } from '@smalti/core';
import { IDENTITY_FILE } from '@smalti/core/steps';
import { retryFileCall, syncFolder } from '@smalti/platform-node';
import { ignoreInGit } from '@smalti/platform-node/internal';
import { refuseBuildOutput } from './build-output.ts';
import { exists } from './create.ts';
import { HELD_LOCK_FILE, NODE_FOLDERS, NODE_LOCK } from './layout.ts';
import { listDirectory, lockDirectory, type Release } from './lock.ts';

/* `smalti restore` and `smalti recover` build a data directory before a node starts in it. */

/** Describes the possible users of a restore's target directory, for the error message. */
const LOCK_HOLDER_TEXT = 'a node or another restore';

/**
 * Refuses a directory whose restore did not finish. Call this before the node touches the directory.
 * @throws SmaltiError `STORAGE_CORRUPT` saying what to do.
 */
export async function refuseUnfinished(data: string, setting = '--data'): Promise<void> {
  if (!(await isUnfinished(data))) return;
  const text =
    'holds an unfinished restore: run the same smalti restore or smalti recover command again, which starts over';
  throw new SmaltiError('STORAGE_CORRUPT', `${setting} ${resolve(data)}: ${text}`, { details: { data } });
}

/**
 * Refuses a directory that a restore is still building. Only an attempt to take the lock reveals a restore in
 * another container.
 * @throws SmaltiError `STORAGE_LOCKED`.
 */
export async function refuseRunningRestore(data: string): Promise<void> {
  // The attempt would create a missing lock file.
  if (!(await isUnfinished(data)) || !(await exists(join(data, HELD_LOCK_FILE)))) return;
  await (await lockDirectory(data, NODE_LOCK, 'smalti restore or smalti recover'))();
}

/**
 * Refuses a directory that is in use, lies in a build output, or contains anything but the leftovers of a
 * restore.
 * @throws SmaltiError `STORAGE_LOCKED`, `STORAGE_FOREIGN`, `BAD_OPTION`.
 */
export async function refuseUsed(data: string): Promise<void> {
  const found = await listDirectory(data);
  // Report a directory in use before checking its content. Do not create a lock file in a directory that has
  // none.
  if (found.includes(NODE_LOCK)) await (await lockDirectory(data, NODE_LOCK, LOCK_HOLDER_TEXT))();
  await refuseNonEmpty(data);
  await refuseBuildOutput(data, '--data');
}

async function refuseNonEmpty(data: string): Promise<void> {
  const names = (await listDirectory(data)).filter((name) => name !== NODE_LOCK);
  if (names.length === 0 || (await isUnfinished(data))) return;
  const shown = names.slice(0, 3).join(', ');
  const text = `is not empty (it contains ${shown}): a new node needs an empty directory, and existing data is never overwritten`;
  throw new SmaltiError('STORAGE_FOREIGN', `--data ${resolve(data)}: ${text}`, { details: { data } });
}

/** A directory that is being built, and is locked against other processes. */
export interface UnfinishedRestore {
  /** The temporary folder for the log. Checkpoints are written to their final location. */
  readonly log: string;
  readonly release: Release;
  /**
   * Replaces `release` after a failure: it also removes the contents, which must be closed, and the folders
   * that the restore has created.
   */
  discard(): Promise<void>;
}

/**
 * Starts building a directory, which must be empty or hold the leftovers of an earlier attempt. No node
 * starts in it until {@link finishRestore}.
 * @throws SmaltiError `STORAGE_LOCKED`, `STORAGE_FOREIGN`, `STORAGE_ACCESS`.
 */
export async function beginRestore(data: string, allowUnlockedDirectory = false): Promise<UnfinishedRestore> {
  const created: string[] = [];
  for (let at = resolve(data); at !== dirname(at) && !(await exists(at).catch(() => true)); at = dirname(at))
    created.push(at);
  const existing = new Set(await readdir(data).catch(() => []));
  const release = await lockDirectory(data, NODE_LOCK, LOCK_HOLDER_TEXT, allowUnlockedDirectory);
  try {
    // Check again under the lock: another process may have used the directory in the meantime.
    await refuseNonEmpty(data);
    const log = join(data, NODE_FOLDERS.unfinishedRestore);
    await mkdir(log, { recursive: true, mode: 0o700 });
    await syncFolder(data);
    await removeContents(data);
    for (const name of await readdir(log)) await rm(join(log, name), { recursive: true });
    const discard = async (): Promise<void> => {
      try {
        await removeContents(data);
        await rm(log, { recursive: true });
        // Only the files of the lock are left. Windows cannot remove an open one.
        for (const name of await readdir(data))
          if (!existing.has(name)) await rm(join(data, name)).catch(() => {});
      } finally {
        await release();
      }
      // A folder stays if another process has begun to use it.
      for (const folder of created) await rmdir(folder).catch(() => {});
    };
    return { log, release, discard };
  } catch (error) {
    await release();
    throw error;
  }
}

/** Keeps the lock, and the folder that marks the restore as unfinished. */
async function removeContents(data: string): Promise<void> {
  for (const name of await listDirectory(data))
    if (name !== NODE_FOLDERS.unfinishedRestore && name !== NODE_LOCK)
      await rm(join(data, name), { recursive: true });
}

/**
 * Turns the directory into a node's data directory. Its contents must be durable and closed, and its lock
 * must still be held.
 */
export async function finishRestore(data: string): Promise<void> {
  const log = join(data, NODE_FOLDERS.unfinishedRestore);
  const names = (await listDirectory(log)).filter((name) => name !== NODE_LOCK);
  // Move the `identity` file last: without it, the other files do not count as a log.
  for (const name of names.filter((each) => each !== IDENTITY_FILE))
    await retryFileCall(() => rename(join(log, name), join(data, name)));
  await syncFolder(data);
  if (names.includes(IDENTITY_FILE))
    await retryFileCall(() => rename(join(log, IDENTITY_FILE), join(data, IDENTITY_FILE)));
  await syncFolder(data);
  await rm(log, { recursive: true });
  await syncFolder(data);
  await ignoreInGit(data);
}

/** Returns true if a restore has begun in the directory, and has not finished. */
export function isUnfinished(data: string): Promise<boolean> {
  return exists(join(data, NODE_FOLDERS.unfinishedRestore));
}
