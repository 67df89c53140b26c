import {
  type Clock,
  type Disk,
  type GroupId,
  type Hasher,
  type Logger,
  type LogStore,
  type Meter,
  type PeerId,
  type Random,
  type Scheduler,
  type StoreCallback,
  type StoreIdentity,
  silentLogger,
  silentMeter,
} from '@smalti/core';
import { enterDirectory, type LockedDirectory, openStore, release, type Steps } from '@smalti/core/steps';
import { diskFailedError, fullError } from './errors.ts';
import { beginDirectory, directoryChecks, finishDirectory, readOwner } from './files/directory.ts';
import type { StorePorts } from './files/environment.ts';
import { FileTrackingDisk } from './files/open-files.ts';
import { RecordFile } from './files/record-file.ts';
import { checkOptions, type WalOptions } from './options.ts';
import { makeFiles, recover } from './recovery/recover.ts';
import { WalStore } from './wal-store.ts';

/** The arguments of {@link openWal}. */
export interface OpenWal {
  /** A disk opened on an existing directory that only this store uses. */
  readonly disk: Disk;
  /** The node that owns the directory, or will own it if it is new. */
  readonly node: PeerId;
  /** Provides the time and the timers. */
  readonly clock: Clock;
  /** Defers work to the end of this event loop turn, or to the next turn. */
  readonly scheduler: Scheduler;
  /** Generates random values, such as the incarnation of a new store. */
  readonly random: Random;
  /** Computes the checksums of the files. */
  readonly hasher: Hasher;
  /** Receives the store's log messages. By default, they are dropped. */
  readonly logger?: Logger;
  /** Receives the store's metrics. By default, they are dropped. */
  readonly meter?: Meter;
  /** Overrides the store's default settings. */
  readonly options?: WalOptions;
  /**
   * Called with the ids of the groups that have a log in the directory, after the directory is verified and
   * before anything in it is changed. Throw to refuse the directory. Not called for an empty directory.
   */
  readonly accept?: (groups: readonly GroupId[]) => void;
  /** Called while the log is being read, with the bytes read so far and the total. */
  readonly progress?: (done: number, all: number) => void;
}

/**
 * Opens a node's log store and verifies all of it, or creates the store if the directory is empty. Call it
 * once each time the node starts. The directory stays locked until the store is closed or the process exits.
 *
 * This store is the default log store of `openSmalti`. To use it in `composeNode`, pass
 * `plugins: { logStore: openWal }`.
 *
 * It fails with one of these codes:
 * - `STORAGE_FOREIGN`: the directory belongs to another node or another program.
 * - `STORAGE_LOCKED`: another process is using the directory.
 * - `STORAGE_VERSION`: the format version is not supported.
 * - `STORAGE_ACCESS`: the directory cannot be read or written.
 * - `STORAGE_CORRUPT`: there is damage that cannot safely be truncated. The error names the file and byte
 *   offset.
 * - `STORAGE_FULL`: there is not enough space to start. This is retryable.
 * - `STORAGE_FAILED`: the device failed.
 * - `BAD_OPTION`: an option is invalid.
 *
 * With any code other than `STORAGE_FULL` and `STORAGE_FAILED`, the call has changed nothing in the
 * directory.
 */
export function openWal(given: OpenWal): Promise<LogStore>;
/**
 * Opens the store with a callback. Simulations use this form because they run synchronously and cannot await
 * promises.
 */
export function openWal(given: OpenWal, done: StoreCallback<LogStore | null>): void;
export function openWal(
  given: OpenWal,
  done?: StoreCallback<LogStore | null>,
): Promise<LogStore> | undefined {
  const { logger = silentLogger, meter = silentMeter } = given;
  return openStore(
    openSteps({ ...given, logger, meter }),
    given,
    { full: fullError, failed: diskFailedError },
    done,
  );
}

// A node recognizes its default plugin by this mark, even if it comes from another copy of this package.
Object.defineProperty(openWal, Symbol.for('@smalti/built-in'), { value: openWal });

/**
 * Returns the owner of the log in a directory, or null if there is no log. It takes no lock and changes
 * nothing, so tools can use it on the directory of any node.
 *
 * It fails with `STORAGE_VERSION` for an unsupported format, `STORAGE_CORRUPT` if the identity file is
 * missing or damaged, `STORAGE_ACCESS` or `STORAGE_FAILED`.
 */
export function findWalOwner(
  given: Pick<OpenWal, 'disk' | 'scheduler' | 'hasher'>,
): Promise<StoreIdentity | null> {
  return new Promise((resolve, reject) => {
    openStore(readOwner(given), given, { full: fullError, failed: diskFailedError }, (error, owner) =>
      error === null ? resolve(owner) : reject(error),
    );
  });
}

function* openSteps(given: OpenWal & StorePorts): Steps<LogStore> {
  const options = checkOptions(given.options ?? {});
  const disk = new FileTrackingDisk(given.disk);
  let directory: LockedDirectory<StoreIdentity> | null = null;
  try {
    directory = yield* enterDirectory(disk, directoryChecks(given.node, given));
    const recovered = yield* recoverOrMake({ ...given, disk }, options, directory);
    const record = yield* RecordFile.open({ ...given, disk }, directory.names);
    disk.keep();
    return new WalStore(recovered, record, directory.lock);
  } catch (error) {
    yield* disk.closeAll();
    if (directory !== null) yield* release(directory.lock);
    throw error;
  }
}

function* recoverOrMake(
  given: OpenWal & StorePorts,
  options: ReturnType<typeof checkOptions>,
  directory: LockedDirectory<StoreIdentity>,
) {
  const { identity, names } = directory;
  const { accept, progress } = given;
  if (identity !== null) return yield* recover({ ...given, options, identity }, names, accept, progress);
  const minted = yield* beginDirectory(given, given.node, names);
  const made = yield* makeFiles({ ...given, options, identity: minted });
  yield* finishDirectory(given);
  return made;
}
