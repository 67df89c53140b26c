import { lstat, readdir } from 'node:fs/promises';
import { join, relative, sep } from 'node:path';
import { CHECKPOINTS } from '@smalti/node/internal';
import { LOG_FILES } from '../local-cluster/fresh.ts';

/** The disk space that a node's files take, in bytes. */
export interface Space {
  readonly log: number;
  readonly checkpoints: number;
  /** The space of files that do not belong to the node. */
  readonly other: number;
}

const BLOCK_BYTES = 512;

/**
 * Measures a node's directory. Files that are removed meanwhile are not counted.
 * @throws the system's error if the directory cannot be read.
 */
export async function spaceOf(directory: string): Promise<Space> {
  const space = { log: 0, checkpoints: 0, other: 0 };
  for (const each of await readdir(directory, { withFileTypes: true, recursive: true })) {
    if (!each.isFile()) continue;
    const kind = kindOf(relative(directory, each.parentPath), each.name);
    const found = await lstat(join(each.parentPath, each.name)).catch(() => null);
    if (found !== null) space[kind] += found.blocks * BLOCK_BYTES;
  }
  return space;
}

function kindOf(folder: string, name: string): keyof Space {
  if (folder.split(sep)[0] === CHECKPOINTS) return 'checkpoints';
  return folder === '' && LOG_FILES.test(name) ? 'log' : 'other';
}
