import { lstat, readdir, rm, rmdir, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import {
  CHECKPOINTS,
  DIVERGED,
  DIVERGED_FILE,
  lockDirectory,
  MACHINE_STATE,
  NODE_LOCK,
  type Release,
} from '@smalti/node/internal';
import { retryFileCall } from '@smalti/platform-node';
import { FileName, logName, nodeId } from './layout.ts';
import type { Marker } from './marker.ts';

/** The names of the log store's files. */
export const LOG_FILES =
  /^(?:wal-\d{10}\.log|identity|identity\.new|hard-state|node-record|node-record\.new|machine(?:\.new)?|store\.json(?:\.new)?|log\.db.*|lock|\.smalti-lock.*)$/;
/** The log store's files, and those that a node keeps beside them. A log store refuses to start over among leftovers. */
const NODE_FILES = new RegExp(
  `${LOG_FILES.source}|^(?:audit\\.jsonl|archive\\.json|restored|node-id|last-open)(?:\\.new)?$`,
);
/** The names of the checkpoint store's files. */
const CHECKPOINT_FILES =
  /^(?:(?:pack|index)-\d{10}|manifest-\d{16}|manifest\.new|identity|identity\.new|store\.json(?:\.new)?|checkpoints\.db.*|lock|\.smalti-lock.*)$/;
/** The folders in a node's directory, with the names of their files. */
const FOLDERS = new Map([
  [CHECKPOINTS, CHECKPOINT_FILES],
  [DIVERGED, DIVERGED_FILE],
]);
/** The lock keeps this file open, and Windows cannot delete an open file, so the file is removed after the lock is released. */
const HELD_LOCK_FILE = `.smalti-${NODE_LOCK}`;

/**
 * Removes only the files that `start` and its nodes created, by name. Other files stay, and links are not followed. The marker file, which
 * identifies the directory as created by `start`, is removed
 * last, so that an interrupted run can be repeated. Returns the paths that were left.
 * @throws SmaltiError `STORAGE_LOCKED` if one of the nodes is running, since a node can outlive the `smalti start` process that launched
 * it. Nothing is removed then.
 */
export async function removeMade(directory: string, { nodes }: Marker): Promise<string[]> {
  const ids = Array.from({ length: nodes }, (_, at) => nodeId(at + 1));
  const kept = await whileLocked(directory, ids, () => removeNodeData(directory, ids));
  for (const id of ids) {
    const folder = join(directory, id);
    if (await isFolder(folder)) {
      await removeFile(join(folder, HELD_LOCK_FILE));
      await removeIfEmpty(folder);
    }
    await removeFile(join(directory, logName(id)));
  }
  await removeFile(join(directory, FileName.key));
  await removeFile(join(directory, FileName.token));
  await removeFile(join(directory, `${FileName.marker}.new`));
  await removeFile(join(directory, FileName.marker));
  return kept;
}

/** Runs `work` while it holds the locks of the nodes' directories. */
async function whileLocked<T>(directory: string, ids: readonly string[], work: () => Promise<T>): Promise<T> {
  const held: Release[] = [];
  try {
    for (const id of ids) {
      const folder = join(directory, id);
      if (await isFolder(folder)) held.push(await lockDirectory(folder, NODE_LOCK, 'a node'));
    }
    return await work();
  } finally {
    for (const release of held) await release();
  }
}

/** Removes the logs and checkpoints of the nodes, and returns the paths of other files in their directories. */
async function removeNodeData(directory: string, ids: readonly string[]): Promise<string[]> {
  const kept: string[] = [];
  for (const id of ids) {
    // Only the state machine knows the names of its files.
    const state = join(directory, id, MACHINE_STATE);
    if ((await isFolder(join(directory, id))) && (await isFolder(state)))
      await rm(state, { recursive: true });
    for (const [folder, files] of FOLDERS)
      for (const name of await removeStore(join(directory, id, folder), files))
        kept.push(join(id, folder, name));
    for (const name of await removeStore(join(directory, id), NODE_FILES, HELD_LOCK_FILE)) {
      // The files left in those folders have already been added to the list.
      if (!FOLDERS.has(name)) kept.push(join(id, name));
    }
  }
  return kept;
}

async function removeIfEmpty(folder: string): Promise<void> {
  if ((await readdir(folder)).length === 0) await retryFileCall(() => rmdir(folder));
}

async function isFolder(path: string): Promise<boolean> {
  return (await lstat(path).catch(() => null))?.isDirectory() ?? false;
}

/** Removes the files of a store, except `held`, and returns the names of the files that do not belong to the store. */
async function removeStore(directory: string, files: RegExp, held?: string): Promise<string[]> {
  const found = await lstat(directory).catch(() => null);
  if (found === null) return [];
  if (!found.isDirectory()) return ['.'];
  const kept: string[] = [];
  for (const name of await readdir(directory)) {
    if (name === held) continue;
    if (files.test(name) && (await removeFile(join(directory, name)))) continue;
    kept.push(name);
  }
  await removeIfEmpty(directory);
  return kept;
}

/** Removes a file. Returns false if the path exists and is not a regular file. */
async function removeFile(path: string): Promise<boolean> {
  const found = await lstat(path).catch(() => null);
  if (found === null) return true;
  if (!found.isFile()) return false;
  await retryFileCall(() => unlink(path));
  return true;
}
