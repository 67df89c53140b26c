import {
  type Disk,
  type Logger,
  type LogStore,
  type Scheduler,
  SmaltiError,
  type SnapshotStore,
  textCodec,
} from '@smalti/core';
import * as steps from '@smalti/core/steps';
import { closeOnError, closeStore, DirectoryLock } from './directory-lock.ts';
import {
  BUILT_IN_STORES,
  formatStoreRecord,
  parseStoreRecord,
  STORE_PATHS,
  type StoreKind,
  type StoreOwner,
  type StoreRecord,
} from './store-record.ts';

type Store = LogStore | SnapshotStore;

const DISK_FAULTS: steps.DiskFaults = {
  full: (location, cause) =>
    new SmaltiError('STORAGE_FULL', `${location}: the disk is full; free some space`, {
      cause,
      retryable: true,
    }),
  failed: (location, cause) =>
    new SmaltiError('STORAGE_FAILED', `${location}: ${cause.message}; check the device`, { cause }),
};

/** The options of {@link StoreDirectory.open}. */
export interface StoreOpening<Opened extends Store> {
  readonly kind: StoreKind;
  /** The name of the store, if it is known before the store opens. */
  readonly name?: string | undefined;
  /** Calls the store's factory. The store must get `disk` as its directory, unless it opens a copy. */
  open(disk: Disk): Promise<Opened>;
  /** Returns the error for a directory that another store has written. */
  mismatch(writtenBy: string, configured: string): SmaltiError;
  /**
   * Throws if the store is not this node's. Otherwise returns the owner to record, or null to leave the
   * record as it is. The directory of a log is locked by then.
   */
  accept(store: Opened, recorded: StoreRecord | null): Promise<StoreOwner | null>;
}

/**
 * Opens a store in its directory, for every kind of node and for the offline commands. It refuses the
 * directory of another store or of a running node, even if the store does not check that itself.
 */
export class StoreDirectory {
  readonly lock: DirectoryLock;
  readonly #disk: Disk;
  readonly #scheduler: Scheduler;
  readonly #isReadOnly: boolean;

  /**
   * @param isReadOnly is true for a tool that must not change the directory.
   * @param mayRunUnlocked is the option `allowUnlockedDirectory`.
   */
  constructor(
    ports: { readonly scheduler: Scheduler; readonly logger: Logger },
    disk: Disk,
    isReadOnly = false,
    mayRunUnlocked = false,
  ) {
    this.lock = new DirectoryLock(disk, isReadOnly ? null : ports.logger, mayRunUnlocked);
    this.#disk = disk;
    this.#scheduler = ports.scheduler;
    this.#isReadOnly = isReadOnly;
  }

  /**
   * Opens the store. After a log store has closed, the caller must release `lock`.
   * @throws SmaltiError `STORAGE_*`, `PLUGIN_MISMATCH`. The store is then closed, and the lock is released.
   */
  async open<Opened extends Store>(opening: StoreOpening<Opened>): Promise<Opened> {
    try {
      const before = await this.readRecord();
      if (opening.name !== undefined) refuseOtherStore(opening, before?.name, opening.name);
      const open = (disk: Disk) => this.#openIfOwn(opening, disk, before);
      // The lock of the data directory covers the checkpoints too.
      const store = await (opening.kind === 'logStore'
        ? this.lock.openStore(before !== null, open)
        : open(this.#disk));
      await closeOnError(store, () => this.#record(opening, store));
      return store;
    } catch (error) {
      await this.lock.release();
      throw error;
    }
  }

  /**
   * Returns the record of the directory, or null if it has none.
   * @throws SmaltiError `STORAGE_*`.
   */
  async readRecord(): Promise<StoreRecord | null> {
    const text = await this.readText(STORE_PATHS.record);
    return text === null ? null : parseStoreRecord(`${this.#disk.location}/${STORE_PATHS.record}`, text);
  }

  /** The location of the directory, for messages. */
  get location(): string {
    return this.#disk.location;
  }

  /**
   * Returns null for a missing file, and an empty string for one that is not text.
   * @throws SmaltiError `STORAGE_*`.
   */
  readText(name: string): Promise<string | null> {
    return this.#run(readText(this.#disk, name));
  }

  /**
   * Replaces a file atomically and durably.
   * @throws SmaltiError `STORAGE_*`.
   */
  writeText(name: string, text: string): Promise<void> {
    return this.#run(replaceFile(this.#disk, name, text));
  }

  /**
   * Deletes a file durably.
   * @throws SmaltiError `STORAGE_*`.
   */
  async remove(name: string): Promise<void> {
    await this.#run(steps.unlink(this.#disk, name));
    await this.#run(steps.syncDirectory(this.#disk));
  }

  /** @throws SmaltiError `STORAGE_*`. */
  list(): Promise<readonly string[]> {
    return this.#run(steps.list(this.#disk));
  }

  /**
   * A store's name is known only once it is open. The wrong store is closed again, and the files that it
   * created are removed.
   */
  async #openIfOwn<Opened extends Store>(
    opening: StoreOpening<Opened>,
    disk: Disk,
    recorded: StoreRecord | null,
  ): Promise<Opened> {
    const { kind } = opening;
    const builtIn = await this.#findBuiltIn(kind);
    const writtenBy = recorded?.name ?? builtIn;
    const listFiles = async () => (await this.list()).filter((name) => name.startsWith(STORE_PATHS[kind]));
    const mayRemoveFiles = writtenBy !== undefined && !this.#isReadOnly && (await listFiles()).length === 0;
    const store = await opening.open(disk).catch((error: unknown) => {
      throw recorded === null
        ? error
        : explainForeign(error, `The directory was written by ${recorded.name}, for node ${recorded.node}`);
    });
    if (writtenBy === undefined || writtenBy === store.descriptor.name) return store;
    await closeStore(store);
    if (mayRemoveFiles) for (const name of await listFiles()) await this.#run(steps.unlink(this.#disk, name));
    throw opening.mismatch(writtenBy, store.descriptor.name);
  }

  /** Returns the name of the built-in store if that store has written the directory. */
  async #findBuiltIn(kind: StoreKind): Promise<string | undefined> {
    const identity = await this.readText(steps.IDENTITY_FILE);
    const builtIn = Object.values(BUILT_IN_STORES).find((each) => identity?.startsWith(each.identityPrefix));
    if (builtIn === undefined || builtIn === BUILT_IN_STORES[kind]) return builtIn?.name;
    const message = `${this.#disk.location} was written by ${builtIn.name}: give plugins.${kind} a directory of its own`;
    throw new SmaltiError('STORAGE_FOREIGN', message);
  }

  async #record<Opened extends Store>(opening: StoreOpening<Opened>, store: Opened): Promise<void> {
    const { name } = store.descriptor;
    // Another node may have used the directory while this store opened.
    const recorded = await this.readRecord();
    refuseOtherStore(opening, recorded?.name, name);
    const owner = await opening.accept(store, recorded);
    if (owner === null || this.#isReadOnly || name === BUILT_IN_STORES[opening.kind].name) return;
    const text = formatStoreRecord({ name, durable: store.durable ?? false, ...owner });
    await this.writeText(STORE_PATHS.record, text);
  }

  #run<T>(work: steps.Steps<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      steps.openStore(work, { disk: this.#disk, scheduler: this.#scheduler }, DISK_FAULTS, (error, value) =>
        error === null ? resolve(value as T) : reject(error),
      );
    });
  }
}

function refuseOtherStore(
  { mismatch }: Pick<StoreOpening<Store>, 'mismatch'>,
  writtenBy: string | undefined,
  configured: string,
): void {
  if (writtenBy !== undefined && writtenBy !== configured) throw mismatch(writtenBy, configured);
}

/** Adds a sentence to a `STORAGE_FOREIGN` error, and returns any other error unchanged. */
export function explainForeign(error: unknown, sentence: string): unknown {
  if (!(error instanceof SmaltiError) || error.code !== 'STORAGE_FOREIGN') return error;
  return new SmaltiError(error.code, `${error.message}. ${sentence}`, {
    cause: error,
    details: error.details,
  });
}

function* readText(disk: Disk, name: string): steps.Steps<string | null> {
  if (!(yield* steps.list(disk)).includes(name)) return null;
  const bytes = yield* steps.readFile(disk, name);
  try {
    return textCodec.decode(bytes);
  } catch {
    return '';
  }
}

function* replaceFile(disk: Disk, name: string, text: string): steps.Steps<void> {
  const unfinished = `${name}.new`;
  if ((yield* steps.list(disk)).includes(unfinished)) yield* steps.unlink(disk, unfinished);
  const file = yield* steps.open(disk, unfinished, 'create');
  try {
    yield* steps.writeAndSync(file, 0, textCodec.encode(text));
  } finally {
    yield* steps.abandon(file);
  }
  yield* steps.rename(disk, unfinished, name);
  yield* steps.syncDirectory(disk);
}
