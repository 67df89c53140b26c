import { readdir, readFile, rm } from 'node:fs/promises';
import { join, resolve as resolvePath } from 'node:path';
import { type Disk, type LogStore, SmaltiError, type SnapshotStore } from '@smalti/core';
import { IDENTITY_FILE } from '@smalti/core/steps';
import { findHolder, LOCK_FILE_PREFIX, openDisk } from '@smalti/platform-node';
import type {
  CheckpointStoreContext,
  LogStoreContext,
  Platform,
  PluginFactory,
  StoreContext,
} from '@smalti/raft';
import { BUILT_IN_STORES, type StoreRecord } from '@smalti/raft/internal';
import { chunkFiles, openChunks } from '@smalti/storage-chunks';
import { openWal, type WalOptions, walFiles } from '@smalti/storage-wal';
import { isBuiltInPlugin } from '../plugins/kinds.ts';
import type { NodePlugins } from '../plugins/node-plugins.ts';
import { makeDirectory } from './create.ts';
import { FileWatch, type WatchPorts } from './file-watch.ts';
import { isNodeFile, NODE_FILES, NODE_FOLDERS, NODE_LOCK, PLUGIN_FILES } from './layout.ts';
import { PluginLock } from './plugin-lock.ts';
import type { StartWatch } from './start-watch.ts';
import { CopyFailed, StoreCopy } from './store-copy.ts';
import { readStoreRecord, writeStoreRecord } from './store-record.ts';
import { WatchedDisk, watchPluginFiles, withholdWrites } from './watched-stores.ts';

/**
 * For each kind of store: the built-in store, the start of its `identity` file, the name of
 * `StoreContext.file`, and the names in its directory that a copy for a plugin omits.
 */
const STORE_KINDS = {
  logStore: {
    builtIn: BUILT_IN_STORES.logStore.name,
    identity: walFiles.identityPrefix,
    file: PLUGIN_FILES.logStore,
    omitted: new Set<string>([
      NODE_LOCK,
      ...Object.values(NODE_FOLDERS).filter((name) => name !== NODE_FOLDERS.unfinishedRestore),
    ]),
  },
  checkpointStore: {
    builtIn: BUILT_IN_STORES.checkpointStore.name,
    identity: chunkFiles.identityPrefix,
    file: PLUGIN_FILES.checkpointStore,
    omitted: new Set<string>([NODE_LOCK, NODE_FOLDERS.lostAndFound]),
  },
} as const;
type StoreKind = keyof typeof STORE_KINDS;
type Store = LogStore | SnapshotStore;

/** A grace period so long that no chunks are garbage-collected while a tool reads the checkpoints. */
const READ_ONLY_GC_GRACE_MS = 86_400_000;
/**
 * A tool scans every pack, so that it reports each damaged batch, and uses an intact earlier copy of a
 * damaged chunk.
 */
const READ_ONLY_CHUNK_OPTIONS = { graceMs: READ_ONLY_GC_GRACE_MS, verifyAtOpen: true };

/**
 * How a tool opens a directory without changing it. The built-in stores get a read-only disk, and plugins
 * normally get a {@link StoreCopy}.
 */
export interface ReadOnlyAccess {
  /** With `shared`, a node may be using the directory. */
  readonly readOnly: true | 'shared';
  readonly wasRead?: (bytes: number) => void;
}

/** The directory was written by another store than the configured one. The code is `STORAGE_FOREIGN`. */
export class StoreMismatch extends SmaltiError {
  constructor(kind: StoreKind, directory: string, writtenBy: string, configured: string) {
    const advice =
      writtenBy === STORE_KINDS[kind].builtIn
        ? `remove plugins.${kind}`
        : `set plugins.${kind} to that store (on the command line, in the module that --config names)`;
    const message =
      `${directory} was written by ${writtenBy}, and cannot be opened with ${configured}: ${advice}. ` +
      'To change the store, replace the node with one that has an empty directory, or restore a backup';
    super('STORAGE_FOREIGN', message, { details: { directory, kind, writtenBy, configured } });
  }
}

/**
 * Opens the log store and the checkpoint store of a data directory with the configured plugins, for nodes and
 * offline commands alike. To one store, a directory written by another store looks empty, so this class
 * records which store wrote a directory, and refuses to open it with any other store.
 */
export class DirectoryStores {
  readonly #dataDir: string;
  readonly #plugins: NodePlugins;
  readonly #access: ReadOnlyAccess | undefined;
  readonly #copy: StoreCopy;
  readonly #lock = new PluginLock();
  #watch: FileWatch | null = null;
  #startWatch: StartWatch | undefined;

  constructor(data: string, plugins: NodePlugins, access?: ReadOnlyAccess) {
    this.#dataDir = data;
    this.#plugins = plugins;
    this.#access = access;
    this.#copy = new StoreCopy(data, access?.wasRead);
  }

  /**
   * Returns a watch over the files of the stores that are opened afterwards. Close it before those stores.
   */
  watchFiles(ports: WatchPorts, startWatch?: StartWatch): FileWatch {
    this.#startWatch = startWatch;
    this.#watch ??= new FileWatch(ports);
    return this.#watch;
  }

  /**
   * @param directory differs from the data directory while a restore builds the log.
   * @throws SmaltiError `STORAGE_*`, `PLUGIN_MISMATCH`.
   */
  async openLog(
    platform: Platform,
    given: Pick<LogStoreContext, 'node'> &
      Partial<Pick<LogStoreContext, 'accept' | 'progress'>> & { readonly wal?: WalOptions },
    directory = this.#dataDir,
  ): Promise<LogStore> {
    const { node, accept = () => {}, progress = () => {}, wal = {} } = given;
    const factory = this.#plugins.given.logStore ?? openWal;
    const isBuiltIn = isBuiltInPlugin(factory);
    const recorded = await this.#readRecord('logStore', directory, isBuiltIn);
    const needsLock = !isBuiltIn && this.#access?.readOnly !== 'shared' && !this.#lock.isHeld;
    if (needsLock) await refuseLocked(directory);
    const isCopied =
      !isBuiltIn && this.#access !== undefined && !(await isKeptElsewhere('logStore', directory));
    if (isCopied && this.#access?.readOnly === true) await this.#lockOriginal(directory);
    const place = await this.#createContext('logStore', directory, platform, isBuiltIn, isCopied);
    const context = { ...place, node, accept, progress, ...(isBuiltIn ? { options: wal } : {}) };
    if (needsLock && !isCopied) await this.#lock.probe(place.disk, directory);
    const store = await this.#open<LogStoreContext, LogStore>('logStore', factory, context, recorded);
    await closeOnError(store, async () => {
      if (needsLock && !isCopied) await this.#lockForPlugin(place.disk, directory, platform);
      if (recorded?.durable && recorded.incarnation !== store.identity.incarnation)
        throw logMismatchError(directory, store, isCopied);
      accept(store.groups);
      if (this.#access !== undefined || recorded?.incarnation === store.identity.incarnation) return;
      // These checkpoints belong to a log that was lost with the previous process.
      if (recorded !== null)
        await rm(join(this.#dataDir, NODE_FOLDERS.checkpoints), { recursive: true, force: true });
      await recordPlugin('logStore', directory, store, store.identity);
    });
    if (this.#watch !== null && store.durable) withholdWrites(store, this.#watch);
    await this.#watchPlugin('logStore', directory, store);
    return store;
  }

  /** @throws SmaltiError `STORAGE_*`, `PLUGIN_MISMATCH`. */
  async openCheckpoints(platform: Platform, owner: CheckpointStoreContext['owner']): Promise<SnapshotStore> {
    const directory = join(this.#dataDir, NODE_FOLDERS.checkpoints);
    const given = this.#plugins.given.checkpointStore ?? openChunks;
    const isBuiltIn = isBuiltInPlugin(given);
    if (this.#access === undefined) await makeDirectory(directory);
    const recorded = await this.#readRecord('checkpointStore', directory, isBuiltIn);
    const factory =
      isBuiltIn && this.#access !== undefined
        ? (context: CheckpointStoreContext) => openChunks({ ...context, options: READ_ONLY_CHUNK_OPTIONS })
        : given;
    // Nothing shows whether a copy has all of a store's checkpoints, so a recovery, which has no other
    // source, reads the original.
    const isCopied =
      !isBuiltIn &&
      this.#access?.readOnly === 'shared' &&
      !(await isKeptElsewhere('checkpointStore', directory));
    const place = await this.#createContext('checkpointStore', directory, platform, isBuiltIn, isCopied);
    const store = await this.#open('checkpointStore', factory, { ...place, owner }, recorded);
    if (this.#access === undefined && recorded === null)
      await closeOnError(store, () => recordPlugin('checkpointStore', directory, store, owner));
    await this.#watchPlugin('checkpointStore', directory, store);
    return store;
  }

  /** Replaces the paths of a plugin's temporary copy in a message with those in the data directory. */
  withOriginalPaths(message: string): string {
    return this.#copy.withOriginalPaths(message);
  }

  /** Releases the directory, and removes its copy. Call it after the stores have closed. */
  async release(): Promise<void> {
    this.#watch?.close();
    await this.#lock.release();
    await this.#copy.remove();
  }

  async #watchPlugin(
    kind: StoreKind,
    directory: string,
    { descriptor: { name }, durable }: Store,
  ): Promise<void> {
    if (this.#watch === null || name === STORE_KINDS[kind].builtIn || !durable) return;
    await watchPluginFiles(this.#watch, resolvePath(directory), name, await listStoreFiles(kind, directory));
  }

  async #readRecord(kind: StoreKind, directory: string, isBuiltIn: boolean): Promise<StoreRecord | null> {
    const recorded = await readStoreRecord(directory);
    if (recorded !== null && isBuiltIn)
      throw new StoreMismatch(kind, directory, recorded.name, STORE_KINDS[kind].builtIn);
    return recorded;
  }

  async #createContext(
    kind: StoreKind,
    directory: string,
    platform: Platform,
    isBuiltIn: boolean,
    isCopied: boolean,
  ): Promise<StoreContext> {
    const { file, omitted } = STORE_KINDS[kind];
    if (this.#access === undefined || isBuiltIn) {
      const opened = await openDisk(directory, this.#access);
      const disk = this.#watch === null ? opened : new WatchedDisk(opened, this.#watch, this.#startWatch);
      return { ...platform, directory, disk, file: join(directory, file) };
    }
    // Only `disk` can be made read-only, and a plugin may use `directory` or `file` instead.
    const copy = await this.#copy.add(directory, (name) =>
      isCopied ? !omitted.has(name) : name.startsWith(file),
    );
    return {
      ...platform,
      directory: isCopied ? copy : directory,
      disk: await (isCopied ? openDisk(copy) : openDisk(directory, this.#access)),
      file: join(copy, file),
      copyOf: directory,
    };
  }

  /**
   * A plugin's name is known only after the plugin has been opened. If it turns out to be the wrong plugin,
   * it is closed again and the file that it created is removed.
   */
  async #open<Context extends StoreContext, Opened extends Store>(
    kind: StoreKind,
    factory: PluginFactory<Context, Opened>,
    context: Context,
    recorded: StoreRecord | null,
  ): Promise<Opened> {
    const directory = context.copyOf ?? context.directory;
    const { builtIn, identity } = STORE_KINDS[kind];
    const identityFile = await readFile(join(directory, IDENTITY_FILE), 'utf8').catch(() => '');
    const writtenBy = recorded?.name ?? (identityFile.startsWith(identity) ? builtIn : null);
    const hadFiles = (await listStoreFiles(kind, directory)).length > 0;
    const store = await this.#plugins.open(kind, factory, context).catch((error: unknown) => {
      throw this.#explainOpenError(error, recorded);
    });
    if (writtenBy === null || writtenBy === store.descriptor.name) return store;
    await closeStore(store);
    if (!hadFiles && this.#access === undefined)
      for (const name of await listStoreFiles(kind, directory))
        await rm(join(directory, name), { force: true });
    throw new StoreMismatch(kind, directory, writtenBy, store.descriptor.name);
  }

  /** Explains why a store did not open. The result names the data directory instead of its copy. */
  #explainOpenError(error: unknown, recorded: StoreRecord | null): unknown {
    if (!(error instanceof SmaltiError)) return error;
    const { code, details, retryable } = error;
    const owner =
      recorded !== null && code === 'STORAGE_FOREIGN'
        ? ` (the directory was written by ${recorded.name}, for node ${recorded.node})`
        : '';
    const message = this.withOriginalPaths(error.message) + owner;
    // A library's own error counts as a misconfigured plugin, but here the inconsistent copy is the likelier
    // cause.
    if (code === 'PLUGIN_MISMATCH' && this.#copy.isTorn && !(error.cause instanceof SmaltiError))
      return new SmaltiError('STORAGE_LOCKED', `${message} (its files changed while they were read)`, {
        cause: error,
      });
    return message === error.message
      ? error
      : new SmaltiError(code, message, { cause: error, details, retryable });
  }

  /** A tool creates no second lock file, and also reads a directory that cannot be locked. */
  async #lockForPlugin(disk: Disk, directory: string, { logger }: Platform): Promise<void> {
    if (this.#access === undefined) await this.#lock.takeForNode(disk, directory, logger);
    else await this.#lock.take(disk);
  }

  /**
   * Keeps nodes out of the directory while a plugin reads its copy. A directory on a read-only mount cannot
   * be locked, and needs no lock.
   */
  async #lockOriginal(directory: string): Promise<void> {
    const error = await this.#lock.take(await openDisk(directory, this.#access));
    if (error?.code !== 'locked') return;
    const message = `${directory} is in use (${error.message}); stop that process first`;
    throw new SmaltiError('STORAGE_LOCKED', message, { details: { directory } });
  }
}

/**
 * Refuses a directory that a process on this machine has locked. It takes no lock itself.
 * @throws SmaltiError `STORAGE_LOCKED`, `STORAGE_ACCESS`.
 */
export async function refuseLocked(directory: string): Promise<void> {
  const holder = await findHolder(directory, NODE_LOCK).catch((error: NodeJS.ErrnoException) => {
    // Opening the directory reports why it cannot be found.
    if (error.syscall === 'stat') return null;
    const message = `the lock of ${directory} cannot be checked (${error.code}); check the limits on open files and memory`;
    throw new SmaltiError('STORAGE_ACCESS', message, { cause: error, details: { directory } });
  });
  if (holder === null || !holder.isSeen) return;
  const message = `${directory} is in use by ${holder.name}. Two nodes cannot share a directory`;
  throw new SmaltiError('STORAGE_LOCKED', message, { details: { directory } });
}

function logMismatchError(directory: string, { descriptor }: LogStore, isCopy: boolean): SmaltiError {
  const advice = isCopy
    ? '. This command opens a copy of the directory, so the log may be intact if the store derives another location from `directory` instead of `copyOf`'
    : ', or give the node an empty directory';
  const message =
    `${directory}: ${descriptor.name} opened a different log from the one that this node wrote. Restore the store's files or its ` +
    `configuration${advice}`;
  return new (isCopy ? CopyFailed : SmaltiError)('STORAGE_FOREIGN', message, { details: { directory } });
}

async function recordPlugin(
  kind: StoreKind,
  directory: string,
  { descriptor: { name }, durable = false }: Store,
  owner: Omit<StoreRecord, 'name' | 'durable'>,
): Promise<void> {
  if (name !== STORE_KINDS[kind].builtIn) await writeStoreRecord(directory, { name, durable, ...owner });
}

/**
 * Returns true if a plugin has used a directory, but keeps nothing in it. Such a store may derive its
 * location from the directory's path, so it would create a new, empty store for a copy.
 */
async function isKeptElsewhere(kind: StoreKind, directory: string): Promise<boolean> {
  const names = await readdir(directory).catch((): string[] => []);
  return (
    names.includes(NODE_FILES.storeRecord) &&
    names.every(
      (name) => STORE_KINDS[kind].omitted.has(name) || isNodeFile(name) || name.startsWith(LOCK_FILE_PREFIX),
    )
  );
}

/** Lists `StoreContext.file` and the files whose names add a suffix to it. */
async function listStoreFiles(kind: StoreKind, directory: string): Promise<string[]> {
  const names = await readdir(directory).catch(() => []);
  return names.filter((name) => name.startsWith(STORE_KINDS[kind].file));
}

async function closeOnError(store: Store, work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (error) {
    await closeStore(store);
    throw error;
  }
}

function closeStore(store: Store): Promise<void> {
  return new Promise((resolve) => store.close(() => resolve()));
}
