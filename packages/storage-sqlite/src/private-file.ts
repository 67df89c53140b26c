import { rmSync } from 'node:fs';
import { mkdir, open } from 'node:fs/promises';
import { dirname } from 'node:path';
import { SmaltiError } from '@smalti/core';
import { storageErrorOf } from '@smalti/core/storage';
import { isDiskFull, translateError } from './sqlite-errors.ts';

/** A node's files are accessible only to their owner. */
const PRIVATE_FILE_MODE = 0o600;
const PRIVATE_FOLDER_MODE = 0o700;

/**
 * Creates an empty file and its parent directories, unless the file exists. An existing file is not opened,
 * because closing it would release the POSIX lock that another store in this process may hold.
 *
 * @throws SmaltiError `STORAGE_ACCESS`, `STORAGE_FULL`.
 */
export async function makePrivateFile(file: string): Promise<void> {
  try {
    await makeFolder(dirname(file));
    await (await open(file, 'wx', PRIVATE_FILE_MODE)).close();
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === 'EEXIST') return;
    const meaning = translateError(error, file);
    if (isDiskFull(meaning)) throw storageErrorOf(meaning, file);
    const text = `${file} cannot be created: ${message}. Check the path and its permissions`;
    throw new SmaltiError('STORAGE_ACCESS', text, { cause: error, details: { file } });
  }
}

/**
 * Removes a file if it exists. With `recursive`, Node.js retries for some seconds while a virus scanner has
 * the file open.
 */
export function removeFile(file: string): void {
  rmSync(file, { force: true, recursive: true, maxRetries: 10 });
}

/** Creates a directory and syncs each new directory entry. SQLite syncs the entry of the database file. */
async function makeFolder(location: string): Promise<void> {
  const first = await mkdir(location, { recursive: true, mode: PRIVATE_FOLDER_MODE });
  if (first === undefined || process.platform === 'win32') return;
  for (let folder = location; folder.length >= first.length; folder = dirname(folder)) {
    const above = await open(dirname(folder), 'r');
    try {
      await above.sync();
    } finally {
      await above.close();
    }
  }
}
