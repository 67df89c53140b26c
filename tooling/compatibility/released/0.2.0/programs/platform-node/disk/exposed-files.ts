import { readdir, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';

/** Of a mode: what others than the owner may do, in the place of the group and in that of everybody else. */
const READ = 0o044;
const PASS = 0o011;

/**
 * Says if others can read what is in a folder. Files that are there are left as they are.
 *
 * @param except a file that has no secrets.
 */
export async function warnIfExposed(folder: string, except: string): Promise<void> {
  const name = await findExposed(folder, except).catch(() => null);
  if (name === null) return;
  const text =
    `others on this machine can read files in ${folder}, such as ${name}: if they should not, take them that right ` +
    `(chmod -R go-rwx '${folder}'); files that are made from now on are for their owner alone`;
  process.emitWarning(text, { type: 'SmaltiWarning', code: 'READABLE_BY_OTHERS' });
}

/**
 * The name of a file in a folder that others on this machine can read, or null. That takes the right to read it, and the right
 * to pass each folder above it. Always null on Windows, where modes say nothing.
 */
export async function findExposed(folder: string, except: string): Promise<string | null> {
  if (process.platform === 'win32') return null;
  const passing = await whoPasses(folder);
  if (passing === 0) return null;
  for (const name of await readdir(folder)) {
    if (name === except) continue;
    const found = await stat(join(folder, name)).catch(() => null);
    if (found?.isFile() && found.size > 0 && (((found.mode & READ) >> 2) & passing) !== 0) return name;
  }
  return null;
}

/** Who can reach what is in a folder: the bits of `PASS`. */
async function whoPasses(folder: string): Promise<number> {
  let passing = PASS;
  for (let at = folder; passing !== 0; at = dirname(at)) {
    passing &= (await stat(at)).mode;
    if (at === dirname(at)) break;
  }
  return passing;
}
