import { isBuiltin } from 'node:module';
import { resolve } from 'node:path';
import { type LogStore, type PeerId, type Random, type Scheduler, SmaltiError } from '@smalti/core';
import { storeOver } from '@smalti/core/storage';
import { makePrivateFile } from './private-file.ts';
import { ThreadedMedium } from './threaded-medium.ts';

/** What a store is opened with. */
export interface OpenSqlite {
  /** The path of the database. It is made if it is not there, with the folders above it. Beside it come files with longer names. */
  readonly file: string;
  /** Whose it is, or is to be. */
  readonly node: PeerId;
  readonly scheduler: Scheduler;
  readonly random: Random;
}

const PLUGIN = { name: '@smalti/storage-sqlite', version: '0.1.0' } as const;

/**
 * Opens the log storage of a node in an SQLite database: verifies all of it, and makes it if it is not there. Called once for
 * each start of a node. The file is locked until the store is closed or the process ends. A refused database is left unchanged.
 *
 * Errors: `STORAGE_FOREIGN` another node's file, or not one of ours; `STORAGE_LOCKED` another store has it; `STORAGE_VERSION`
 * another format; `STORAGE_ACCESS` it cannot be read or written; `STORAGE_CORRUPT` damage; `STORAGE_FULL` no room to begin
 * (retryable); `STORAGE_FAILED` the device; `BAD_OPTION`; `PLUGIN_MISMATCH` this Node.js has no node:sqlite.
 */
export async function openSqlite({ file, ...given }: OpenSqlite): Promise<LogStore> {
  if (!isBuiltin('node:sqlite')) {
    const text = `${PLUGIN.name} needs node:sqlite, which Node.js has from version 22.13 on: this is ${process.version}`;
    throw new SmaltiError('PLUGIN_MISMATCH', text);
  }
  if (typeof file !== 'string' || file === '' || file === ':memory:') {
    throw new SmaltiError('BAD_OPTION', `file must be the path of a file, not ${JSON.stringify(file)}`);
  }
  const path = resolve(file);
  await makePrivateFile(path);
  return await storeOver(new ThreadedMedium(path, given.node), { ...given, plugin: PLUGIN });
}
