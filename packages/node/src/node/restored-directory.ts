import { access, mkdir, readdir, rename, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { SmaltiError } from '@smalti/core';
import { retryFileCall } from '@smalti/platform-node';
import { syncFolder } from '../service/index.ts';
import { contentOf, lockDirectory, NODE_LOCK, type Release } from './locked-directory.ts';

/*
 * Directories that are made before a node starts in them: by `smalti restore` and `smalti recover`.
 */

/** Where checkpoints are in the directory of a node. */
export const CHECKPOINTS = 'checkpoints';
/** As long as this folder is there, the directory is not restored yet. The log is made in it. */
const UNFINISHED = 'restore-unfinished';
/** What makes a directory that of a node. */
const IDENTITY = 'identity';
/** Who can use a directory into which a backup is to be restored. */
const USER = 'a node, or another restore,';

/**
 * Refuses a directory that was not made to the end. Called before a node does anything in it.
 *
 * @throws SmaltiError `STORAGE_CORRUPT` saying what to do.
 */
export async function refuseUnfinished(data: string, setting = '--data'): Promise<void> {
  if (!(await isUnfinished(data))) return;
  const text =
    'a backup was being restored into it and that was not finished: run the same smalti restore again, or smalti recover ' +
    'if it was that, which begins anew';
  throw new SmaltiError('STORAGE_CORRUPT', `${setting} ${resolve(data)}: ${text}`, { details: { data } });
}

/**
 * Refuses a directory that is in use, or in which there is anything but what is left of a restore.
 *
 * @throws SmaltiError `STORAGE_LOCKED`, `STORAGE_FOREIGN`.
 */
export async function refuseUsed(data: string): Promise<void> {
  const found = await contentOf(data);
  // Whose directory it is, is no matter while somebody works in it; and one that has no lock is left as it is.
  if (found.includes(NODE_LOCK)) await (await lockDirectory(data, NODE_LOCK, USER))();
  await refuseContent(data);
}

async function refuseContent(data: string): Promise<void> {
  const names = (await contentOf(data)).filter((name) => name !== NODE_LOCK);
  if (names.length === 0 || (await isUnfinished(data))) return;
  const shown = names.slice(0, 3).join(', ');
  const text = `is not empty, it has ${shown}: a new node gets an empty directory, and nothing is written over other data`;
  throw new SmaltiError('STORAGE_FOREIGN', `--data ${resolve(data)}: ${text}`, { details: { data } });
}

/** A directory in the making, which nobody else can use. */
export interface Unfinished {
  /** The folder for the log. Checkpoints go where they stay. */
  readonly log: string;
  readonly release: Release;
}

/**
 * Begins to make a directory, which is empty or has what is left of an earlier attempt. No node starts in it until
 * {@link finishRestore}.
 *
 * @throws SmaltiError `STORAGE_LOCKED`, `STORAGE_FOREIGN`, `STORAGE_ACCESS`.
 */
export async function beginRestore(data: string): Promise<Unfinished> {
  const release = await lockDirectory(data, NODE_LOCK, USER);
  try {
    // Again: somebody may have made it theirs since.
    await refuseContent(data);
    const log = join(data, UNFINISHED);
    await mkdir(log, { recursive: true, mode: 0o700 });
    await syncFolder(data);
    for (const name of await contentOf(data))
      if (name !== UNFINISHED && name !== NODE_LOCK) await rm(join(data, name), { recursive: true });
    for (const name of await readdir(log)) await rm(join(log, name), { recursive: true });
    return { log, release };
  } catch (error) {
    await release();
    throw error;
  }
}

/** Makes it the directory of a node. All that is in it is on disk, and closed, but for its lock, which is still held. */
export async function finishRestore(data: string): Promise<void> {
  const log = join(data, UNFINISHED);
  const names = (await contentOf(log)).filter((name) => name !== NODE_LOCK);
  // The identity comes last: without it there is no log, whatever else there is.
  for (const name of names.filter((each) => each !== IDENTITY))
    await retryFileCall(() => rename(join(log, name), join(data, name)));
  await syncFolder(data);
  await retryFileCall(() => rename(join(log, IDENTITY), join(data, IDENTITY)));
  await syncFolder(data);
  await rm(log, { recursive: true });
  await syncFolder(data);
}

async function isUnfinished(data: string): Promise<boolean> {
  return await access(join(data, UNFINISHED)).then(
    () => true,
    () => false,
  );
}
