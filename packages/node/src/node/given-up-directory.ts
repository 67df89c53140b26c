import { open, readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { SmaltiError } from '@smalti/core';
import { syncFolder } from '../service/index.ts';

/** As long as this file is there, no node starts in the directory. */
export const GIVEN_UP = 'given-up';

/** What was made of a directory whose cluster was given up. */
export interface Successor {
  /** The new cluster. */
  readonly cluster: string;
  /** Where its first node is. */
  readonly data: string;
}

/**
 * Says in a directory, durably, that another cluster goes on in its place. All else in it stays as it is.
 *
 * @throws SmaltiError `STORAGE_ACCESS`.
 */
export async function giveUp(directory: string, { cluster, data }: Successor): Promise<void> {
  try {
    const file = await open(join(directory, GIVEN_UP), 'w', 0o600);
    try {
      await file.writeFile(`${JSON.stringify({ cluster, data: resolve(data) })}\n`);
      await file.sync();
    } finally {
      await file.close();
    }
    await syncFolder(directory);
  } catch (error) {
    const text =
      `${join(directory, GIVEN_UP)}: cannot be written (${(error as NodeJS.ErrnoException).code}), and without it a node ` +
      'could start there: make room, or copy the directory to another disk, and run the same command again';
    throw new SmaltiError('STORAGE_ACCESS', text, { cause: error });
  }
}

/** What was made of that directory; null if it was not given up. */
export async function successorOf(directory: string): Promise<Successor | null> {
  let text: string;
  try {
    text = await readFile(join(directory, GIVEN_UP), 'utf8');
  } catch {
    return null;
  }
  try {
    const { cluster, data } = JSON.parse(text);
    return { cluster: String(cluster), data: String(data) };
  } catch {
    // That it is there is what counts.
    return { cluster: 'unknown', data: 'unknown' };
  }
}

/**
 * Refuses a directory whose cluster was given up: with another old member its node could make it go on beside the new one.
 * Called before a node does anything in it.
 *
 * @throws SmaltiError `STORAGE_FOREIGN` saying what to do.
 */
export async function refuseGivenUp(directory: string, setting = '--data'): Promise<void> {
  const successor = await successorOf(directory);
  if (successor === null) return;
  const { cluster, data } = successor;
  const text =
    `its cluster was given up: smalti recover has made cluster ${cluster} of it, in ${data}. Start the node with ` +
    `${setting} ${data}. To go on with the old cluster instead, stop all nodes of the new one and remove ${join(resolve(directory), GIVEN_UP)}`;
  throw new SmaltiError('STORAGE_FOREIGN', `${setting} ${resolve(directory)}: ${text}`, {
    details: { directory, cluster, data },
  });
}
