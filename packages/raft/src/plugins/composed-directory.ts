import type { Platform } from '@smalti/core';
import { type Disk, type LogStore, type PeerId, SmaltiError, type SnapshotStore } from '@smalti/core';
import type { CheckpointOwner } from '../api/checkpoint-options.ts';
import type {
  CheckpointStoreContext,
  LogStoreContext,
  PluginFactory,
  StoreContext,
} from '../api/plugin-factories.ts';
import { closeStore } from './directory-lock.ts';
import { FACTORY_KINDS, openPlugin } from './factories.ts';
import { RestoreMarker } from './restore-marker.ts';
import { StoreDirectory } from './store-directory.ts';
import { STORE_PATHS, type StoreKind, type StoreOwner, type StoreRecord } from './store-record.ts';

/** No node may start in a directory that has one of these names. */
const REFUSALS_BY_MARKER = new Map<string, string>([
  [STORE_PATHS.abandoned, 'smalti recover has replaced its cluster. Use the directory that this file names'],
  [STORE_PATHS.unfinishedRestore, 'a restore into it has not finished. Run the restore again'],
]);

/** Opens one store of a composed node, and refuses the directory of another owner. */
export class ComposedDirectory {
  readonly #platform: Platform;
  readonly #path: string;
  readonly #location: string;
  readonly #directory: StoreDirectory;
  #store: LogStore | SnapshotStore | null = null;

  constructor(platform: Platform, path: string, disk: Disk, mayRunUnlocked = false) {
    this.#platform = platform;
    this.#path = path;
    this.#location = disk.location;
    this.#directory = new StoreDirectory(platform, disk, false, mayRunUnlocked);
  }

  /** @throws SmaltiError `STORAGE_*`, `PLUGIN_MISMATCH`. */
  async openLog(factory: PluginFactory<LogStoreContext, LogStore>, node: PeerId): Promise<LogStore> {
    await this.#refuseMarkers();
    return await this.#open('logStore', factory, { node, accept() {}, progress() {} }, async (store) => {
      // A command may have left a marker while the store opened.
      await this.#refuseMarkers();
      return { node, incarnation: store.identity.incarnation };
    });
  }

  /** @throws SmaltiError `STORAGE_*`, `PLUGIN_MISMATCH`. */
  async openCheckpoints(
    factory: PluginFactory<CheckpointStoreContext, SnapshotStore>,
    owner: CheckpointOwner,
  ): Promise<SnapshotStore> {
    this.#checkOwner(await this.#directory.readRecord(), owner);
    return await this.#open('checkpointStore', factory, { owner }, async () => owner);
  }

  /**
   * Returns the marker that `smalti restore` has left, or null. The log must be open.
   * @throws SmaltiError `STORAGE_*`.
   */
  openRestoreMarker(): Promise<RestoreMarker | null> {
    return RestoreMarker.open(this.#directory, this.#platform.logger);
  }

  /** Releases the directory. Call it after the store has closed. */
  release(): Promise<void> {
    return this.#directory.lock.release();
  }

  /** Closes the store and releases the directory after a failed start. */
  async abandon(): Promise<void> {
    const store = this.#store;
    this.#store = null;
    if (store !== null) await closeStore(store);
    await this.release();
  }

  async #open<Given, Opened extends LogStore | SnapshotStore>(
    kind: StoreKind,
    factory: PluginFactory<StoreContext & Given, Opened>,
    given: Given,
    ownerOf: (store: Opened) => Promise<StoreOwner>,
  ): Promise<Opened> {
    const place = { ...this.#platform, directory: this.#path, file: `${this.#path}/${STORE_PATHS[kind]}` };
    const store = await this.#directory.open<Opened>({
      kind,
      open: (disk) => openPlugin(kind, FACTORY_KINDS[kind].contract, factory, { ...place, disk, ...given }),
      mismatch: (writtenBy, configured) =>
        new SmaltiError(
          'STORAGE_FOREIGN',
          `${this.#location} was written by ${writtenBy}, and cannot be opened with ${configured}: set plugins.${kind} to the store that wrote it`,
        ),
      accept: async (opened, recorded) => {
        const owner = await ownerOf(opened);
        this.#checkOwner(recorded, owner);
        return recorded?.incarnation === owner.incarnation ? null : owner;
      },
    });
    this.#store = store;
    return store;
  }

  async #refuseMarkers(): Promise<void> {
    for (const name of await this.#directory.list()) {
      const refusal = REFUSALS_BY_MARKER.get(name);
      if (refusal !== undefined)
        throw new SmaltiError('STORAGE_FOREIGN', `${this.#location} contains ${name}: ${refusal}`);
    }
  }

  #checkOwner(recorded: StoreRecord | null, owner: StoreOwner): void {
    // A checkpoint store may keep files without declaring `durable`, so the groups of one log never share its
    // directory.
    if (recorded === null || (!recorded.durable && recorded.incarnation !== owner.incarnation)) return;
    const field = (['node', 'incarnation', 'group'] as const).find((each) => recorded[each] !== owner[each]);
    if (field === undefined) return;
    const message = `${this.#location} was written for ${field} ${recorded[field]}, not ${owner[field]}. Restore the store's files or the options that wrote them, or use an empty directory`;
    throw new SmaltiError('STORAGE_FOREIGN', message);
  }
}
