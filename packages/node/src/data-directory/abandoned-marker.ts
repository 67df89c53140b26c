import { lstat, readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { SmaltiError } from '@smalti/core';
import { syncFolder } from '@smalti/platform-node';
import { NODE_FILES } from './layout.ts';

/** The cluster that was recovered from an abandoned data directory, and replaces the old cluster. */
export interface Successor {
  /** The new cluster. */
  readonly cluster: string;
  /** The data directory of its first node. */
  readonly data: string;
}

const UNKNOWN_SUCCESSOR: Successor = { cluster: 'unknown', data: 'unknown' };

/**
 * Durably marks a directory as superseded by another cluster. Its other contents are unchanged.
 * @throws SmaltiError `STORAGE_ACCESS`.
 */
export async function markAbandoned(directory: string, { cluster, data }: Successor): Promise<void> {
  try {
    const text = `${JSON.stringify({ cluster, data: resolve(data) })}\n`;
    await writeFile(join(directory, NODE_FILES.abandoned), text, { mode: 0o644, flush: true });
    await syncFolder(directory);
  } catch (error) {
    const text =
      `${join(directory, NODE_FILES.abandoned)}: cannot be written (${(error as NodeJS.ErrnoException).code}), and this ` +
      'file is needed to keep nodes from starting there: free some space, or copy the directory to another disk, and ' +
      'run the same command again';
    throw new SmaltiError('STORAGE_ACCESS', text, { cause: error });
  }
}

/** Returns the cluster that superseded the directory; null if the directory was not abandoned. */
export async function readSuccessor(directory: string): Promise<Successor | null> {
  let text: string;
  try {
    text = await readFile(join(directory, NODE_FILES.abandoned), 'utf8');
  } catch {
    // A node must not start here even if another user, such as root, has written the file.
    return (await lstat(join(directory, NODE_FILES.abandoned)).catch(() => null)) === null
      ? null
      : UNKNOWN_SUCCESSOR;
  }
  try {
    const { cluster, data } = JSON.parse(text);
    return { cluster: String(cluster), data: String(data) };
  } catch {
    // The file's existence is what matters, even if its content is invalid.
    return UNKNOWN_SUCCESSOR;
  }
}

/**
 * Refuses a directory whose cluster was abandoned: together with another old member, its node could revive
 * the old cluster alongside the new one. Call this before the node touches the directory.
 * @throws SmaltiError `STORAGE_FOREIGN` saying what to do.
 */
export async function refuseAbandoned(directory: string, setting = '--data'): Promise<void> {
  const successor = await readSuccessor(directory);
  if (successor === null) return;
  const { cluster, data } = successor;
  const text =
    `its cluster was abandoned: smalti recover created cluster ${cluster} from it, in ${data}. Start the ` +
    `node with ${setting} ${data}. To return to the old cluster instead, stop all nodes of the new one and ` +
    `remove ${join(resolve(directory), NODE_FILES.abandoned)}`;
  throw new SmaltiError('STORAGE_FOREIGN', `${setting} ${resolve(directory)}: ${text}`, {
    details: { directory, cluster, data },
  });
}
