import { lchown, readdir, realpath, stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { isUnfinished, NODE_FOLDERS } from '@smalti/node/internal';
import type { Output } from '../terminal/output.ts';

/** The permission bits of the group and of other users. */
const SHARED_MODE_BITS = 0o077;

/** The paths whose owners show which user will run a new node. */
interface NodePaths {
  readonly data: string;
  readonly keyFile: string;
  /** The data directory that the new one is recovered from. */
  readonly predecessor?: string;
}

/**
 * Runs a command that fills a data directory. If it runs as root, the result goes to the user that will run
 * the node, who could not open root's private files. That user owns the directory or its predecessor, or else
 * is the only one who can read the key file.
 */
export async function forNodeUser<T>(place: NodePaths, output: Output, fill: () => Promise<T>): Promise<T> {
  const { data } = place;
  const owner = process.getuid?.() === 0 ? await findOwner(place) : null;
  if (owner === null) return fill();
  const missing: string[] = [];
  for (let at = resolve(data); (await statOrNull(at)) === null; at = dirname(at)) missing.push(at);
  const give = (path: string) => lchown(path, owner.uid, owner.gid);
  const giveAll = async (folder: string, kept: readonly string[]): Promise<void> => {
    for (const each of await readdir(folder, { withFileTypes: true })) {
      if (kept.includes(each.name)) continue;
      if (each.isDirectory()) await giveAll(join(folder, each.name), []);
      await give(join(folder, each.name));
    }
  };
  let isDone = false;
  try {
    const result = await fill();
    isDone = true;
    return result;
  } finally {
    // The user may repeat a failed attempt, and needs its leftovers too. Data that made the command refuse
    // keeps its owner.
    if (isDone || (await isUnfinished(data))) {
      try {
        await giveAll(data, [NODE_FOLDERS.lostAndFound]);
        for (const path of [await realpath(data), ...missing]) await give(path);
        output.error(`${data}: given to user ${owner.uid}, who owns ${owner.of}\n`);
      } catch (error) {
        const { code } = error as NodeJS.ErrnoException;
        output.error(`warning: ${data} cannot be given to user ${owner.uid} (${code}); use chown -R\n`);
      }
    }
  }
}

/** Returns null if nothing points to another user than root. */
async function findOwner({
  data,
  keyFile,
  predecessor,
}: NodePaths): Promise<{ uid: number; gid: number; of: string } | null> {
  for (const path of [data, predecessor ?? data, keyFile]) {
    const found = await statOrNull(path);
    if (found === null || found.uid === 0 || (path === keyFile && (found.mode & SHARED_MODE_BITS) !== 0))
      continue;
    return { uid: found.uid, gid: found.gid, of: path };
  }
  return null;
}

function statOrNull(path: string) {
  return stat(path).catch(() => null);
}
