import { isBuiltin } from 'node:module';
import { dirname, resolve } from 'node:path';
import {
  type Disk,
  type DiskLock,
  type LogStore,
  type PeerId,
  type Random,
  type Scheduler,
  SmaltiError,
} from '@smalti/core';
import { storageErrorOf, storeOver } from '@smalti/core/storage';
import { makePrivateFile } from './private-file.ts';
import { ThreadedMedium } from './threaded-medium.ts';

/** The arguments of {@link openSqlite}. */
export interface OpenSqlite {
  /**
   * The path of the database. The file and its parent directories are created if needed. Auxiliary files,
   * named with suffixes such as `-wal`, are created next to it. The name `:memory:` is refused with
   * `BAD_OPTION`: use {@link memoryStore} for a log in memory.
   */
  readonly file: string;
  /** The node that owns the database, or will own it if it is new. */
  readonly node: PeerId;
  /** Defers the store's callbacks, which must never run synchronously. */
  readonly scheduler: Scheduler;
  /** Generates the incarnation of a new store. */
  readonly random: Random;
  /** The node's data directory. The node's lock protects a database that is directly in it. */
  readonly directory?: string | undefined;
  /**
   * Locks a database elsewhere, through a folder beside it with the suffix `-lock`. SQLite's own lock ends
   * when the process copies the database.
   */
  readonly openDisk?: ((directory: string) => Promise<Disk>) | undefined;
}

const PLUGIN = { name: '@smalti/storage-sqlite', version: '0.10.0-dev' } as const;

/**
 * Opens a node's log store in an SQLite database and verifies all of it, or creates the database if it does
 * not exist. Call it once each time the node starts. The file stays locked until the store is closed or the
 * process exits. A refused database is left unchanged.
 *
 * To use it in `openSmalti` or `composeNode`, pass `plugins: { logStore: openSqlite }`.
 *
 * It fails with one of these codes:
 * - `STORAGE_FOREIGN`: the file belongs to another node or another program.
 * - `STORAGE_LOCKED`: another store is using the file.
 * - `STORAGE_VERSION`: the format version is not supported.
 * - `STORAGE_ACCESS`: the file cannot be read or written.
 * - `STORAGE_CORRUPT`: the database is damaged.
 * - `STORAGE_FULL`: there is not enough space to start. This is retryable.
 * - `STORAGE_FAILED`: the device failed.
 * - `BAD_OPTION`: `file` is empty, `:memory:` or not a string.
 * - `PLUGIN_MISMATCH`: Node.js was built or started without `node:sqlite`.
 */
export async function openSqlite({ file, directory, openDisk, ...given }: OpenSqlite): Promise<LogStore> {
  if (!isBuiltin('node:sqlite')) {
    const text = `${PLUGIN.name} needs node:sqlite, which this Node.js lacks: use a build that includes it, without --no-experimental-sqlite`;
    throw new SmaltiError('PLUGIN_MISMATCH', text);
  }
  if (typeof file !== 'string' || file === '' || file === ':memory:') {
    throw new SmaltiError('BAD_OPTION', `file must be the path of a file, not ${JSON.stringify(file)}`);
  }
  const path = resolve(file);
  await makePrivateFile(path);
  const isInDirectory = directory !== undefined && resolve(directory) === dirname(path);
  const lock = isInDirectory || openDisk === undefined ? null : await lockBeside(path, openDisk);
  return await storeOver(new ThreadedMedium(path, given.node, lock), { ...given, plugin: PLUGIN });
}

async function lockBeside(file: string, openDisk: (directory: string) => Promise<Disk>): Promise<DiskLock> {
  const disk = await openDisk(`${file}-lock`);
  return await new Promise((locked, reject) => {
    disk.lock('lock', (error, lock) => {
      if (error === null) return locked(lock);
      if (error.code === 'full') return reject(storageErrorOf(error, file));
      const [code, text] =
        error.code === 'locked'
          ? ([
              'STORAGE_LOCKED',
              `${file} is in use by another store (${error.message}). Two nodes cannot share a file`,
            ] as const)
          : ([
              'STORAGE_ACCESS',
              `${disk.location} cannot be locked (${error.message}). Check its permissions`,
            ] as const);
      reject(new SmaltiError(code, text, { cause: error, details: { file } }));
    });
  });
}
