import { readdir, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { GIT_IGNORE_FILE } from './git-ignore.ts';

/** The mode bits that let the group and other users read a file, and traverse a directory. */
const READ_BITS = 0o044;
const EXECUTE_BITS = 0o011;

/**
 * Emits a warning if other users can read files in a directory. It does not change the modes of existing
 * files.
 *
 * @param except the name of a file that holds no secrets.
 */
export async function warnIfExposed(folder: string, except: string): Promise<void> {
  const name = await findExposed(folder, except).catch(() => null);
  if (name === null) return;
  const text =
    `other users on this machine can read files in ${folder}, such as ${name}: to prevent that, run chmod -R ` +
    `go-rwx '${folder}'; new files are readable only by their owner`;
  process.emitWarning(text, { type: 'SmaltiWarning', code: 'READABLE_BY_OTHERS' });
}

/**
 * Returns the name of a file in the directory that other users can read, or null. They need read permission
 * on the file, and permission to traverse every directory above it. Always returns null on Windows, where
 * modes are meaningless.
 */
export async function findExposed(folder: string, except: string): Promise<string | null> {
  if (process.platform === 'win32') return null;
  const passing = await readTraverseBits(folder);
  if (passing === 0) return null;
  for (const name of await readdir(folder)) {
    // A user's own `.gitignore` is usually readable, and holds no data.
    if (name === except || name === GIT_IGNORE_FILE) continue;
    const found = await stat(join(folder, name)).catch(() => null);
    if (found?.isFile() && found.size > 0 && (((found.mode & READ_BITS) >> 2) & passing) !== 0) return name;
  }
  return null;
}

/**
 * Returns the execute bits of the classes of users, group or other, that can traverse the whole path to a
 * directory.
 */
async function readTraverseBits(folder: string): Promise<number> {
  let passing = EXECUTE_BITS;
  for (let at = folder; passing !== 0; at = dirname(at)) {
    passing &= (await stat(at)).mode;
    if (at === dirname(at)) break;
  }
  return passing;
}
