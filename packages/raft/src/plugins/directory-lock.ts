import {
  type Disk,
  DiskError,
  type DiskLock,
  type Logger,
  SmaltiError,
  type StoreCallback,
} from '@smalti/core';
import { STORE_PATHS } from './store-record.ts';

/** A `full` error with another cause is a passing lack of resources, such as file descriptors. */
const NO_SPACE_ERROR_CODES: ReadonlySet<string> = new Set(['ENOSPC', 'EDQUOT']);

interface Closable {
  close(done: StoreCallback): void;
}

/**
 * Keeps two nodes from using one data directory, whether or not their log stores lock it. It needs two locks.
 *
 * - `STORE_PATHS.lock` is the lock by which every release and command recognizes a running node. A store may
 *   take it too, so it must be free while the store opens.
 * - `STORE_PATHS.privateLock` is taken by no store, so only one of two starting nodes gets it.
 */
export class DirectoryLock {
  readonly #disk: Disk;
  readonly #logger: Logger | null;
  readonly #locksByName = new Map<string, DiskLock>();
  readonly #mayRunUnlocked: boolean;
  #isHeldByStore = false;
  /** The error to report in place of the store's own, after the store was denied a weak lock. */
  #refusal: SmaltiError | null = null;

  /**
   * @param logger is null for a tool that only reads. Such a tool creates no second lock file, and also reads
   * a directory that cannot be locked.
   * @param mayRunUnlocked is the option `allowUnlockedDirectory`.
   */
  constructor(disk: Disk, logger: Logger | null, mayRunUnlocked = false) {
    this.#mayRunUnlocked = mayRunUnlocked || logger === null;
    this.#disk = disk;
    this.#logger = logger;
  }

  /**
   * Takes the lock at once, for a store that opens a copy of the directory.
   * @throws SmaltiError `STORAGE_*`.
   */
  async take(): Promise<void> {
    const error = await this.#take(STORE_PATHS.lock);
    this.#throwIfLocked(error);
    this.#refuseUnlocked(error);
  }

  /**
   * Opens a store, and returns it with the directory locked. The caller must call `release` after a failure
   * too.
   * @param isUsed is false at a first start. No lock file is then created before the store has opened,
   * because a plugin may demand an empty directory.
   * @param open opens the store on the given disk. It is called a second time if the holder of the lock
   * cannot be identified otherwise.
   * @throws SmaltiError `STORAGE_LOCKED`, `STORAGE_ACCESS`, `STORAGE_FAILED`, `STORAGE_FULL`, or the error of
   * `open`.
   */
  async openStore<Store extends Closable>(
    isUsed: boolean,
    open: (disk: Disk) => Promise<Store>,
  ): Promise<Store> {
    if (isUsed && !this.#locksByName.has(STORE_PATHS.lock)) await this.#refuseIfHeld();
    const disk = this.#observedDisk();
    const store = await open(disk).catch((error: unknown) => Promise.reject(this.#refusal ?? error));
    if (await closeOnError(store, () => this.#lockBesideStore())) return store;
    // The holder is a node that has no private lock, or the store through a disk of its own. Only the store's
    // lock is free after the store has closed.
    await closeStore(store);
    await this.#refuseIfHeld();
    const reopened = await open(disk);
    await closeOnError(reopened, () => this.#lockBesideStore());
    return reopened;
  }

  /** Releases the directory. Call it after the store has closed. */
  async release(): Promise<void> {
    // In the other order, the next node could mistake this holder of the lock for its store.
    await this.#release(STORE_PATHS.lock);
    await this.#release(STORE_PATHS.privateLock);
  }

  /** Only an attempt to take the lock reveals a holder in another container. */
  async #refuseIfHeld(): Promise<void> {
    // Otherwise a node that starts at the same time could mistake this attempt for its store's lock.
    await this.#takePrivate();
    await this.take();
    await this.#release(STORE_PATHS.lock);
  }

  /** Returns false if the lock has a holder that may be another node. */
  async #lockBesideStore(): Promise<boolean> {
    await this.#takePrivate();
    const error = this.#isHeldByStore ? null : await this.#take(STORE_PATHS.lock);
    // `@smalti/platform-node` reports whether this thread holds the lock. The private lock excludes the other
    // nodes of this thread, so such a holder is the store.
    if (error?.code === 'locked') return Object(error.cause).isHeldHere === true;
    this.#refuseUnlocked(error);
    if (error !== null) {
      const directory = this.#disk.location;
      const text = `${directory} cannot be locked (${error.message}), so this node runs without the lock: make sure that no other process opens the directory`;
      this.#logger?.warn(text, { directory });
    }
    return true;
  }

  /**
   * Other failures are reported only for the main lock, which still keeps out every node that starts later.
   */
  async #takePrivate(): Promise<void> {
    if (this.#logger !== null) this.#throwIfLocked(await this.#take(STORE_PATHS.privateLock));
  }

  /** Returns the disk for the store, through which this class learns whether the store holds the lock. */
  #observedDisk(): Disk {
    const disk = this.#disk;
    let lock: Disk['lock'] = (path, done) =>
      disk.lock(path, (error, held) => {
        if (error !== null || path !== STORE_PATHS.lock) return done(error, held);
        // The store must not get as far as repairing a log that another process may be writing.
        if (held.weakness !== undefined && !this.#mayRunUnlocked) {
          this.#refusal = unlockedError(disk.location, held.weakness);
          const denial = new DiskError('denied', path, held.weakness);
          return held.release(() => done(denial, undefined as never));
        }
        this.#isHeldByStore = true;
        done(null, {
          release: (released) => {
            this.#isHeldByStore = false;
            held.release(released);
          },
        });
      });
    // The target is a copy, because a proxy may not replace the read-only properties of its target.
    return new Proxy<Disk>(Object.setPrototypeOf({ ...disk }, Object.getPrototypeOf(disk)), {
      get(_, key) {
        const value: unknown = key === 'lock' ? lock : Reflect.get(disk, key);
        return typeof value === 'function' ? value.bind(disk) : value;
      },
      set(_, key, value) {
        // A wrapper of the observer would call itself if it replaced the disk's own method.
        if (key === 'lock') lock = value;
        return key === 'lock' || Reflect.set(disk, key, value);
      },
    });
  }

  /** Returns the error if the lock could not be taken. */
  async #take(name: string): Promise<DiskError | null> {
    if (this.#locksByName.has(name)) return null;
    return await new Promise((resolve) => {
      this.#disk.lock(name, (error, lock) => {
        if (error === null) this.#locksByName.set(name, lock);
        resolve(error);
      });
    });
  }

  async #release(name: string): Promise<void> {
    const lock = this.#locksByName.get(name);
    this.#locksByName.delete(name);
    if (lock !== undefined) await new Promise((resolve) => lock.release(resolve));
  }

  #throwIfLocked(cause: DiskError | null): void {
    if (cause?.code !== 'locked') return;
    const directory = this.#disk.location;
    const advice = this.#logger === null ? 'Stop that process first' : 'Two nodes cannot share a directory';
    const message = `${directory} is in use: ${cause.message}. ${advice}`;
    throw new SmaltiError('STORAGE_LOCKED', message, { cause, details: { directory } });
  }

  /**
   * Throws unless the node has a full lock, or may run without one.
   * @param error is the result of taking the main lock, which no other process holds.
   */
  #refuseUnlocked(error: DiskError | null): void {
    if (this.#logger === null) return;
    const directory = this.#disk.location;
    if (error === null) {
      const weakness = this.#locksByName.get(STORE_PATHS.lock)?.weakness;
      if (weakness !== undefined && !this.#mayRunUnlocked) throw unlockedError(directory, weakness);
      return;
    }
    const problem = `${directory} cannot be locked (${error.message})`;
    const facts = { cause: error, details: { directory } };
    if (error.code === 'io') throw new SmaltiError('STORAGE_FAILED', `${problem}; check the disk`, facts);
    const lacksSpace = error.code === 'full' && NO_SPACE_ERROR_CODES.has(Object(error.cause).code);
    if (error.code === 'full' && !(lacksSpace && this.#mayRunUnlocked)) {
      const advice = lacksSpace ? 'free some space' : 'check the limits on open files and memory';
      throw new SmaltiError('STORAGE_FULL', `${problem}; ${advice}`, { ...facts, retryable: true });
    }
    if (!this.#mayRunUnlocked) throw unlockedError(directory, error.message);
  }
}

/** Returns the refusal to write to a directory that a second process could open too. */
export function unlockedError(directory: string, why: string): SmaltiError {
  const message =
    `${directory} cannot be locked (${why}), so a second process could open it and corrupt its data. Remove that ` +
    'cause. If nothing else can ever open the directory, you may instead set allowUnlockedDirectory ' +
    '(--allow-unlocked-directory, or SMALTI_ALLOW_UNLOCKED_DIRECTORY=true)';
  return new SmaltiError('STORAGE_ACCESS', message, { details: { directory } });
}

/** Closes a store whose error no longer matters. */
export function closeStore(store: Closable): Promise<void> {
  return new Promise((resolve) => store.close(() => resolve()));
}

export async function closeOnError<T>(store: Closable, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    await closeStore(store);
    throw error;
  }
}
