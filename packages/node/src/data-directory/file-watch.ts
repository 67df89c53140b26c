import { type FileHandle, open } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import type { Clock, Logger, Timer } from '@smalti/core';
import { examinePath } from '@smalti/platform-node/internal';

const CHECK_EVERY_MS = 1_000;

/** The ports of a {@link FileWatch}. */
export interface WatchPorts {
  readonly clock: Pick<Clock, 'setTimer'>;
  readonly logger: Logger;
  /** Replaces the file system's `stat`. */
  readonly stat?: (path: string) => Promise<{ readonly ino: bigint; readonly size: bigint }>;
}

/** How a file is watched. */
export interface LossDetection {
  /**
   * True to notice another file under the same name. It costs a system call in every check. Of the files with
   * `while-newest`, only the one that was added last is compared.
   */
  readonly comparesInode: boolean | 'while-newest';
  /**
   * True to hold a file open that its store has closed, so that an operator can rescue it from `/proc` on
   * Linux.
   */
  readonly holdsOpen: boolean;
}

interface WatchedFile extends LossDetection {
  inode?: bigint;
  /** True once the file has content. Some file systems derive the inode number from a file's first block. */
  isInodeFinal?: boolean;
  handle?: Promise<FileHandle | null>;
  /** True while the store itself deletes or replaces the file. */
  isChanging: boolean;
  isLost: boolean;
}

/**
 * Notices that files which a restart needs were deleted, moved or replaced. Writes through their descriptors
 * still succeed, so no store reports that. Only a definite answer of the file system counts: a check that
 * fails or hangs changes nothing.
 */
export class FileWatch {
  /** Describes the loss, or is null while all files are in their places. */
  loss: string | null = null;
  readonly #files = new Map<string, WatchedFile>();
  readonly #clock: Pick<Clock, 'setTimer'>;
  readonly #logger: Logger;
  readonly #stat: NonNullable<WatchPorts['stat']>;
  readonly #waiters: (() => void)[] = [];
  #timer: Timer | null = null;
  #isClosed = false;

  constructor(ports: WatchPorts) {
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#stat = ports.stat ?? ((path) => examinePath('stat', path));
  }

  /** True from `start` until `close`. */
  get isRunning(): boolean {
    return this.#timer !== null && !this.#isClosed;
  }

  /**
   * Starts the periodic checks. Until then, a missing file is an ordinary error of the store that opens it.
   */
  start(): void {
    if (this.#timer === null) this.#scheduleCheck();
  }

  #scheduleCheck(): void {
    if (this.#isClosed) return;
    this.#timer = this.#clock.setTimer(
      CHECK_EVERY_MS,
      () => void this.check().then(() => this.#scheduleCheck()),
    );
  }

  /** Watches the file that is at `path` now, unless that path is watched already. Never rejects. */
  async add(path: string, options: LossDetection): Promise<void> {
    if (this.#isClosed || this.#files.has(path)) return;
    const file = { ...options, isChanging: false, isLost: false };
    this.#files.set(path, file);
    await Promise.all([this.#holdOpen(path, file), this.#checkFile(path, file)]);
  }

  /**
   * Announces that the store deletes or replaces a file. Call the result afterwards, with true if the file is
   * no longer needed.
   */
  beginChange(path: string): (isGone: boolean) => void {
    const file = this.#files.get(path);
    if (file === undefined) return () => {};
    file.isChanging = true;
    return (isGone) => {
      file.isChanging = isGone;
      if (isGone) void this.#remove(path);
    };
  }

  /** Runs `work` now, or during a loss when that ends or the watch closes. Calls keep their order. */
  afterLoss(work: () => void): void {
    if (this.loss === null || this.#isClosed) work();
    else this.#waiters.push(work);
  }

  /** Examines one file at a time, so that a hanging disk takes only one thread. Never rejects. */
  async check(): Promise<void> {
    const listings = new Map<string, ReadonlySet<string>>();
    const newest = [...this.#files.values()].findLast((file) => file.comparesInode === 'while-newest');
    for (const [path, file] of [...this.#files]) {
      const folder = dirname(path);
      const needsStat = file.comparesInode === true || file === newest || !file.isInodeFinal || file.isLost;
      if (!needsStat && !listings.has(folder))
        listings.set(folder, new Set(await examinePath('readdir', folder).catch(() => [])));
      if (needsStat || !listings.get(folder)?.has(basename(path))) await this.#checkFile(path, file);
      await this.#holdOpen(path, file);
    }
    if (!this.#isClosed) this.#updateLoss();
  }

  /** Runs the waiting work. `loss` keeps its value. */
  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    for (const path of this.#files.keys()) void this.#remove(path);
    this.#resumeWaiters();
  }

  async #checkFile(path: string, file: WatchedFile): Promise<void> {
    let isLost = true;
    try {
      const { ino, size } = await this.#stat(path);
      // A file that returns with an unknown inode may be a copy, which the writes through a store's
      // descriptor do not reach.
      if (file.isLost ? file.inode === undefined && file.holdsOpen : !file.isInodeFinal) {
        file.inode = ino;
        file.isInodeFinal = size > 0;
      }
      isLost = ino !== file.inode;
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code !== 'ENOENT' && code !== 'ENOTDIR') return;
    }
    if (!file.isChanging) file.isLost = isLost;
  }

  async #holdOpen(path: string, file: WatchedFile): Promise<void> {
    const isWanted = file.holdsOpen && process.platform === 'linux' && this.#files.get(path) === file;
    if (!isWanted || file.isLost || file.handle !== undefined) return;
    file.handle = open(path).catch(() => null);
    // The next check tries again.
    if ((await file.handle) === null) delete file.handle;
  }

  async #remove(path: string): Promise<void> {
    const handle = this.#files.get(path)?.handle;
    this.#files.delete(path);
    await (await handle)?.close().catch(() => {});
  }

  #updateLoss(): void {
    const [path] = [...this.#files].find(([, file]) => file.isLost) ?? [];
    if (path !== undefined && this.loss === null) {
      this.loss =
        `the data directory has lost files: ${path} was deleted, moved or replaced, so this node acknowledges no more entries. ` +
        'Move it back, or restart this node with an empty directory if a majority of the voters is healthy. Otherwise do not stop this ' +
        'process, which may hold the only copy: see "A data directory was deleted" in docs/operating/troubleshooting.md';
      this.#logger.error(this.loss, { file: path });
    } else if (path === undefined && this.loss !== null) {
      this.loss = null;
      this.#logger.info('the files of the data directory are back, so this node acknowledges entries again');
      this.#resumeWaiters();
    }
  }

  #resumeWaiters(): void {
    for (const work of this.#waiters.splice(0)) work();
  }
}
