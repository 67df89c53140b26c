/**
 * To one store, the directory of another looks empty. A node therefore records which store wrote a directory.
 */
import { type GroupId, SmaltiError, type StoreIdentity } from '@smalti/core';

/**
 * The names that all nodes use in a data directory. `logStore` and `checkpointStore` are the names of
 * `StoreContext.file`.
 */
export const STORE_PATHS = {
  record: 'store.json',
  lock: 'lock',
  /**
   * A second lock, which only nodes take. Its name starts with that of the first.
   */
  privateLock: 'lock-smalti-node',
  checkpoints: 'checkpoints',
  abandoned: 'given-up',
  unfinishedRestore: 'restore-unfinished',
  restored: 'restored',
  logStore: 'log.db',
  checkpointStore: 'checkpoints.db',
} as const;

/** The built-in stores get no record, because the start of their `identity` file identifies them. */
export const BUILT_IN_STORES = {
  logStore: { name: '@smalti/storage-wal', identityPrefix: 'smalti wal ' },
  checkpointStore: { name: '@smalti/storage-chunks', identityPrefix: 'smalti chunks ' },
} as const;

export type StoreKind = keyof typeof BUILT_IN_STORES;

const FORMAT_VERSION = 1;

/** The plugin that wrote a directory, and the node that it wrote for. */
export interface StoreRecord extends StoreIdentity {
  /** The name in the plugin's descriptor. */
  readonly name: string;
  readonly durable: boolean;
  /** Only a checkpoint store belongs to one group. */
  readonly group?: GroupId;
}

export type StoreOwner = Omit<StoreRecord, 'name' | 'durable'>;

export function formatStoreRecord(record: StoreRecord): string {
  return `${JSON.stringify({ format: FORMAT_VERSION, ...record }, null, 2)}\n`;
}

/** @throws SmaltiError `STORAGE_CORRUPT` or `STORAGE_VERSION`, naming `file`. */
export function parseStoreRecord(file: string, text: string): StoreRecord {
  let record: (StoreRecord & { readonly format: unknown }) | null;
  try {
    record = JSON.parse(text);
  } catch {
    record = null;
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
