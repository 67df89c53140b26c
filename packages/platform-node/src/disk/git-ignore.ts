import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PRIVATE_FILE } from './private-modes.ts';

export const GIT_IGNORE_FILE = '.gitignore';
const CONTENT = '# Smalti keeps private data here.\n*\n';

/**
 * Makes git ignore a whole folder, so that `git add -A` stages neither data nor keys. An existing file is
 * kept. It never rejects, because a full or read-only disk must still open.
 */
export async function ignoreInGit(folder: string): Promise<void> {
  // The parent's file covers this folder.
  if ((await readFile(join(folder, '..', GIT_IGNORE_FILE), 'utf8').catch(() => '')) === CONTENT) return;
  const file = join(folder, GIT_IGNORE_FILE);
  try {
    await writeFile(file, CONTENT, { flag: 'wx', mode: PRIVATE_FILE });
  } catch (error) {
    // A full disk leaves an empty file, which every later call would keep.
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOSPC' || code === 'EDQUOT') await rm(file).catch(() => {});
  }
}
