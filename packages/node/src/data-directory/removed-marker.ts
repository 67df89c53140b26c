/**
 * A removed member can return only with an empty directory, and a restarted container often keeps its old one. An ephemeral node therefore
 * marks its directory when it is removed, and its next start moves the contents aside.
 */
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { IDENTITY_FILE, UNFINISHED_IDENTITY_FILE } from '@smalti/core/steps';
import { syncFolder } from '@smalti/platform-node';
import { ID_FILE } from '../runtime/portless.ts';
import { DIVERGED } from './diverged-states.ts';
import { contentOf, lockDirectory, NODE_LOCK } from './lock.ts';

/** The file that marks the directory of a removed member. It holds the cluster id. */
const MARKER = 'removed';
/** The folder that holds the contents from before the last removal, including the marker file. */
export const ASIDE = 'before-removal';
const STAYS: ReadonlySet<string> = new Set([MARKER, ASIDE, DIVERGED, ID_FILE, NODE_LOCK, 'lost+found']);

/** Marks the directory of a removed member. If that fails, the next start learns of the removal from the group again. */
export async function markRemoved(data: string, cluster: string): Promise<void> {
  await writeFile(join(data, MARKER), cluster, { mode: 0o600, flush: true }).catch(() => {});
}

/**
 * Empties a directory that is marked as removed. If a node in this directory was ever removed from a cluster, returns that cluster's id,
 * and otherwise null. The new node must
 * join that cluster, and never bootstrap another.
 * @throws SmaltiError `STORAGE_LOCKED` if the removed node is still running.
 */
export async function renewIfRemoved(data: string): Promise<string | null> {
  const aside = join(data, ASIDE);
  if ((await clusterIn(data)) === null) return clusterIn(aside);
  const release = await lockDirectory(data, NODE_LOCK, 'a node');
  try {
    const names = (await contentOf(data)).filter((name) => !STAYS.has(name));
    await rm(aside, { recursive: true, force: true });
    await mkdir(aside, { mode: 0o700 });
    // A log store refuses to initialize a directory that holds other files, unless it finds an unfinished creation there. Writing this
    // file makes the directory look like one.
    if (names.includes(IDENTITY_FILE)) await writeFile(join(data, UNFINISHED_IDENTITY_FILE), '');
    for (const name of names) {
      if (name !== UNFINISHED_IDENTITY_FILE) await rename(join(data, name), join(aside, name));
    }
    await syncFolder(data);
    // The marker file moves last, so that an interrupted start repeats all the steps above.
    await rename(join(data, MARKER), join(aside, MARKER));
    await syncFolder(data);
  } finally {
    await release();
  }
  return clusterIn(aside);
}

async function clusterIn(directory: string): Promise<string | null> {
  const text = await readFile(join(directory, MARKER), 'utf8').catch(() => '');
  return /^[0-9a-f]{32}$/.test(text) ? text : null;
}
