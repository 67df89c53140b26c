import { lstat, readdir, rm, rmdir, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import {
  DIVERGED_FILE,
  HELD_LOCK_FILE,
  isCheckpointFile,
  isLogFile,
  isNodeFile,
  lockDirectory,
  NODE_FILES,
  NODE_FOLDERS,
  NODE_LOCK,
  type Release,
} from '@smalti/node/internal';
import { retryFileCall } from '@smalti/platform-node';
import { FileName, logName, nodeId } from './layout.ts';
import type { Marker } from './marker.ts';

/** The folders in a node's directory, each with the test for its own files. */
const FOLDERS = new Map<string, (name: string) => boolean>([
  [NODE_FOLDERS.checkpoints, isCheckpointFile],
  [NODE_FOLDERS.diverged, (name) => DIVERGED_FILE.test(name)],
]);

/** A log store refuses to start over among leftovers, so the node's own files go too, except two markers that `start` never writes. */
function isRemovable(name: string): boolean {
  return (
    isLogFile(name) || (isNodeFile(name) && !isNodeFile(name, [NODE_FILES.removed, NODE_FILES.abandoned]))
  );
}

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
      // Windows cannot delete an open file, so this one is removed after the lock is released.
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
    const state = join(directory, id, NODE_FOLDERS.machineState);
    if ((await isFolder(join(directory, id))) && (await isFolder(state)))
      await rm(state, { recursive: true });
    for (const [folder, isOwn] of FOLDERS)
      for (const name of await removeStore(join(directory, id, folder), isOwn))
        kept.push(join(id, folder, name));
    for (const name of await removeStore(join(directory, id), isRemovable, HELD_LOCK_FILE)) {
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
async function removeStore(
  directory: string,
  isOwn: (name: string) => boolean,
  held?: string,
): Promise<string[]> {
  const found = await lstat(directory).catch(() => null);
  if (found === null) return [];
  if (!found.isDirectory()) return ['.'];
  const kept: string[] = [];
  for (const name of await readdir(directory)) {
    if (name === held) continue;
    if (isOwn(name) && (await removeFile(join(directory, name)))) continue;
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
