import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import type { DatabaseSync } from 'node:sqlite';
import { hasLibc, setByteLock } from './lock-calls.ts';
import { PRIVATE_FILE } from './private-modes.ts';
import { retryTakenLock } from './retry.ts';

/*
 * Node.js has no API for file locks, but its built-in SQLite takes such a lock: an open write transaction
 * locks an empty database, which stays empty. The lock is released however the process exits. It is visible
 * to every process that can see the file, in any namespace and, on a network file system, on any host. SQLite
 * also refuses the lock to a second connection in the same process.
 *
 * POSIX releases such a lock when the process closes any descriptor of the file. Only the holder may
 * therefore open the file, and its name must be stored elsewhere.
 */

/** The result of an attempt to lock a file. */
export type FileLock =
  | { readonly state: 'held'; release(): void }
  /** Another process holds the lock, or another caller in this process does. */
  | { readonly state: 'taken' }
  /** The file system or the runtime does not support locks. */
  | { readonly state: 'unsupported'; readonly why: string };

const SQLITE_BUSY = 5;
const SQLITE_CORRUPT = 11;
const SQLITE_NOTADB = 26;
/**
 * SQLite briefly takes a read lock on this byte before any other lock. The offset is part of its file format.
 */
const SQLITE_PENDING_BYTE = 0x4000_0000;

/** Keeps this process's locks alive: an unreferenced database would be garbage-collected and closed. */
const heldDatabases = new Set<DatabaseSync>();
const pinnedFiles = new Set<fs.promises.FileHandle>();

const NO_SQLITE =
  'this Node.js has no node:sqlite: use a build that includes it, without --no-experimental-sqlite';

/**
 * Locks a file, creating it if necessary. The holder must never remove the file, because another process may
 * already have opened it.
 *
 * @throws the system's error if the file cannot be created or written.
 */
export function lockFile(file: string): FileLock {
  // Node.js may have been built or started without the module.
  const sqlite: typeof import('node:sqlite') | undefined = process.getBuiltinModule('node:sqlite');
  if (sqlite === undefined) return { state: 'unsupported', why: NO_SQLITE };
  const lock = tryLock(sqlite, file);
  if (lock.state !== 'taken') return lock;
  // Some systems also report "busy" if the file system has no locks. To tell the two cases apart, lock a new
  // file that no other process knows.
  const unknown = `${file}-${randomBytes(8).toString('hex')}`;
  try {
    const other = tryLock(sqlite, unknown);
    if (other.state === 'held') other.release();
    return other.state === 'taken'
      ? { state: 'unsupported', why: 'the file system does not support locks' }
      : lock;
  } catch {
    return lock;
  } finally {
    // With `recursive`, Node.js retries while a virus scanner has the new file open.
    fs.rmSync(unknown, { force: true, recursive: true, maxRetries: 5 });
  }
}

/**
 * Makes a held lock survive the closing of other descriptors, if the runtime and the file system allow that.
 * Returns null if another process has the lock after all. The caller must then release the lock itself,
 * and likewise right after it has released the pin.
 */
export async function pinFileLock(file: string): Promise<{ release(): Promise<void> } | null> {
  if (!hasLibc()) return { release: async () => {} };
  // The file stays open even if it cannot be pinned, because closing it would release SQLite's lock.
  const handle = await fs.promises.open(file, 'r+');
  pinnedFiles.add(handle);
  const release = async (): Promise<void> => {
    // A child that another thread is starting shares the open file, and would prolong the lock.
    setByteLock(handle.fd, SQLITE_PENDING_BYTE, false);
    pinnedFiles.delete(handle);
    await handle.close().catch(() => {});
  };
  const pin = await retryTakenLock(async () =>
    setByteLock(handle.fd, SQLITE_PENDING_BYTE, true) === 'taken' ? null : { release },
  );
  if (pin === null) await release();
  return pin;
}

function tryLock(sqlite: typeof import('node:sqlite'), file: string): FileLock {
  for (;;) {
    ensureWritableFile(file);
    const before = inodeOf(file);
    let database: DatabaseSync | undefined;
    try {
      database = new sqlite.DatabaseSync(file);
      // Keep the journal in memory, so that locking works on a full disk and leaves no file behind.
      database.exec('PRAGMA journal_mode = MEMORY; BEGIN IMMEDIATE');
    } catch (error) {
      database?.close();
      return handleLockError(file, error as Error & { errcode?: number });
    }
    if (before !== null && before === inodeOf(file)) return holdLock(database);
    // The file was removed or replaced meanwhile, so the next process would not see this lock. Try again.
    database.close();
  }
}

function holdLock(database: DatabaseSync): FileLock {
  heldDatabases.add(database);
  return {
    state: 'held',
    release: () => {
      if (heldDatabases.delete(database)) database.close();
    },
  };
}

function handleLockError(file: string, error: Error & { errcode?: number }): FileLock {
  const code = (error.errcode ?? 0) & 0xff;
  if (code === SQLITE_BUSY) return { state: 'taken' };
  if (code !== SQLITE_CORRUPT && code !== SQLITE_NOTADB) return { state: 'unsupported', why: error.message };
  throw new Error(`${file} should be empty: remove it while no process uses the directory`);
}

/**
 * Ensures that the file exists and is writable. SQLite would open an unwritable file read-only, and lock
 * nothing.
 */
function ensureWritableFile(file: string): void {
  try {
    // Closing is safe here: the file is new, so nothing in this process can have locked it yet.
    fs.closeSync(fs.openSync(file, 'wx', PRIVATE_FILE));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    fs.accessSync(file, fs.constants.W_OK);
  }
}

function inodeOf(file: string): bigint | null {
  return fs.statSync(file, { bigint: true, throwIfNoEntry: false })?.ino ?? null;
}
