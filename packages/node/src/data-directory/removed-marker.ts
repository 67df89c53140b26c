/**
 * A removed member can return only with an empty directory, and a restarted container often keeps its old
 * one. An ephemeral node therefore marks its directory when it is removed, and its next start moves the
 * contents aside.
 */
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { IDENTITY_FILE, UNFINISHED_IDENTITY_FILE } from '@smalti/core/steps';
import { syncFolder } from '@smalti/platform-node';
import { NODE_FILES, NODE_FOLDERS, NODE_LOCK } from './layout.ts';
import { listDirectory, lockDirectory } from './lock.ts';

/** The names that are not moved aside. */
const KEPT_NAMES: ReadonlySet<string> = new Set([
  NODE_FILES.removed,
  NODE_FOLDERS.beforeRemoval,
  NODE_FOLDERS.diverged,
  NODE_FILES.nodeId,
  NODE_LOCK,
  NODE_FOLDERS.lostAndFound,
]);

/**
 * Marks the directory of a removed member. If that fails, the next start learns of the removal from the group
 * again.
 */
export async function markRemoved(data: string, cluster: string): Promise<void> {
  await writeFile(join(data, NODE_FILES.removed), cluster, { mode: 0o600, flush: true }).catch(() => {});
}

/**
 * Empties a directory that is marked as removed. If a node in this directory was ever removed from a cluster,
 * returns that cluster's id, and otherwise null. The new node must join that cluster, and never bootstrap
 * another.
 * @throws SmaltiError `STORAGE_LOCKED` if the removed node is still running; `STORAGE_ACCESS` if that is
 * unknown.
 */
export async function renewIfRemoved(data: string, allowUnlockedDirectory = false): Promise<string | null> {
  const aside = join(data, NODE_FOLDERS.beforeRemoval);
  if ((await readClusterId(data)) === null) return readClusterId(aside);
  const release = await lockDirectory(data, NODE_LOCK, 'a node', allowUnlockedDirectory);
  try {
    // Another process may have emptied the directory before this one got the lock.
    if ((await readClusterId(data)) === null) return await readClusterId(aside);
    const names = (await listDirectory(data)).filter((name) => !KEPT_NAMES.has(name));
    await rm(aside, { recursive: true, force: true });
    await mkdir(aside, { mode: 0o700 });
    // A log store refuses to initialize a directory that holds other files, unless it finds an unfinished
    // creation there. Writing this file makes the directory look like one.
    if (names.includes(IDENTITY_FILE)) await writeFile(join(data, UNFINISHED_IDENTITY_FILE), '');
    for (const name of names) {
      if (name !== UNFINISHED_IDENTITY_FILE) await rename(join(data, name), join(aside, name));
    }
    await syncFolder(data);
    // The marker file moves last, so that an interrupted start repeats all the steps above.
    await rename(join(data, NODE_FILES.removed), join(aside, NODE_FILES.removed));
    await syncFolder(data);
  } finally {
    await release();
  }
  return readClusterId(aside);
}

async function readClusterId(directory: string): Promise<string | null> {
  const text = await readFile(join(directory, NODE_FILES.removed), 'utf8').catch(() => '');
  return /^[0-9a-f]{32}$/.test(text) ? text : null;
}
