import {
  type Clock,
  type Disk,
  type DiskFile,
  type Hasher,
  type Logger,
  type Meter,
  type Scheduler,
  type SnapshotStore,
  type StoreCallback,
  silentLogger,
  silentMeter,
} from '@smalti/core';
import {
  enterDirectory,
  IDENTITY_FILE,
  openStore,
  release,
  type Steps,
  syncDirectory,
  UNFINISHED_IDENTITY_FILE,
} from '@smalti/core/steps';
import { ChunkIndex } from './chunk-index.ts';
import { ChunkStore } from './chunk-store.ts';
import { diskFailedError, fullError } from './errors.ts';
import type { Environment } from './files/environment.ts';
import { type ChunksOwner, directoryChecks, encodeIdentity, readOwner } from './files/identity-file.ts';
import { PackFiles } from './files/pack-files.ts';
import { replaceFile } from './files/small-files.ts';
import { type ChunksOptions, checkOptions } from './options.ts';
import { recover } from './recovery.ts';

/** The arguments of {@link openChunks}. */
export interface OpenChunks {
  /** A disk opened on an existing directory that only this store uses. */
  readonly disk: Disk;
  /** The node and group that own the directory, or will own it if it is new. */
  readonly owner: ChunksOwner;
  /** Provides the time and the timers. */
  readonly clock: Clock;
  /** Defers work to the end of this event loop turn, or to the next turn. */
  readonly scheduler: Scheduler;
  /** Computes the hashes of chunks and the checksums of the files. */
  readonly hasher: Hasher;
  /** Receives the store's log messages. By default, they are dropped. */
  readonly logger?: Logger;
  /** Receives the store's metrics. By default, they are dropped. */
  readonly meter?: Meter;
  /** Overrides the store's default settings. */
  readonly options?: ChunksOptions;
}

/**
 * Opens the checkpoint store of one group on a node, or creates the store if the directory is empty. Call it
 * once each time the node starts. The directory stays locked until the store is closed or the process exits.
 *
 * Damaged chunks do not prevent opening. A chunk counts as missing once its damage is found. A checkpoint
 * counts as missing if its manifest is damaged or unreadable.
 *
 * This store is the default checkpoint store of `openSmalti`. To use it in `composeNode`, pass
 * `plugins: { checkpointStore: openChunks }`.
 *
 * It fails with one of these codes:
 * - `STORAGE_FOREIGN`: the directory belongs to another owner or another program.
 * - `STORAGE_LOCKED`: another process is using the directory.
 * - `STORAGE_VERSION`: the format version is not supported.
 * - `STORAGE_ACCESS`: the directory cannot be read or written.
 * - `STORAGE_CORRUPT`: the identity file is missing or damaged.
 * - `STORAGE_FULL`: there is not enough space to start. This is retryable.
 * - `STORAGE_FAILED`: the device failed.
 * - `BAD_OPTION`: an option is invalid.
 */
export function openChunks(given: OpenChunks): Promise<SnapshotStore>;
/**
 * Opens the store with a callback. Simulations use this form because they run synchronously and cannot await
 * promises.
 */
export function openChunks(given: OpenChunks, done: StoreCallback<SnapshotStore | null>): void;
export function openChunks(
  given: OpenChunks,
  done?: StoreCallback<SnapshotStore | null>,
): Promise<SnapshotStore> | undefined {
  return openStore(openSteps(given), given, { full: fullError, failed: diskFailedError }, done);
}

// A node recognizes its default plugin by this mark, even if it comes from another copy of this package.
Object.defineProperty(openChunks, Symbol.for('@smalti/built-in'), { value: openChunks });

/**
 * Returns the owner of the checkpoints in a directory, or null if it has none. It takes no lock and changes
 * nothing, so tools can use it on the directory of any node.
 *
 * It fails with `STORAGE_VERSION` for an unsupported format, `STORAGE_CORRUPT` if the identity file is
 * damaged, `STORAGE_ACCESS` or `STORAGE_FAILED`.
 */
export function findChunksOwner(
  given: Pick<OpenChunks, 'disk' | 'scheduler' | 'hasher'>,
): Promise<ChunksOwner | null> {
  return new Promise((resolve, reject) => {
    const steps = readOwner(given.disk, given.hasher);
    openStore(steps, given, { full: fullError, failed: diskFailedError }, (error, owner) =>
      error === null ? resolve(owner) : reject(error),
    );
  });
}

function* openSteps(given: OpenChunks): Steps<SnapshotStore> {
  const options = checkOptions(given.options ?? {});
  const { logger = silentLogger, meter = silentMeter, disk, hasher, owner } = given;
  const env: Environment = { ...given, logger, meter, options };
  // A new store has no pack yet, so the identity file, which every start reads or creates, shows what the
  // disk's files can do. Watching that access costs no further disk call.
  let canReadNow = false;
  const watched = watchOpens(disk, (file) => {
    canReadNow = typeof file.readNow === 'function';
  });
  const { lock, identity } = yield* enterDirectory(watched, directoryChecks(owner, disk.location, hasher));
  const index = new ChunkIndex();
  const files = new PackFiles(env, index);
  try {
    if (identity !== null) yield* syncDirectory(disk);
    else {
      const bytes = encodeIdentity(owner, hasher);
      yield* replaceFile(watched, IDENTITY_FILE, UNFINISHED_IDENTITY_FILE, bytes);
    }
    const found = yield* recover(env, index, files);
    return new ChunkStore({ env, lock, index, files, canReadNow, ...found });
  } catch (error) {
    yield* files.closeAll();
    yield* release(lock);
    throw error;
  }
}

/** Returns a disk that passes each file that it opens to `opened`. */
function watchOpens(disk: Disk, opened: (file: DiskFile) => void): Disk {
  return {
    location: disk.location,
    open: (path, mode, done) =>
      disk.open(path, mode, (error, file) => {
        if (error === null) opened(file);
        done(error, file);
      }),
    makeDirectory: (path, done) => disk.makeDirectory(path, done),
    list: (path, done) => disk.list(path, done),
    rename: (from, to, done) => disk.rename(from, to, done),
    unlink: (path, done) => disk.unlink(path, done),
    syncDirectory: (path, done) => disk.syncDirectory(path, done),
    lock: (path, done) => disk.lock(path, done),
    ...(disk.measureFreeSpace && { measureFreeSpace: disk.measureFreeSpace.bind(disk) }),
  };
}
