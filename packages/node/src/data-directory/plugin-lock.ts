import { hostname } from 'node:os';
import { resolve as resolvePath } from 'node:path';
import {
  type Disk,
  type DiskError,
  type DiskLock,
  type Logger,
  type LogStore,
  SmaltiError,
} from '@smalti/core';
import { findHolder } from '@smalti/platform-node';
import { NODE_LOCK } from './layout.ts';

/** A `full` error with another cause is a passing lack of resources, such as file descriptors. */
const NO_SPACE_ERROR_CODES: ReadonlySet<string> = new Set(['ENOSPC', 'EDQUOT']);

/** The directories in which this process is opening a plugin, and whose lock may therefore be free. */
const openingDirectories = new Set<string>();

/**
 * Keeps the directory of a log store plugin locked. A plugin may take the directory's lock itself, so the lock must be free while the plugin
 * opens. Afterwards, either the plugin or this class must hold it.
 */
export class PluginLock {
  readonly #isReadOnly: boolean;
  #lock: DiskLock | null = null;

  /** @param isReadOnly is true for a tool, which also reads a directory that cannot be locked. */
  constructor(isReadOnly: boolean) {
    this.#isReadOnly = isReadOnly;
  }

  /** True if this class holds the lock. A log can be opened more than once, because that is retried if the disk was full. */
  get isHeld(): boolean {
    return this.#lock !== null;
  }

  /**
   * Opens a plugin, and then takes the lock unless the plugin has taken it.
   *
   * @param disk the disk that the plugin gets.
   * @throws SmaltiError `STORAGE_LOCKED` if the lock has another holder; `STORAGE_FAILED`, `STORAGE_FULL`.
   */
  async openLocked(
    disk: Disk,
    directory: string,
    logger: Logger,
    open: () => Promise<LogStore>,
  ): Promise<LogStore> {
    const path = resolvePath(directory);
    if (openingDirectories.has(path)) throw inUseError(directory, 'this same process is opening it');
    openingDirectories.add(path);
    let store: LogStore | undefined;
    try {
      // Only an attempt to take the lock reveals a holder in another container.
      this.#throwIfFatal(await this.take(disk), directory);
      await this.release();
      const isLockedThroughDisk = trackLock(disk);
      store = await open();
      if (!isLockedThroughDisk()) await this.#takeForPlugin(disk, directory, logger);
      return store;
    } catch (error) {
      await new Promise((resolve) => (store === undefined ? resolve(null) : store.close(resolve)));
      throw error;
    } finally {
      openingDirectories.delete(path);
    }
  }

  /** Takes the lock by which other commands recognize a running node. Returns the error if it could not be taken. */
  take(disk: Disk): Promise<DiskError | null> {
    return new Promise((resolve) => {
      disk.lock(NODE_LOCK, (error, lock) => {
        if (error === null) this.#lock = lock;
        resolve(error);
      });
    });
  }

  async release(): Promise<void> {
    const lock = this.#lock;
    this.#lock = null;
    if (lock !== null) await new Promise((resolve) => lock.release(resolve));
  }

  async #takeForPlugin(disk: Disk, directory: string, logger: Logger): Promise<void> {
    const error = await this.take(disk);
    // A plugin may also take the lock through a disk of its own.
    if (error === null || (error.code === 'locked' && (await isLockedByThisProcess(directory)))) return;
    this.#throwIfFatal(error, directory);
    if (this.#isReadOnly) return;
    // The plugin may keep its log elsewhere, so the node can work although it cannot write the lock's files.
    logger.warn(
      `${directory} cannot be locked (${error.message}), so this node runs without the lock: make sure that no other process opens the directory. ` +
        'Check its permissions and free space, then restart the node',
      { directory },
    );
  }

  #throwIfFatal(error: DiskError | null, directory: string): void {
    if (error?.code === 'locked') throw inUseError(directory, error.message);
    if (error === null || this.#isReadOnly) return;
    const problem = `${directory} cannot be locked (${error.message})`;
    const facts = { cause: error, details: { directory } };
    if (error.code === 'io') throw new SmaltiError('STORAGE_FAILED', `${problem}; check the disk`, facts);
    if (error.code === 'full' && !NO_SPACE_ERROR_CODES.has(Object(error.cause).code))
      throw new SmaltiError('STORAGE_FULL', `${problem}; check the limits on open files and memory`, {
        ...facts,
        retryable: true,
      });
  }
}

/** Intercepts `disk.lock`, and returns a function that is true while the directory's lock is held through `disk`. */
function trackLock(disk: Disk): () => boolean {
  let held: DiskLock | null = null;
  const lockFile = disk.lock.bind(disk);
  disk.lock = (path, done) =>
    lockFile(path, (error, lock) => {
      if (error !== null || path !== NODE_LOCK) return done(error, lock);
      held = lock;
      done(null, {
        release(released) {
          if (held === lock) held = null;
          lock.release(released);
        },
      });
    });
  return () => held !== null;
}

/** Another container can have the same process id and host name, but its lock is not seen. */
async function isLockedByThisProcess(directory: string): Promise<boolean> {
  const holder = await findHolder(directory, NODE_LOCK).catch(() => null);
  return holder?.isSeen === true && holder.name === `process ${process.pid} on ${hostname()}`;
}

function inUseError(directory: string, why: string): SmaltiError {
  const message = `${directory} is in use: ${why}. Two nodes cannot share a directory`;
  return new SmaltiError('STORAGE_LOCKED', message, { details: { directory } });
}
