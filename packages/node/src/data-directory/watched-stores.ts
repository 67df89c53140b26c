/**
 * Makes the stores of a node wait while its directory has lost files. To the group, that node then has a disk
 * that hangs. A store must not fail instead, because the node would stop and close descriptors that may be
 * the last copy of the data.
 */

import { join } from 'node:path';
import {
  type Disk,
  type DiskCallback,
  DiskError,
  type DiskFile,
  type DiskLock,
  type LogStore,
  type OpenMode,
  SmaltiError,
  type StoreCallback,
} from '@smalti/core';
import { IDENTITY_FILE } from '@smalti/core/steps';
import { queueMicrotask } from '@smalti/platform-node/internal';
import { chunkFiles } from '@smalti/storage-chunks';
import { walFiles } from '@smalti/storage-wal';
import type { FileWatch, LossDetection } from './file-watch.ts';
import { NODE_FILES, PLUGIN_FILES } from './layout.ts';
import type { StartWatch } from './start-watch.ts';

const OPEN_FILE_WATCH: LossDetection = { comparesInode: true, holdsOpen: false };
const CLOSED_FILE_WATCH: LossDetection = { comparesInode: true, holdsOpen: true };
const MANIFEST_WATCH: LossDetection = { comparesInode: false, holdsOpen: true };
/**
 * A large state has hundreds of packs. Only the newest is written, so a copy can take the place of any other.
 */
const PACK_WATCH: LossDetection = { comparesInode: 'while-newest', holdsOpen: false };

/** Returns how a file of a built-in store is watched, or null if a restart does not need it. */
function lossDetectionFor(name: string): LossDetection | null {
  if (name === IDENTITY_FILE) return CLOSED_FILE_WATCH;
  if (walFiles.holdsData(name)) return OPEN_FILE_WATCH;
  if (!chunkFiles.holdsData(name)) return null;
  return name.startsWith('manifest') ? MANIFEST_WATCH : PACK_WATCH;
}

/**
 * Watches the files of a store plugin. Other plugins than SQLite may replace their own files, so only their
 * record is watched.
 */
export async function watchPluginFiles(
  watch: FileWatch,
  directory: string,
  plugin: string,
  existing: readonly string[],
): Promise<void> {
  await watch.add(join(directory, NODE_FILES.storeRecord), CLOSED_FILE_WATCH);
  if (plugin !== '@smalti/storage-sqlite') return;
  for (const name of [PLUGIN_FILES.logStore, `${PLUGIN_FILES.logStore}-wal`])
    if (existing.includes(name)) await watch.add(join(directory, name), OPEN_FILE_WATCH);
}

/**
 * Withholds the results of a log store's writes during a loss. They fail if the node closes meanwhile.
 * @param store is a result of `checkedLogStore`. It is changed in place, because the runtime would check a
 * wrapper a second time.
 */
export function withholdWrites(store: LogStore, watch: FileWatch): void {
  const withheld =
    (done: StoreCallback): StoreCallback =>
    (error) =>
      watch.afterLoss(() =>
        done(
          watch.loss === null ? error : new SmaltiError('STORAGE_FAILED', watch.loss, { outcome: 'unknown' }),
        ),
      );
  const { openGroup } = store;
  store.openGroup = (group, opened) =>
    openGroup(group, (error, log) => {
      if (error === null) {
        const { write, resetTo } = log;
        log.write = (batch, done) => write(batch, withheld(done));
        log.resetTo = (cursor, state, configuration, done) =>
          resetTo(cursor, state, configuration, withheld(done));
      }
      opened(error, log);
    });
}

/**
 * A disk that reports its store's files to the watch. During a loss it uses no path, because that may now
 * lead to another node's files.
 */
export class WatchedDisk implements Disk {
  readonly location: string;
  declare readonly measureFreeSpace?: (done: DiskCallback<number>) => void;
  readonly #disk: Disk;
  readonly #watch: FileWatch;
  readonly #startWatch: StartWatch | undefined;

  constructor(disk: Disk, watch: FileWatch, startWatch?: StartWatch) {
    this.location = disk.location;
    if (disk.measureFreeSpace !== undefined) this.measureFreeSpace = disk.measureFreeSpace.bind(disk);
    this.#disk = disk;
    this.#watch = watch;
    this.#startWatch = startWatch;
  }

  open(path: string, mode: OpenMode, done: DiskCallback<DiskFile>): void {
    this.#runUnlessLost(path, done, (opened) =>
      this.#disk.open(path, mode, (error, file) => {
        if (error !== null) return opened(error, file);
        this.#watchFile(path);
        opened(null, this.#startWatch?.trackFile(file) ?? file);
      }),
    );
  }

  rename(from: string, to: string, done: DiskCallback): void {
    this.#runUnlessLost(from, done, (renamed) => {
      const changes = [from, to].map((path) => this.#watch.beginChange(join(this.location, path)));
      this.#disk.rename(from, to, (error) => {
        for (const end of changes) end(error === null);
        if (error === null) this.#watchFile(to);
        renamed(error);
      });
    });
  }

  unlink(path: string, done: DiskCallback): void {
    this.#runUnlessLost(path, done, (removed) => {
      const end = this.#watch.beginChange(join(this.location, path));
      this.#disk.unlink(path, (error) => {
        // Even after an error, the store has shown that it does not need the file.
        end(true);
        removed(error);
      });
    });
  }

  makeDirectory(path: string, done: DiskCallback): void {
    this.#runUnlessLost(path, done, (made) => this.#disk.makeDirectory(path, made));
  }

  list(path: string, done: DiskCallback<readonly string[]>): void {
    this.#runUnlessLost(path, done, (listed) => this.#disk.list(path, listed));
  }

  syncDirectory(path: string, done: DiskCallback): void {
    this.#runUnlessLost(path, done, (synced) => this.#disk.syncDirectory(path, synced));
  }

  lock(path: string, done: DiskCallback<DiskLock>): void {
    this.#disk.lock(path, done);
  }

  #watchFile(path: string): void {
    const options = lossDetectionFor(path);
    if (options !== null) void this.#watch.add(join(this.location, path), options);
  }

  #runUnlessLost<T>(path: string, done: DiskCallback<T>, call: (done: DiskCallback<T>) => void): void {
    const watch = this.#watch;
    watch.afterLoss(() => {
      const { loss } = watch;
      if (loss !== null)
        return queueMicrotask(() => done(new DiskError('missing', path, loss), undefined as T));
      const ended: DiskCallback<T> = (error, value) => {
        if (error === null || error.code === 'full' || error.code === 'io' || !watch.isRunning)
          return done(error, value);
        // The call may have met a loss before the periodic check has.
        void watch
          .check()
          .then(() => (watch.loss === null ? done(error, value) : this.#runUnlessLost(path, done, call)));
      };
      call(this.#startWatch?.track(ended) ?? ended);
    });
  }
}
