import { lstat, readdir, rm, rmdir, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import {
  HELD_LOCK_FILE,
  lockDirectory,
  NODE_CONTENTS,
  NODE_FILES,
  NODE_FOLDERS,
  NODE_LOCK,
  type OwnContents,
  type Release,
} from '@smalti/node/internal';
import { retryFileCall } from '@smalti/platform-node';
import { FileName, logName, nodeId } from '../local-cluster/layout.ts';
import type { Marker } from '../local-cluster/marker.ts';

/**
 * These markers keep a node from starting on the data beside them. They are removed last, because a run may
 * be interrupted.
 */
const FILES_REMOVED_LAST: readonly string[] = [NODE_FILES.abandoned, NODE_FOLDERS.unfinishedRestore];

/**
 * Removes only the files that `start` and its nodes created, by name. Other files stay, and links are not
 * followed. The marker file, which identifies the directory as created by `start`, is removed last, so that
 * an interrupted run can be repeated. Returns the paths that were left.
 * @throws SmaltiError `STORAGE_LOCKED` if one of the nodes is running, since a node can outlive the
 * `smalti start` process that launched it. Nothing is removed then.
 */
export async function removeCreatedFiles(directory: string, { nodes }: Marker): Promise<string[]> {
  const ids = Array.from({ length: nodes }, (_, at) => nodeId(at + 1));
  const kept: string[] = [];
  await whileLocked(directory, ids, async () => {
    for (const id of ids) kept.push(...(await removeOwn(directory, id, NODE_CONTENTS, HELD_LOCK_FILE)));
  });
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

/**
 * Removes the node's own contents of `folder`, except the file `held`. Returns the other paths. All paths are
 * relative to `root`.
 */
async function removeOwn(root: string, folder: string, own: OwnContents, held?: string): Promise<string[]> {
  const path = join(root, folder);
  const found = await lstat(path).catch(() => null);
  if (found === null) return [];
  if (!found.isDirectory()) return [folder];
  if (own === 'all') {
    await rm(path, { recursive: true });
    return [];
  }
  const kept: string[] = [];
  const names = (await readdir(path)).filter((name) => name !== held);
  for (const name of names.sort((a, b) => FILES_REMOVED_LAST.indexOf(a) - FILES_REMOVED_LAST.indexOf(b))) {
    const inner = own.ownFolder?.(name);
    if (inner !== undefined) kept.push(...(await removeOwn(root, join(folder, name), inner)));
    else if (!own.isOwnFile(name) || !(await removeFile(join(path, name)))) kept.push(join(folder, name));
  }
  await removeIfEmpty(path);
  return kept;
}

async function removeIfEmpty(folder: string): Promise<void> {
  if ((await readdir(folder)).length === 0) await retryFileCall(() => rmdir(folder));
}

async function isFolder(path: string): Promise<boolean> {
  return (await lstat(path).catch(() => null))?.isDirectory() ?? false;
}

/** Removes a file. Returns false if the path exists and is neither a regular file nor a lock's socket. */
async function removeFile(path: string): Promise<boolean> {
  const found = await lstat(path).catch(() => null);
  if (found === null) return true;
  if (!found.isFile() && !found.isSocket()) return false;
  await retryFileCall(() => unlink(path));
  return true;
}
