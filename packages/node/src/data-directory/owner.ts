/** Finds the node that a data directory belongs to. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { SmaltiError, type StoreIdentity } from '@smalti/core';
import { nodePlatform, openDisk } from '@smalti/platform-node';
import { StoreDirectory, type StoreRecord } from '@smalti/raft/internal';
import { findWalOwner } from '@smalti/storage-wal';
import { NODE_FILES } from './layout.ts';
import { replaceFile } from './replace-file.ts';

/**
 * Returns the record of a store's directory, or null if it has none. It takes no lock and changes nothing.
 * @throws SmaltiError `STORAGE_*`.
 */
export async function readStoreRecord(directory: string): Promise<StoreRecord | null> {
  return await new StoreDirectory(
    nodePlatform(),
    await openDisk(directory, { readOnly: 'shared' }),
    true,
  ).readRecord();
}

/**
 * Returns the owner of the log in a directory, or null if it has none. It takes no lock and changes nothing.
 * @throws SmaltiError `STORAGE_*`.
 */
export async function findOwner(data: string): Promise<StoreIdentity | null> {
  const recorded = await readStoreRecord(data);
  if (recorded !== null) return { node: recorded.node, incarnation: recorded.incarnation };
  return await findWalOwner({ ...nodePlatform(), disk: await openDisk(data, { readOnly: 'shared' }) });
}

/** The id that a node without an `id` setting keeps from its directory. */
export interface DefaultId {
  readonly id?: string | undefined;
  /**
   * Why the id is unreadable. The log store reports the same when it opens, so throw this only if there is no
   * other id to start with.
   */
  readonly damage?: SmaltiError;
}

/** Never rejects: the start itself reports a directory that is not accessible. */
export async function defaultIdIn(data: string): Promise<DefaultId> {
  try {
    return { id: (await findOwner(data))?.node };
  } catch (error) {
    const isDamage =
      error instanceof SmaltiError && ['STORAGE_CORRUPT', 'STORAGE_VERSION'].includes(error.code);
    return isDamage ? { damage: error } : {};
  }
}

/**
 * Returns the id under which the directory was restored, or opened without a peer port; undefined if it never
 * was.
 */
export async function storedId(data: string): Promise<string | undefined> {
  const text = await readFile(join(data, NODE_FILES.nodeId), 'utf8').catch(() => '');
  return text.trim() || undefined;
}

/**
 * Stores the id durably. The caller must hold the directory's lock.
 * @throws SmaltiError `STORAGE_ACCESS`, `STORAGE_FULL`.
 */
export async function storeId(data: string, id: string): Promise<void> {
  if ((await storedId(data)) === id) return;
  const file = join(data, NODE_FILES.nodeId);
  try {
    await replaceFile(file, `${id}\n`);
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    const isFull = code === 'ENOSPC' || code === 'EDQUOT';
    const text = `cannot write ${file}: ${message}; ${isFull ? 'free some space' : 'check its permissions'}`;
    throw new SmaltiError(isFull ? 'STORAGE_FULL' : 'STORAGE_ACCESS', text, { cause, retryable: isFull });
  }
}
