import {
  type Disk,
  DiskError,
  type DiskLock,
  type LogStore,
  type PeerId,
  SmaltiError,
  type SnapshotStore,
  textCodec,
} from '@smalti/core';
import * as steps from '@smalti/core/steps';
import type { CheckpointOwner } from '../api/checkpoint-options.ts';
import type { Platform } from '../api/options.ts';
import type {
  CheckpointStoreContext,
  LogStoreContext,
  PluginFactory,
  StoreContext,
} from '../api/plugin-factories.ts';
import { FACTORY_KINDS, openPlugin } from './factories.ts';
import {
  BUILT_IN_STORES,
  formatStoreRecord,
  parseStoreRecord,
  STORE_PATHS,
  type StoreRecord,
} from './store-record.ts';

type StoreKind = keyof typeof BUILT_IN_STORES;
type Store = LogStore | SnapshotStore;
type Owner = Omit<StoreRecord, 'name' | 'durable'>;

/** No node may start in a directory that has one of these names. */
const REFUSALS_BY_MARKER = new Map<string, string>([
  [STORE_PATHS.abandoned, 'smalti recover has replaced its cluster. Use the directory that this file names'],
  [STORE_PATHS.unfinishedRestore, 'a restore into it has not finished. Run the restore again'],
]);

const DISK_FAULTS: steps.DiskFaults = {
  full: (location, cause) =>
    new SmaltiError('STORAGE_FULL', `${location}: the disk is full; free some space`, {
      cause,
      retryable: true,
    }),
  failed: (location, cause) =>
    new SmaltiError('STORAGE_FAILED', `${location}: ${cause.message}; check the device`, { cause }),
};

/**
 * Opens one store of a composed node in its directory. It refuses the directory of another store, another
 * owner or a running node, even if the store does not check that itself.
 */
export class StoreDirectory {
  readonly #place: Omit<StoreContext, 'file'>;
  #store: Store | null = null;
  #lock: DiskLock | null = null;

  constructor(platform: Platform, directory: string, disk: Disk) {
    this.#place = { ...platform, directory, disk };
  }

  /** @throws SmaltiError `STORAGE_*`, `PLUGIN_MISMATCH`. The caller must then call `abandon`. */
  async openLog(factory: PluginFactory<LogStoreContext, LogStore>, node: PeerId): Promise<LogStore> {
    await this.#refuseMarkers();
    const recorded = await this.#readRecord();
    // Only a store with a record may lack a lock of its own. The lock is released again, because the store
    // may take it too.
    if (recorded !== null) {
      const refusal = await this.#run(this.#tryLock());
      if (refusal !== null) throw refusal;
      await this.release();
    }
    const context = { ...this.#context('logStore'), node, accept() {}, progress() {} };
    const store = await this.#open('logStore', factory, context, recorded);
    // If the lock is held at this point, the store has taken it.
    await this.#run(this.#tryLock());
    const owner = { node, incarnation: store.identity.incarnation };
    this.#checkOwner(recorded, owner);
    await this.#record('logStore', store, owner, recorded);
    return store;
  }

  /** @throws SmaltiError `STORAGE_*`, `PLUGIN_MISMATCH`. The caller must then call `abandon`. */
  async openCheckpoints(
    factory: PluginFactory<CheckpointStoreContext, SnapshotStore>,
    owner: CheckpointOwner,
  ): Promise<SnapshotStore> {
    const recorded = await this.#readRecord();
    this.#checkOwner(recorded, owner);
    const context = { ...this.#context('checkpointStore'), owner };
    const store = await this.#open('checkpointStore', factory, context, recorded);
    await this.#record('checkpointStore', store, owner, recorded);
    return store;
  }

  /** Releases the directory. Call it after the store has closed. */
  async release(): Promise<void> {
    if (this.#lock !== null) await this.#run(steps.release(this.#lock));
    this.#lock = null;
  }

  /** Closes the store and releases the directory after a failed start. */
  async abandon(): Promise<void> {
    const store = this.#store;
    this.#store = null;
    if (store !== null) await new Promise((resolve) => store.close(resolve));
    await this.release();
  }

  #context(kind: StoreKind): StoreContext {
    return { ...this.#place, file: `${this.#place.directory}/${STORE_PATHS[kind]}` };
  }

  /**
   * A store's name is known only once it is open. The wrong store is closed again, and the files that it
   * created are removed.
   */
  async #open<Context extends StoreContext, Opened extends Store>(
    kind: StoreKind,
    factory: PluginFactory<Context, Opened>,
    context: Context,
    recorded: StoreRecord | null,
  ): Promise<Opened> {
    const { disk } = context;
    const identity = await this.#run(readText(disk, steps.IDENTITY_FILE));
    const builtIn = Object.values(BUILT_IN_STORES).find((each) => identity?.startsWith(each.identityPrefix));
    if (builtIn !== undefined && builtIn !== BUILT_IN_STORES[kind]) {
      const message = `${disk.location} was written by ${builtIn.name}: give plugins.${kind} a directory of its own`;
      throw new SmaltiError('STORAGE_FOREIGN', message);
    }
    const writtenBy = recorded?.name ?? builtIn?.name ?? null;
    const listFiles = async () =>
      (await this.#run(steps.list(disk))).filter((name) => name.startsWith(STORE_PATHS[kind]));
    const hadFiles = (await listFiles()).length > 0;
    const store = await openPlugin(kind, FACTORY_KINDS[kind].contract, factory, context).catch(
      (error: unknown) => {
        throw recorded === null
          ? error
          : explainForeign(error, `The directory was written by ${recorded.name}`);
      },
    );
    this.#store = store;
    if (writtenBy === null || writtenBy === store.descriptor.name) return store;
    await this.abandon();
    if (!hadFiles) for (const name of await listFiles()) await this.#run(steps.unlink(disk, name));
    const message = `${disk.location} was written by ${writtenBy}, and cannot be opened with ${store.descriptor.name}: set plugins.${kind} to the store that wrote it`;
    throw new SmaltiError('STORAGE_FOREIGN', message);
  }

  async #refuseMarkers(): Promise<void> {
    const { disk } = this.#place;
    for (const name of await this.#run(steps.list(disk))) {
      const refusal = REFUSALS_BY_MARKER.get(name);
      if (refusal !== undefined)
        throw new SmaltiError('STORAGE_FOREIGN', `${disk.location} contains ${name}: ${refusal}`);
    }
  }

  #checkOwner(recorded: StoreRecord | null, owner: Owner): void {
    // A checkpoint store may keep files without declaring `durable`, so the groups of one log never share its
    // directory.
    if (recorded === null || (!recorded.durable && recorded.incarnation !== owner.incarnation)) return;
    const field = (['node', 'incarnation', 'group'] as const).find((each) => recorded[each] !== owner[each]);
    if (field === undefined) return;
    const message = `${this.#place.disk.location} was written for ${field} ${recorded[field]}, not ${owner[field]}. Restore the store's files or the options that wrote them, or use an empty directory`;
    throw new SmaltiError('STORAGE_FOREIGN', message);
  }

  async #readRecord(): Promise<StoreRecord | null> {
    const { disk } = this.#place;
    const text = await this.#run(readText(disk, STORE_PATHS.record));
    return text === null ? null : parseStoreRecord(`${disk.location}/${STORE_PATHS.record}`, text);
  }

  async #record(kind: StoreKind, store: Store, owner: Owner, recorded: StoreRecord | null): Promise<void> {
    const { name } = store.descriptor;
    if (name === BUILT_IN_STORES[kind].name || recorded?.incarnation === owner.incarnation) return;
    const text = formatStoreRecord({ name, durable: store.durable ?? false, ...owner });
    await this.#run(replaceFile(this.#place.disk, STORE_PATHS.record, text));
  }

  /** Returns the error `STORAGE_LOCKED` if the lock has another holder. */
  *#tryLock(): steps.Steps<SmaltiError | null> {
    const { disk } = this.#place;
    try {
      this.#lock = yield* steps.lock(disk, STORE_PATHS.lock);
      return null;
    } catch (cause) {
      if (!(cause instanceof DiskError) || cause.code !== 'locked') throw cause;
      const message = `${disk.location} is in use: ${cause.message}. Two nodes cannot share a directory`;
      return new SmaltiError('STORAGE_LOCKED', message, { cause });
    }
  }

  #run<T>(work: steps.Steps<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      steps.openStore(work, this.#place, DISK_FAULTS, (error, value) =>
        error === null ? resolve(value as T) : reject(error),
      );
    });
  }
}

/** Adds a sentence to a `STORAGE_FOREIGN` error, and returns any other error unchanged. */
export function explainForeign(error: unknown, sentence: string): unknown {
  if (!(error instanceof SmaltiError) || error.code !== 'STORAGE_FOREIGN') return error;
  return new SmaltiError(error.code, `${error.message}. ${sentence}`, {
    cause: error,
    details: error.details,
  });
}

/** Returns null for a missing file, and an empty string for one that is not text. */
function* readText(disk: Disk, name: string): steps.Steps<string | null> {
  if (!(yield* steps.list(disk)).includes(name)) return null;
  const bytes = yield* steps.readFile(disk, name);
  try {
    return textCodec.decode(bytes);
  } catch {
    return '';
  }
}

/** Replaces a file atomically and durably. */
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
