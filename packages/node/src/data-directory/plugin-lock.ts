import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type Disk, type DiskError, type DiskLock, type Logger, SmaltiError } from '@smalti/core';
import { LOCK_FILE_PREFIX } from '@smalti/platform-node';
import { exists } from './create.ts';
import { HELD_LOCK_FILE, NODE_LOCK, PRIVATE_LOCK } from './layout.ts';

/** A `full` error with another cause is a passing lack of resources, such as file descriptors. */
const NO_SPACE_ERROR_CODES: ReadonlySet<string> = new Set(['ENOSPC', 'EDQUOT']);

/**
 * Keeps two nodes from using the same data directory when a plugin stores the log. It needs two locks.
 *
 * {@link NODE_LOCK} is the usual lock of a running node. A plugin may take it itself, so it must be free
 * while the plugin opens. If it is held afterwards, the holder may be the plugin or another node. So each
 * node also takes {@link PRIVATE_LOCK}, which no plugin uses, and which only one of two starting nodes can
 * get.
 */
export class PluginLock {
  readonly #locksByName = new Map<string, DiskLock>();

  /**
   * True if this class holds {@link NODE_LOCK}. A log can be opened more than once, because that is retried
   * if the disk was full.
   */
  get isHeld(): boolean {
    return this.#locksByName.has(NODE_LOCK);
  }

  /**
   * Refuses a directory that is in use, before the plugin opens. Only an attempt to take the lock reveals a
   * holder in another container.
   * @throws SmaltiError `STORAGE_LOCKED`.
   */
  async probe(disk: Disk, directory: string): Promise<void> {
    // The attempt would create the file, and a plugin may demand an empty directory for its first start.
    if (!(await exists(join(directory, HELD_LOCK_FILE)))) return;
    // Otherwise a node that starts at the same time could mistake this attempt for its plugin's lock.
    if (await exists(join(directory, LOCK_FILE_PREFIX + PRIVATE_LOCK)))
      await this.#takePrivate(disk, directory);
    throwIfLocked(await this.take(disk), directory);
    await this.#release(NODE_LOCK);
  }

  /**
   * Locks the directory after the plugin has opened, and before the node deletes or records anything.
   * @throws SmaltiError `STORAGE_LOCKED`, `STORAGE_FAILED`, `STORAGE_FULL`.
   */
  async takeForNode(disk: Disk, directory: string, logger: Logger): Promise<void> {
    await this.#takePrivate(disk, directory);
    const error = await this.take(disk);
    // If the lock is already held, the plugin has taken it.
    if (error !== null && error.code !== 'locked') reportLockFailure(error, directory, logger);
  }

  /**
   * Takes a lock, by default the one by which other commands recognize a running node. Returns the error if
   * it could not be taken.
   */
  async take(disk: Disk, name: string = NODE_LOCK): Promise<DiskError | null> {
    if (this.#locksByName.has(name)) return null;
    return await new Promise((resolve) => {
      disk.lock(name, (error, lock) => {
        if (error === null) this.#locksByName.set(name, lock);
        resolve(error);
      });
    });
  }

  async release(): Promise<void> {
    // In the other order, the next node could mistake this holder of `NODE_LOCK` for its plugin.
    await this.#release(NODE_LOCK);
    await this.#release(PRIVATE_LOCK);
  }

  async #takePrivate(disk: Disk, directory: string): Promise<void> {
    // Other failures are reported only for `NODE_LOCK`, which still keeps out every node that starts later.
    throwIfLocked(await this.take(disk, PRIVATE_LOCK), directory);
    // This file only names the holder. Release 0.6.0 would mistake it for the plugin's data if a crash left
    // it behind.
    await rm(join(directory, PRIVATE_LOCK), { force: true }).catch(() => {});
  }

  async #release(name: string): Promise<void> {
    const lock = this.#locksByName.get(name);
    this.#locksByName.delete(name);
    if (lock !== undefined) await new Promise((resolve) => lock.release(resolve));
  }
}

function throwIfLocked(error: DiskError | null, directory: string): void {
  if (error?.code !== 'locked') return;
  const message = `${directory} is in use: ${error.message}. Two nodes cannot share a directory`;
  throw new SmaltiError('STORAGE_LOCKED', message, { details: { directory } });
}

/** Logs a warning if the node can run without the lock, and otherwise throws. */
function reportLockFailure(error: DiskError, directory: string, logger: Logger): void {
  const problem = `${directory} cannot be locked (${error.message})`;
  const facts = { cause: error, details: { directory } };
  if (error.code === 'io') throw new SmaltiError('STORAGE_FAILED', `${problem}; check the disk`, facts);
  if (error.code === 'full' && !NO_SPACE_ERROR_CODES.has(Object(error.cause).code))
    throw new SmaltiError('STORAGE_FULL', `${problem}; check the limits on open files and memory`, {
      ...facts,
      retryable: true,
    });
  // The plugin may keep its log elsewhere, so the node can work although it cannot write the lock's files.
  logger.warn(
    `${problem}, so this node runs without the lock: make sure that no other process opens the directory. ` +
      'Check its permissions and free space, then restart the node',
    { directory },
  );
}
