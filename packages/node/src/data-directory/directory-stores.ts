import { readdir, rm } from 'node:fs/promises';
import { join, resolve as resolvePath } from 'node:path';
import { type Disk, type LogStore, SmaltiError, type SnapshotStore } from '@smalti/core';
import { findHolder, LOCK_FILE_PREFIX, openDisk } from '@smalti/platform-node';
import type {
  CheckpointStoreContext,
  LogStoreContext,
  Platform,
  PluginFactory,
  StoreContext,
} from '@smalti/raft';
import { BUILT_IN_STORES, StoreDirectory, type StoreKind } from '@smalti/raft/internal';
import { openChunks } from '@smalti/storage-chunks';
import { openWal, type WalOptions } from '@smalti/storage-wal';
import { isBuiltInPlugin } from '../plugins/kinds.ts';
import type { NodePlugins } from '../plugins/node-plugins.ts';
import { makeDirectory } from './create.ts';
import { FileWatch, type WatchPorts } from './file-watch.ts';
import { isNodeFile, NODE_FILES, NODE_FOLDERS, NODE_LOCK, PLUGIN_FILES } from './layout.ts';
import type { StartWatch } from './start-watch.ts';
import { CopyFailed, StoreCopy } from './store-copy.ts';
import { WatchedDisk, watchPluginFiles, withholdWrites } from './watched-stores.ts';

/**
 * For each kind of store: the built-in store, the name of `StoreContext.file`, and the names in its directory
 * that a copy for a plugin omits.
 */
const STORE_KINDS = {
  logStore: {
    builtIn: BUILT_IN_STORES.logStore.name,
    file: PLUGIN_FILES.logStore,
    omitted: new Set<string>([
      NODE_LOCK,
      ...Object.values(NODE_FOLDERS).filter((name) => name !== NODE_FOLDERS.unfinishedRestore),
    ]),
  },
  checkpointStore: {
    builtIn: BUILT_IN_STORES.checkpointStore.name,
    file: PLUGIN_FILES.checkpointStore,
    omitted: new Set<string>([NODE_LOCK, NODE_FOLDERS.lostAndFound]),
  },
} as const;
type Store = LogStore | SnapshotStore;

/** Where and how a store opens. */
interface StorePlace {
  readonly directory: string;
  readonly platform: Platform;
  /** False for the built-in store. */
  readonly isPlugin: boolean;
  /** True if the store gets a copy of the whole directory. */
  readonly isCopied: boolean;
}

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
 * offline commands alike. {@link StoreDirectory} locks the directory and refuses the wrong store. This class
 * adds the watch over a node's files, and the copies that commands read.
 */
export class DirectoryStores {
  readonly #dataDir: string;
  readonly #plugins: NodePlugins;
  readonly #access: ReadOnlyAccess | undefined;
  readonly #copy: StoreCopy;
  #logDirectory: StoreDirectory | null = null;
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
      Partial<Pick<LogStoreContext, 'accept' | 'progress'>> & {
        readonly wal?: WalOptions;
        readonly allowUnlockedDirectory?: boolean | undefined;
      },
    directory = this.#dataDir,
  ): Promise<LogStore> {
    const { node, accept = () => {}, progress = () => {}, wal = {}, allowUnlockedDirectory } = given;
    const factory = this.#plugins.given.logStore ?? openWal;
    const isPlugin = !isBuiltInPlugin(factory);
    if (isPlugin && this.#access?.readOnly !== 'shared') await refuseLocked(directory);
    const isCopied =
      isPlugin && this.#access !== undefined && !(await isKeptElsewhere('logStore', directory));
    const logDirectory = await this.#openDirectory(directory, platform, allowUnlockedDirectory);
    this.#logDirectory = logDirectory;
    // No node may start while a plugin reads its copy.
    if (isCopied) await logDirectory.lock.take();
    const context = { node, accept, progress, ...(isPlugin ? {} : { options: wal }) };
    const store = await logDirectory.open<LogStore>({
      ...this.#opening('logStore', factory, context, { directory, platform, isPlugin, isCopied }),
      accept: async (opened, recorded) => {
        const isRecorded = recorded?.incarnation === opened.identity.incarnation;
        if (recorded?.durable && !isRecorded) throw logMismatchError(directory, opened, isCopied);
        accept(opened.groups);
        if (this.#access !== undefined || isRecorded) return null;
        // These checkpoints belong to a log that was lost with the previous process.
        if (recorded !== null)
          await rm(join(this.#dataDir, NODE_FOLDERS.checkpoints), { recursive: true, force: true });
        return opened.identity;
      },
    });
    if (this.#watch !== null && store.durable) withholdWrites(store, this.#watch);
    await this.#watchPlugin('logStore', directory, store);
    return store;
  }

  /** @throws SmaltiError `STORAGE_*`, `PLUGIN_MISMATCH`. */
  async openCheckpoints(platform: Platform, owner: CheckpointStoreContext['owner']): Promise<SnapshotStore> {
    const directory = join(this.#dataDir, NODE_FOLDERS.checkpoints);
    const given = this.#plugins.given.checkpointStore ?? openChunks;
    const isPlugin = !isBuiltInPlugin(given);
    if (this.#access === undefined) await makeDirectory(directory);
    const factory =
      !isPlugin && this.#access !== undefined
        ? (context: CheckpointStoreContext) => openChunks({ ...context, options: READ_ONLY_CHUNK_OPTIONS })
        : given;
    // Nothing shows whether a copy has all of a store's checkpoints, so a recovery, which has no other
    // source, reads the original.
    const isCopied =
      isPlugin &&
      this.#access?.readOnly === 'shared' &&
      !(await isKeptElsewhere('checkpointStore', directory));
    const store = await (await this.#openDirectory(directory, platform)).open<SnapshotStore>({
      ...this.#opening('checkpointStore', factory, { owner }, { directory, platform, isPlugin, isCopied }),
      accept: async (_, recorded) => (recorded === null ? owner : null),
    });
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
    await this.#logDirectory?.lock.release();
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

  async #openDirectory(
    directory: string,
    platform: Platform,
    mayRunUnlocked = false,
  ): Promise<StoreDirectory> {
    const disk = await openDisk(directory, this.#access);
    return new StoreDirectory(platform, disk, this.#access !== undefined, mayRunUnlocked);
  }

  /** Returns the fields of a `StoreOpening` that are the same for both kinds of store. */
  #opening<Given, Opened extends Store>(
    kind: StoreKind,
    factory: PluginFactory<StoreContext & Given, Opened>,
    given: Given,
    place: StorePlace,
  ) {
    return {
      kind,
      name: place.isPlugin ? undefined : STORE_KINDS[kind].builtIn,
      open: async (disk: Disk): Promise<Opened> => {
        const context = { ...(await this.#createContext(kind, disk, place)), ...given };
        return await this.#plugins.open(kind, factory, context).catch((error: unknown) => {
          throw this.#explainOpenError(error);
        });
      },
      mismatch: (writtenBy: string, configured: string) =>
        new StoreMismatch(kind, place.directory, writtenBy, configured),
    };
  }

  async #createContext(
    kind: StoreKind,
    disk: Disk,
    { directory, platform, isPlugin, isCopied }: StorePlace,
  ): Promise<StoreContext> {
    const { file, omitted } = STORE_KINDS[kind];
    if (this.#access === undefined || !isPlugin) {
      const watched = this.#watch === null ? disk : new WatchedDisk(disk, this.#watch, this.#startWatch);
      return { ...platform, directory, disk: watched, file: join(directory, file) };
    }
    // Only `disk` can be made read-only, and a plugin may use `directory` or `file` instead.
    const copy = await this.#copy.add(directory, (name) =>
      isCopied ? !omitted.has(name) : name.startsWith(file),
    );
    return {
      ...platform,
      directory: isCopied ? copy : directory,
      disk: isCopied ? await openDisk(copy) : disk,
      file: join(copy, file),
      copyOf: directory,
    };
  }

  /** Explains why a store did not open. The result names the data directory instead of its copy. */
  #explainOpenError(error: unknown): unknown {
    if (!(error instanceof SmaltiError)) return error;
    const { code, details, retryable } = error;
    const message = this.withOriginalPaths(error.message);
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
