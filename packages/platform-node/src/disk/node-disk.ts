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
import { explainDenial } from '../permission-model.ts';
import { nextTick, setImmediate } from '../real-timers.ts';
import { ThreadClaim } from '../threads/thread-claim.ts';
import { measureVolume } from '../volume-space.ts';
import { DescriptorPool } from './descriptor-pool.ts';
import { isCompanionLock, isLockFile, lockDirectory } from './directory-lock.ts';
import { toDiskError, toSyncError } from './disk-errors.ts';
import { warnIfExposed } from './exposed-files.ts';
import { GIT_IGNORE_FILE, ignoreInGit } from './git-ignore.ts';
import { NodeFile, type SyncMode } from './node-file.ts';
import { OverlayDisk } from './overlay-disk.ts';
import { PRIVATE_FILE, PRIVATE_FOLDER } from './private-modes.ts';
import { retryTemporaryErrors, type SystemCall } from './retry.ts';

/** The options of {@link openDisk}. */
export interface NodeDiskOptions {
  /**
   * Selects the thread on which disk calls wait for the device. By default, a writable disk has
   * [a thread of its own](docs/reference/opening.md#disk-threads), so a stalled device does not block the
   * event loop, and a full thread pool does not delay the disk.
   *
   * - `pool`: in the libuv thread pool, behind the application's own jobs. This saves the thread's memory,
   *   and is the default with `readOnly`.
   * - `inline`: `writeAndSync` waits on the main thread, and other calls in the pool. On a fast device a sync
   *   ends sooner, but a slow device blocks the whole process, including heartbeats.
   */
  readonly sync?: SyncMode;
  /** Creates the directory and its parents if needed. The default is true, or false with `readOnly`. */
  readonly create?: boolean;
  /**
   * Opens files read-only, for inspecting another process's data. Writes are kept in memory, so memory use
   * grows with each write, and no directory is created. With `shared`, the directory may be in use at the
   * same time: locking always succeeds and excludes no other process. The default is false.
   */
  readonly readOnly?: boolean | 'shared';
  /** With `readOnly`, called after each read from a file with the number of bytes read. */
  readonly wasRead?: (bytes: number) => void;
}

/**
 * Opens a directory as a disk, and creates it if needed. Nothing in the directory is read or changed. Call it
 * once for each store's directory. A new directory gets a `.gitignore` when it is first locked.
 *
 * @throws SmaltiError `STORAGE_ACCESS` if the directory does not exist and cannot be created; `STORAGE_FULL`;
 * `STORAGE_FAILED`.
 */
export async function openDisk(directory: string, options: NodeDiskOptions = {}): Promise<Disk> {
  const location = resolve(directory);
  const { sync, readOnly = false, create = readOnly === false, wasRead = () => {} } = options;
  let isNew = false;
  try {
    if (create) isNew = await makeFolder(location);
    else await access(location);
  } catch (error) {
    throw unusableError(location, toDiskError(error as Error, location));
  }
  if (readOnly === false) return new NodeDisk(location, sync, 'r+', isNew);
  const disk = new NodeDisk(location, sync ?? 'pool', 'r');
  if (readOnly === 'shared') disk.lock = lockNothing;
  return new OverlayDisk(disk, wasRead);
}

function lockNothing(_path: string, done: DiskCallback<DiskLock>): void {
  setImmediate(() => done(null, { release: (released) => setImmediate(() => released(null)) }));
}

/**
 * A directory counts as empty although it has these names. File systems such as ext4 have `lost+found` in
 * their root.
 */
const UNLISTED_NAMES = ['lost+found', GIT_IGNORE_FILE];

class NodeDisk implements Disk {
  readonly location: string;
  readonly #syncMode: SyncMode | undefined;
  readonly #claim: ThreadClaim;
  /** The flag with which existing files are opened. */
  readonly #openFlag: 'r' | 'r+';
  readonly #pool = new DescriptorPool();
  /** True if `openDisk` has created the directory. */
  readonly #isNew: boolean;

  constructor(location: string, mode: SyncMode | undefined, existing: 'r' | 'r+', isNew = false) {
    this.#isNew = isNew;
    this.location = location;
    this.#syncMode = mode;
    this.#claim = new ThreadClaim(location, mode === undefined);
    this.#openFlag = existing;
  }

  open(path: string, mode: OpenMode, done: DiskCallback<DiskFile>): void {
    const at = this.#resolvePath(path);
    retryTemporaryErrors<number>(
      (opened) =>
        this.#claim.call('open', [at, mode === 'create' ? 'wx+' : this.#openFlag, PRIVATE_FILE], opened),
      (error, descriptor) => {
        if (error === null)
          done(null, new NodeFile(path, at, descriptor, this.#syncMode, this.#pool, this.#claim));
        else done(toDiskError(error, path), undefined as unknown as DiskFile);
      },
    );
  }

  makeDirectory(path: string, done: DiskCallback): void {
    const at = this.#resolvePath(path);
    runWithRetry(path, (made) => this.#claim.call('mkdir', [at, PRIVATE_FOLDER], made), done);
  }

  list(path: string, done: DiskCallback<readonly string[]>): void {
    const at = this.#resolvePath(path);
    retryTemporaryErrors<string[]>(
      (read) => this.#claim.call('readdir', [at], read),
      (error, names) => {
        if (error === null)
          done(null, names.filter((name) => !isLockFile(name) && !UNLISTED_NAMES.includes(name)).sort());
        else done(toDiskError(error, path), []);
      },
    );
  }

  rename(from: string, to: string, done: DiskCallback): void {
    const [at, toBe] = [this.#resolvePath(from), this.#resolvePath(to)];
    runWithRetry(from, (renamed) => this.#claim.call('rename', [at, toBe], renamed), done);
  }

  unlink(path: string, done: DiskCallback): void {
    const at = this.#resolvePath(path);
    runWithRetry(path, (removed) => this.#claim.call('unlink', [at], removed), done);
  }

  syncDirectory(path: string, done: DiskCallback): void {
    const at = this.#resolvePath(path);
    retryTemporaryErrors<number>(
      (opened) => this.#claim.call('open', [at, 'r', PRIVATE_FILE], opened),
      (openError, descriptor) => {
        if (openError !== null) {
          done(toDiskError(openError, path));
          return;
        }
        this.#claim.call('fsync', [descriptor], (syncError) => {
          // Windows cannot sync a directory, and NTFS journals directory entries itself.
          const error = process.platform === 'win32' ? null : syncError;
          this.#claim.call('close', [descriptor], () => done(error ? toSyncError(error, path) : null));
        });
      },
    );
  }

  lock(path: string, done: DiskCallback<DiskLock>): void {
    this.#resolvePath(path);
    const slash = path.lastIndexOf('/');
    const [folder, name] = [this.#resolvePath(path.slice(0, Math.max(0, slash))), path.slice(slash + 1)];
    lockDirectory(folder, name, (error, lock) => {
      if (error !== null || isCompanionLock(name)) return done(error, lock);
      // The file `name` only identifies the holder, which is no secret.
      void warnIfExposed(folder, name);
      if (!this.#isNew) return done(null, lock);
      // A store may demand an empty directory, so the file is written only beside those of the lock.
      void ignoreInGit(this.location).then(() => nextTick(() => done(null, lock)));
    });
  }

  measureFreeSpace(done: DiskCallback<number>): void {
    measureVolume(this.location).then(
      // Some network file systems report no size at all, and others one beyond the safe integers.
      ({ free, total }) =>
        done(null, total > 0 && Number.isSafeInteger(free) ? free : Number.MAX_SAFE_INTEGER),
      (error) => done(toDiskError(error, ''), 0),
    );
  }

  #resolvePath(path: string): string {
    const parts = path === '' ? [] : path.split('/');
    const inside = parts.every(
      (part) => part !== '' && part !== '.' && part !== '..' && !part.includes('\0'),
    );
    invariant(inside, `invalid path ${JSON.stringify(path)}: it must stay within the disk`);
    return join(this.location, ...parts);
  }
}

function runWithRetry(path: string, call: SystemCall<void>, done: DiskCallback): void {
  retryTemporaryErrors(call, (error) => done(error === null ? null : toDiskError(error, path)));
}

/** Creates a directory durably, by syncing the parent of each new directory. Returns false if it existed. */
async function makeFolder(location: string): Promise<boolean> {
  const first = await mkdir(location, { recursive: true, mode: PRIVATE_FOLDER });
  if (first === undefined || process.platform === 'win32') return first !== undefined;
  for (let folder = location; folder.length >= first.length; folder = dirname(folder)) {
    const handle = await open(dirname(folder), 'r');
    try {
      await handle.sync();
    } finally {
      await handle.close();
    }
  }
  return true;
}

function unusableError(location: string, cause: DiskError): SmaltiError {
  const code =
    cause.code === 'full' ? 'STORAGE_FULL' : cause.code === 'io' ? 'STORAGE_FAILED' : 'STORAGE_ACCESS';
  const message = `the directory ${location} cannot be opened or created: ${explainDenial(cause) ?? `${cause.message}. Check the path and its permissions`}`;
  return new SmaltiError(code, message, { cause, retryable: code === 'STORAGE_FULL', details: { location } });
}
