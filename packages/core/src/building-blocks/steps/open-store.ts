import type { StoreCallback } from '../../contracts/storage/log-store.ts';
import { SmaltiError } from '../../errors/smalti-error.ts';
import type { Scheduler } from '../../ports/clock.ts';
import { type Disk, DiskError, type DiskLock } from '../../ports/disk.ts';
import type { PeerId } from '../../vocabulary/ids.ts';
import { list, lock, readFile, release } from './disk-steps.ts';
import { run, type Steps } from './steps.ts';

/** The name of the lock, and of the lock file if the disk uses one. */
const LOCK_FILE = 'lock';
/**
 * The file that records the directory's owner. The file's presence shows that the directory is fully
 * initialized.
 */
export const IDENTITY_FILE = 'identity';
/** The name of the identity file while the directory is being initialized. */
export const UNFINISHED_IDENTITY_FILE = 'identity.new';

/** How a store recognizes its own directory. */
export interface DirectoryOwner<Identity> {
  /** The noun that fills the gap in the error message "Two … cannot share a directory". */
  readonly users: 'nodes' | 'stores';
  /**
   * Parses the identity file.
   * @throws SmaltiError if it is corrupt or names another owner.
   */
  identify(bytes: Uint8Array): Identity;
  /**
   * Called if the directory has no identity file, with the names of the files that it does have.
   * @throws SmaltiError if no store can be created there.
   */
  checkUnmade(names: readonly string[]): void;
}

/** A directory that one store holds exclusively until it releases the lock. */
export interface LockedDirectory<Identity> {
  readonly lock: DiskLock;
  /**
   * Null if the directory needs initializing, because it is empty or a crash interrupted its initialization.
   */
  readonly identity: Identity | null;
  readonly names: readonly string[];
}

/**
 * Checks the directory's owner and locks it. Nothing in the directory changes until both the check and the
 * locking have succeeded.
 *
 * @throws SmaltiError `STORAGE_LOCKED`, an error of `owner`, or DiskError.
 */
export function* enterDirectory<Identity>(
  disk: Disk,
  owner: DirectoryOwner<Identity>,
): Steps<LockedDirectory<Identity>> {
  yield* inspectDirectory(disk, owner);
  const held = yield* takeLock(disk, owner.users);
  try {
    // Check again: the previous lock holder may have initialized the directory in the meantime.
    return { lock: held, ...(yield* inspectDirectory(disk, owner)) };
  } catch (error) {
    yield* release(held);
    throw error;
  }
}

/** Returns the `STORAGE_FOREIGN` error for a directory that holds unrelated files. */
export function notEmpty(
  location: string,
  what: string,
  names: readonly string[],
  node: PeerId,
): SmaltiError {
  const some = names.slice(0, 3);
  const message = `${location} is not empty, and ${what}: it contains ${some.join(', ')}. Give node ${node} an empty directory`;
  return new SmaltiError('STORAGE_FOREIGN', message, { details: { location, names: some, node } });
}

/** Converts disk errors to a store's own errors. */
export interface DiskFaults {
  /** Returns the `STORAGE_FULL` error for a full disk. */
  full(location: string, cause: DiskError): SmaltiError;
  /** Returns the `STORAGE_FAILED` error for a failed device. */
  failed(location: string, cause: DiskError): SmaltiError;
}

/**
 * Runs the steps that open a store, and returns a promise. If `done` is given, calls `done` instead, because
 * promises do not settle inside a simulation's loop.
 *
 * Errors of the steps are passed on, except that a DiskError becomes `STORAGE_FULL`, `STORAGE_ACCESS` or
 * `STORAGE_FAILED`.
 */
export function openStore<Store>(
  steps: Steps<Store>,
  ports: {
    /** The disk that holds the store. */
    readonly disk: Disk;
    /** Defers the result to the end of the event loop turn. */
    readonly scheduler: Scheduler;
  },
  faults: DiskFaults,
  done?: StoreCallback<Store | null>,
): Promise<Store> | undefined {
  const open = (onOpened: StoreCallback<Store | null>): void =>
    run(steps, (error, store) => {
      const meaning = error instanceof DiskError ? toStoreError(error, ports.disk.location, faults) : error;
      ports.scheduler.endOfTurn(() => onOpened(meaning, store ?? null));
    });
  if (done !== undefined) {
    open(done);
    return undefined;
  }
  return new Promise((resolve, reject) => {
    open((error, store) => (store === null ? reject(error) : resolve(store)));
  });
}

function* inspectDirectory<Identity>(
  disk: Disk,
  owner: DirectoryOwner<Identity>,
): Steps<Omit<LockedDirectory<Identity>, 'lock'>> {
  const names = yield* list(disk);
  if (names.includes(IDENTITY_FILE)) {
    return { identity: owner.identify(yield* readFile(disk, IDENTITY_FILE)), names };
  }
  owner.checkUnmade(names.filter((name) => name !== LOCK_FILE));
  return { identity: null, names };
}

function* takeLock(disk: Disk, users: string): Steps<DiskLock> {
  try {
    return yield* lock(disk, LOCK_FILE);
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== 'locked') throw error;
    const message = `${disk.location} is in use: ${error.message}. Two ${users} cannot share a directory`;
    throw new SmaltiError('STORAGE_LOCKED', message, { cause: error, details: { location: disk.location } });
  }
}

function toStoreError(error: DiskError, location: string, faults: DiskFaults): SmaltiError {
  if (error.code === 'full') return faults.full(location, error);
  if (error.code !== 'denied' && error.code !== 'missing') return faults.failed(location, error);
  const message = `${location}: ${error.path}: ${error.message}. Check that the directory exists and is readable and writable`;
  return new SmaltiError('STORAGE_ACCESS', message, {
    cause: error,
    details: { location, file: error.path },
  });
}
