import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import type { DatabaseSync } from 'node:sqlite';
import { PRIVATE_FILE } from './private-modes.ts';

/*
 * Node.js offers no lock of the operating system on a file, but its SQLite takes one: a transaction that means to write
 * holds it, on an empty database that stays empty. It ends with the process, however that ends, it is seen by all who see
 * the file, whatever their namespaces or, on a network file system, their hosts, and SQLite refuses it to another open in
 * the same process.
 *
 * POSIX drops such a lock when its process closes any descriptor of the file. So nothing may open it but SQLite, not even
 * to read who holds it.
 */

/** What came of asking for the lock of a file. */
export type FileLock =
  | { readonly state: 'held'; release(): void }
  /** Another process has it, or another open of this one. */
  | { readonly state: 'taken' }
  /** There are no locks on this file system, or none for this program. */
  | { readonly state: 'unsupported'; readonly why: string };

const BUSY = 5;
const CORRUPT = 11;
const NO_DATABASE = 26;

/** The locks of this process: a database that nobody refers to would be closed. */
const held = new Set<DatabaseSync>();

const NO_SQLITE =
  'this Node.js has no node:sqlite: use Node.js 22.13 or newer, without --no-experimental-sqlite';

/**
 * Takes the lock of a file, which is made if it is not there and is never removed by whoever holds it: another process
 * may have opened it already.
 *
 * @throws the system's error if the file cannot be made or written.
 */
export function lockFile(file: string): FileLock {
  const sqlite = loadSqlite();
  if (sqlite === undefined) return { state: 'unsupported', why: NO_SQLITE };
  const lock = tryLock(sqlite, file);
  if (lock.state !== 'taken') return lock;
  // Some systems say the same where a file system has no locks. Nobody has that of a file that nobody else knows.
  const unknown = `${file}-${randomBytes(8).toString('hex')}`;
  try {
    const other = tryLock(sqlite, unknown);
    if (other.state === 'held') other.release();
    return other.state === 'taken' ? { state: 'unsupported', why: 'locks are refused' } : lock;
  } catch {
    return lock;
  } finally {
    // With `recursive`, Node.js retries while a virus scanner has the new file open.
    fs.rmSync(unknown, { force: true, recursive: true, maxRetries: 5 });
  }
}

function tryLock(sqlite: typeof import('node:sqlite'), file: string): FileLock {
  for (;;) {
    makeFile(file);
    const before = inodeOf(file);
    let database: DatabaseSync | undefined;
    try {
      database = new sqlite.DatabaseSync(file);
      // Its journal stays in memory, where it is never written: a full disk is no matter, and nothing is left behind.
      database.exec('PRAGMA journal_mode = MEMORY; BEGIN IMMEDIATE');
    } catch (error) {
      database?.close();
      return refusal(file, error as Error & { errcode?: number });
    }
    if (before !== null && before === inodeOf(file)) return hold(database);
    // Somebody removed the file in between: what is locked is not what the next process will find.
    database.close();
  }
}

function hold(database: DatabaseSync): FileLock {
  held.add(database);
  return {
    state: 'held',
    release: () => {
      if (held.delete(database)) database.close();
    },
  };
}

function refusal(file: string, error: Error & { errcode?: number }): FileLock {
  const code = (error.errcode ?? 0) & 0xff;
  if (code === BUSY) return { state: 'taken' };
  if (code !== CORRUPT && code !== NO_DATABASE) return { state: 'unsupported', why: error.message };
  throw new Error(`${file} is not empty, and should be: remove it while no process uses the directory`);
}

/** SQLite would open a file that cannot be written for reading, and lock nothing. */
function makeFile(file: string): void {
  try {
    // Closed at once, before anybody in this process can have locked what was not there until now.
    fs.closeSync(fs.openSync(file, 'wx', PRIVATE_FILE));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    fs.accessSync(file, fs.constants.W_OK);
  }
}

function inodeOf(file: string): bigint | null {
  return fs.statSync(file, { bigint: true, throwIfNoEntry: false })?.ino ?? null;
}

/** Undefined where Node.js was built without it, or runs without it. */
function loadSqlite(): typeof import('node:sqlite') | undefined {
  const { emitWarning } = process;
  // Older versions warn that its interface may change, which is our matter and not that of whoever runs the program.
  process.emitWarning = (warning: string | Error, ...more: unknown[]) => {
    if (more[0] === 'ExperimentalWarning' && String(warning).includes('SQLite')) return;
    Reflect.apply(emitWarning, process, [warning, ...more]);
  };
  try {
    return process.getBuiltinModule?.('node:sqlite');
  } finally {
    process.emitWarning = emitWarning;
  }
}
