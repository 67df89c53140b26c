import * as fs from 'node:fs';
import { access, mkdir, open } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import {
  type Disk,
  type DiskCallback,
  type DiskError,
  type DiskFile,
  type DiskLock,
  invariant,
  type OpenMode,
  SmaltiError,
} from '@smalti/core';
import { isLockFile, lockDirectory } from './directory-lock.ts';
import { toDiskError, toSyncError } from './disk-errors.ts';
import { warnIfExposed } from './exposed-files.ts';
import { NodeFile, type SyncMode } from './node-file.ts';
import { PRIVATE_FILE, PRIVATE_FOLDER } from './private-modes.ts';
import { type SystemCall, untilGranted } from './until-granted.ts';
import { UntouchedDisk } from './untouched-disk.ts';

/** How a disk is opened. */
export interface NodeDiskOptions {
  /**
   * How a log waits for the device (`writeAndSync`).
   *
   * - `pool` (default): in the thread pool of libuv. The event loop goes on when the device stalls, so timers that
   *   watch it fire, and a leader on a bad disk steps down.
   * - `inline`: on the main thread. A sync takes about half the time where the device is fast (0.11 ms instead of
   *   0.19 ms, measured), and everything in the process, heartbeats included, stands still when it is not.
   */
  readonly sync?: SyncMode;
  /** Makes the folder, and those above it, if it is not there. Default true, but for `readOnly`. */
  readonly create?: boolean;
  /**
   * For looking at what is somebody else's: files are opened for reading alone, and what whoever opens them changes stays in memory, which
   * grows with each write. No folder is made. `shared` looks while others use it, too: a lock is given to whoever asks, and keeps
   * nobody out. Default false.
   */
  readonly readOnly?: boolean | 'shared';
  /** With `readOnly`: told how many bytes were read from files, each time. */
  readonly wasRead?: (bytes: number) => void;
}

/**
 * Opens a folder as a disk, and makes it if it is not there. Nothing in it is read or changed. Called once for each
 * folder that a store is to live in.
 *
 * @throws SmaltiError `STORAGE_ACCESS` if the folder is not there and cannot be made; `STORAGE_FULL`; `STORAGE_FAILED`.
 */
export async function openDisk(directory: string, options: NodeDiskOptions = {}): Promise<Disk> {
  const location = resolve(directory);
  const { sync = 'pool', readOnly = false, create = readOnly === false, wasRead = () => {} } = options;
  try {
    if (create) await makeFolder(location);
    else await access(location);
  } catch (error) {
    throw unusable(location, toDiskError(error as Error, location));
  }
  if (readOnly === false) return new NodeDisk(location, sync, 'r+');
  const disk = new NodeDisk(location, sync, 'r');
  if (readOnly === 'shared') disk.lock = lockNothing;
  return new UntouchedDisk(disk, wasRead);
}

function lockNothing(_path: string, done: DiskCallback<DiskLock>): void {
  setImmediate(() => done(null, { release: (released) => setImmediate(() => released(null)) }));
}

/** A folder that file systems such as ext4 have in their root: a fresh volume is an empty directory. */
const LOST_AND_FOUND = 'lost+found';

class NodeDisk implements Disk {
  readonly location: string;
  readonly #mode: SyncMode;
  /** How files are opened that are there. */
  readonly #existing: 'r' | 'r+';

  constructor(location: string, mode: SyncMode, existing: 'r' | 'r+') {
    this.location = location;
    this.#mode = mode;
    this.#existing = existing;
  }

  open(path: string, mode: OpenMode, done: DiskCallback<DiskFile>): void {
    const at = this.#at(path);
    untilGranted<number>(
      (opened) => fs.open(at, mode === 'create' ? 'wx+' : this.#existing, PRIVATE_FILE, opened),
      (error, descriptor) => {
        if (error === null) done(null, new NodeFile(path, descriptor, this.#mode));
        else done(toDiskError(error, path), undefined as unknown as DiskFile);
      },
    );
  }

  makeDirectory(path: string, done: DiskCallback): void {
    const at = this.#at(path);
    change(path, (made) => fs.mkdir(at, PRIVATE_FOLDER, made), done);
  }

  list(path: string, done: DiskCallback<readonly string[]>): void {
    const at = this.#at(path);
    untilGranted<string[]>(
      (read) => fs.readdir(at, read),
      (error, names) => {
        if (error === null)
          done(null, names.filter((name) => !isLockFile(name) && name !== LOST_AND_FOUND).sort());
        else done(toDiskError(error, path), []);
      },
    );
  }

  rename(from: string, to: string, done: DiskCallback): void {
    const [at, toBe] = [this.#at(from), this.#at(to)];
    change(from, (renamed) => fs.rename(at, toBe, renamed), done);
  }

  unlink(path: string, done: DiskCallback): void {
    const at = this.#at(path);
    change(path, (removed) => fs.unlink(at, removed), done);
  }

  syncDirectory(path: string, done: DiskCallback): void {
    const at = this.#at(path);
    untilGranted<number>(
      (opened) => fs.open(at, 'r', opened),
      (openError, descriptor) => {
        if (openError !== null) {
          done(toDiskError(openError, path));
          return;
        }
        fs.fsync(descriptor, (syncError) => {
          // Windows cannot sync a folder; NTFS keeps names in its own journal.
          const error = process.platform === 'win32' ? null : syncError;
          fs.close(descriptor, () => done(error ? toSyncError(error, path) : null));
        });
      },
    );
  }

  lock(path: string, done: DiskCallback<DiskLock>): void {
    this.#at(path);
    const slash = path.lastIndexOf('/');
    const [folder, name] = [this.#at(path.slice(0, Math.max(0, slash))), path.slice(slash + 1)];
    lockDirectory(folder, name, (error, lock) => {
      // Who holds it is said in the file of that name, and may be known.
      if (error === null) void warnIfExposed(folder, name);
      done(error, lock);
    });
  }

  #at(path: string): string {
    const parts = path === '' ? [] : path.split('/');
    const inside = parts.every(
      (part) => part !== '' && part !== '.' && part !== '..' && !part.includes('\0'),
    );
    invariant(inside, `${JSON.stringify(path)} is no path within a disk`);
    return join(this.location, ...parts);
  }
}

function change(path: string, call: SystemCall<void>, done: DiskCallback): void {
  untilGranted(call, (error) => done(error === null ? null : toDiskError(error, path)));
}

/** Makes a folder durably: each new name is synced in the folder that it is in. */
async function makeFolder(location: string): Promise<void> {
  const first = await mkdir(location, { recursive: true, mode: PRIVATE_FOLDER });
  if (first === undefined || process.platform === 'win32') return;
  for (let folder = location; folder.length >= first.length; folder = dirname(folder)) {
    const handle = await open(dirname(folder), 'r');
    try {
      await handle.sync();
    } finally {
      await handle.close();
    }
  }
}

function unusable(location: string, cause: DiskError): SmaltiError {
  const code =
    cause.code === 'full' ? 'STORAGE_FULL' : cause.code === 'io' ? 'STORAGE_FAILED' : 'STORAGE_ACCESS';
  const message =
    `the directory ${location} cannot be opened or made: ${cause.message}. ` +
    'Check the path, and that this user may write there';
  return new SmaltiError(code, message, { cause, retryable: code === 'STORAGE_FULL', details: { location } });
}
