import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { SmaltiError } from '@smalti/core';
import { formatStoreRecord, parseStoreRecord, type StoreRecord } from '@smalti/raft/internal';
import { NODE_FILES } from './layout.ts';
import { replaceFile, toWriteError } from './replace-file.ts';

/**
 * Returns the record of a directory, or null if it has none.
 * @throws SmaltiError `STORAGE_CORRUPT`, `STORAGE_VERSION`, `STORAGE_ACCESS`.
 */
export async function readStoreRecord(directory: string): Promise<StoreRecord | null> {
  const file = join(directory, NODE_FILES.storeRecord);
  let text: string;
  try {
    text = await readFile(file, 'utf8');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ENOTDIR') return null;
    throw new SmaltiError('STORAGE_ACCESS', `${file} cannot be read (${code})`, { cause: error });
  }
  return parseStoreRecord(file, text);
}

/**
 * Replaces the record atomically and durably.
 * @throws SmaltiError `STORAGE_FULL`, `STORAGE_ACCESS`.
 */
export async function writeStoreRecord(directory: string, record: StoreRecord): Promise<void> {
  const path = join(directory, NODE_FILES.storeRecord);
  await replaceFile(path, formatStoreRecord(record)).catch((cause) => {
    throw toWriteError(path, cause);
  });
}
