import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PRIVATE_FILE } from './private-modes.ts';

export const GIT_IGNORE_FILE = '.gitignore';

/**
 * Makes git ignore a whole folder, so that `git add -A` stages neither data nor keys. An existing file is
 * kept. It never rejects, because a full or read-only disk must still open.
 */
export async function ignoreInGit(folder: string): Promise<void> {
  const content = '# Smalti keeps private data here.\n*\n';
  await writeFile(join(folder, GIT_IGNORE_FILE), content, { flag: 'wx', mode: PRIVATE_FILE }).catch(() => {});
}
