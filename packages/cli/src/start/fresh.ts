import { lstat, readdir, rmdir, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { CHECKPOINTS, lockDirectory, NODE_LOCK, type Release } from '@smalti/node/internal';
import { FileName, logName, nodeId } from './layout.ts';
import type { Marker } from './marker.ts';

/** Names that a node's log store gives its files. */
export const LOG_FILES =
  /^(?:wal-\d{10}\.log|identity|identity\.new|hard-state|node-record|node-record\.new|lock|\.smalti-lock.*)$/;
/** The same, and what the node writes beside it. */
const NODE_FILES = new RegExp(`${LOG_FILES.source}|^audit\\.jsonl(?:\\.new)?$`);
/** Names that the store of its checkpoints gives its files. */
const CHECKPOINT_FILES =
  /^(?:pack-\d{10}|manifest-\d{16}|manifest\.new|identity|identity\.new|lock|\.smalti-lock.*)$/;

/**
 * Removes what `start` and its nodes made, by name, and nothing else: what others put there stays, and links are not
 * followed. The marker goes last, so that it can be done again if it is interrupted. Gives what was left.
 *
 * @throws SmaltiError `STORAGE_LOCKED` if one of the nodes runs, which can outlive its start. Then nothing is removed.
 */
export async function removeMade(directory: string, { nodes }: Marker): Promise<string[]> {
  const ids = Array.from({ length: nodes }, (_, at) => nodeId(at + 1));
  const held: Release[] = [];
  try {
    for (const id of ids) {
      const folder = join(directory, id);
      if (await isFolder(folder)) held.push(await lockDirectory(folder, NODE_LOCK, 'a node'));
    }
    return await removeAll(directory, ids);
  } finally {
    for (const release of held) await release();
  }
}

async function removeAll(directory: string, ids: readonly string[]): Promise<string[]> {
  const kept: string[] = [];
  for (const id of ids) {
    const inside = join(id, CHECKPOINTS);
    for (const name of await removeStore(join(directory, inside), CHECKPOINT_FILES))
      kept.push(join(inside, name));
    for (const name of await removeStore(join(directory, id), NODE_FILES)) {
      // What is left in there was told.
      if (name !== CHECKPOINTS) kept.push(join(id, name));
    }
    await removeFile(join(directory, logName(id)));
  }
  await removeFile(join(directory, FileName.key));
  await removeFile(join(directory, FileName.token));
  await removeFile(join(directory, `${FileName.marker}.new`));
  await removeFile(join(directory, FileName.marker));
  return kept;
}

async function isFolder(path: string): Promise<boolean> {
  return (await lstat(path).catch(() => null))?.isDirectory() ?? false;
}

/** Gives the names of what is not the store's. */
async function removeStore(directory: string, files: RegExp): Promise<string[]> {
  const found = await lstat(directory).catch(() => null);
  if (found === null) return [];
  if (!found.isDirectory()) return ['.'];
  const kept: string[] = [];
  for (const name of await readdir(directory)) {
    if (files.test(name) && (await removeFile(join(directory, name)))) continue;
    kept.push(name);
  }
  if (kept.length === 0) await rmdir(directory);
  return kept;
}

/** False if it is there and is not a file. */
async function removeFile(path: string): Promise<boolean> {
  const found = await lstat(path).catch(() => null);
  if (found === null) return true;
  if (!found.isFile()) return false;
  await unlink(path);
  return true;
}
