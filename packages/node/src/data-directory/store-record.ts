import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type GroupId, SmaltiError, type StoreIdentity } from '@smalti/core';
import { NODE_FILES } from './layout.ts';
import { replaceFile, toWriteError } from './replace-file.ts';

const FORMAT_VERSION = 1;

/** The plugin that wrote a directory, and the node that it wrote for. */
export interface StoreRecord extends StoreIdentity {
  /** The name in the plugin's descriptor. */
  readonly name: string;
  readonly durable: boolean;
  /** Only a checkpoint store belongs to one group. */
  readonly group?: GroupId;
}

/**
 * Returns the record of a directory, or null if it has none.
 * @throws SmaltiError `STORAGE_CORRUPT`, `STORAGE_VERSION`, `STORAGE_ACCESS`.
 */
export async function readStoreRecord(directory: string): Promise<StoreRecord | null> {
  const file = join(directory, NODE_FILES.storeRecord);
  let record: (StoreRecord & { readonly format: unknown }) | null = null;
  try {
    record = JSON.parse(await readFile(file, 'utf8'));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ENOTDIR') return null;
    if (code !== undefined)
      throw new SmaltiError('STORAGE_ACCESS', `${file} cannot be read (${code})`, { cause: error });
  }
  if (typeof record?.format === 'number' && record.format !== FORMAT_VERSION) {
    const message = `${file} has format ${record.format}, but this release reads format ${FORMAT_VERSION}; use the release that wrote it`;
    throw new SmaltiError('STORAGE_VERSION', message);
  }
  if (
    typeof record?.durable === 'boolean' &&
    [record.name, record.node, record.incarnation].every((field) => typeof field === 'string')
  )
    return record;
  const message = `${file} is corrupt. Check that the node has the plugins that wrote this directory, and then delete the file`;
  throw new SmaltiError('STORAGE_CORRUPT', message);
}

/** Replaces the record atomically and durably. @throws SmaltiError `STORAGE_FULL`, `STORAGE_ACCESS`. */
export async function writeStoreRecord(directory: string, record: StoreRecord): Promise<void> {
  const path = join(directory, NODE_FILES.storeRecord);
  await replaceFile(path, `${JSON.stringify({ format: FORMAT_VERSION, ...record }, null, 2)}\n`).catch(
    (cause) => {
      throw toWriteError(path, cause);
    },
  );
}
