import { access, constants, mkdir, stat } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { SmaltiError } from '@smalti/core';
import { syncFolder } from '@smalti/platform-node';

/**
 * Checks that a directory can be used or created, without changing anything. The log store checks which node
 * owns it.
 * @throws SmaltiError `STORAGE_ACCESS` naming the directory and what to do.
 */
export async function checkDirectory(directory: string, setting = '--data'): Promise<void> {
  const path = resolve(directory);
  try {
    const found = await stat(path);
    if (!found.isDirectory()) throw accessError(setting, path, 'is not a directory; choose another path');
    await access(path, constants.R_OK | constants.W_OK | constants.X_OK);
  } catch (error) {
    if (error instanceof SmaltiError) throw error;
    const { code } = error as NodeJS.ErrnoException;
    // `ENOTDIR` means that a file stands in place of one of the parent directories.
    if (code === 'ENOENT' || code === 'ENOTDIR') return await checkParent(path, setting);
    const rule = `is not readable and writable (${code}); fix its permissions, or choose another path`;
    throw accessError(setting, path, rule, error);
  }
}

/**
 * Creates the directory durably if it is missing, accessible only to its owner.
 * @throws SmaltiError `STORAGE_ACCESS`; `STORAGE_FULL` if the disk is full.
 */
export async function makeDirectory(directory: string, setting = '--data'): Promise<void> {
  const path = resolve(directory);
  try {
    // Create each level separately: `recursive` retries forever on a file system that allows no directories,
    // such as /proc.
    for (const each of await missingDirectories(path)) {
      await makeOneDirectory(each);
      // Sync now, because later code that finds the directory assumes that it survives a power loss.
      await syncFolder(dirname(each));
    }
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (code !== 'ENOSPC' && code !== 'EDQUOT')
      throw accessError(setting, path, `cannot be created (${code}); choose another path`, error);
    const message = `${setting} ${path}: cannot be created because the disk is full (${code}); free some space`;
    throw new SmaltiError('STORAGE_FULL', message, { cause: error, retryable: true, details: { path } });
  }
}

/** Returns the missing directories of a path, outermost first. */
async function missingDirectories(path: string): Promise<string[]> {
  const missing: string[] = [];
  for (let at = path; at !== dirname(at) && !(await exists(at)); at = dirname(at)) missing.unshift(at);
  return missing;
}

export async function exists(path: string): Promise<boolean> {
  return (await stat(path).catch(() => null)) !== null;
}

async function makeOneDirectory(path: string): Promise<void> {
  try {
    await mkdir(path, { mode: 0o700 });
  } catch (error) {
    // Another process may have created it first.
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST' || !(await exists(path))) throw error;
  }
}

/** A missing directory can be created if its nearest existing ancestor is writable. */
async function checkParent(path: string, setting: string): Promise<void> {
  for (let above = dirname(path); ; above = dirname(above)) {
    try {
      const found = await stat(above);
      if (!found.isDirectory())
        throw accessError(setting, path, `cannot be created: ${above} is not a directory`);
      return await access(above, constants.W_OK | constants.X_OK);
    } catch (error) {
      if (error instanceof SmaltiError) throw error;
      const { code } = error as NodeJS.ErrnoException;
      if ((code === 'ENOENT' || code === 'ENOTDIR') && above !== dirname(above)) continue;
      throw accessError(setting, path, `cannot be created: ${above} is not writable (${code})`, error);
    }
  }
}

function accessError(setting: string, path: string, rule: string, cause?: unknown): SmaltiError {
  return new SmaltiError('STORAGE_ACCESS', `${setting} ${path}: ${rule}`, { cause, details: { path } });
}
