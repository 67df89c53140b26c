import { constants, mkdtempSync, rmSync, type Stats } from 'node:fs';
import { chmod, copyFile, mkdir, readdir, realpath, rm, stat } from 'node:fs/promises';
import { constants as osConstants, tmpdir } from 'node:os';
import { basename, join, relative, resolve, sep } from 'node:path';
import { SmaltiError } from '@smalti/core';
import { formatBytes } from '@smalti/core-internal';
import { LOCK_FILE_PREFIX } from '@smalti/platform-node';
import { measureVolume } from '@smalti/platform-node/internal';

/** The space that a copy leaves free, because a node may be writing to the same disk. */
const MIN_FREE_BYTES = 64 * 1024 * 1024;
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/**
 * A store's files could not be copied (`STORAGE_FULL`, `STORAGE_ACCESS`), or the store did not find its log
 * from the copy (`STORAGE_FOREIGN`). This is no proof of damage.
 */
export class CopyFailed extends SmaltiError {}

/** A file or folder to copy. `path` is relative to the store's directory. */
interface ListedFile {
  readonly path: string;
  readonly stats: Stats;
}

/**
 * A temporary copy of the stores in a data directory, with the same layout. A tool that must not write opens
 * a store plugin on this copy, because a library such as LevelDB rewrites its files whenever it opens them.
 * The copy is also removed if the process is interrupted.
 */
export class StoreCopy {
  /** True if files changed while they were copied, so that the copy may be inconsistent. */
  isTorn = false;
  readonly #dataDir: string;
  readonly #onRead: (bytes: number) => void;
  /** The private folder that contains the copy, or null before the first `add`. */
  #root: string | null = null;

  /** @param wasRead is called with the size of each file that has been copied. */
  constructor(data: string, wasRead: (bytes: number) => void = () => {}) {
    this.#dataDir = resolve(data);
    this.#onRead = wasRead;
  }

  /**
   * Copies the data directory or a folder in it, and returns the path of the copy. Symbolic links are
   * followed, because a store would write to the originals through a copied link.
   * @param isWanted selects the names in `directory` to copy.
   * @throws CopyFailed
   */
  async add(directory: string, isWanted: (name: string) => boolean): Promise<string> {
    try {
      const entries = await list(directory, isWanted);
      await this.#checkFreeSpace(directory, entries);
      this.#root ??= this.#makeRoot();
      const copy = join(this.#root, basename(this.#dataDir), relative(this.#dataDir, directory));
      await mkdir(copy, { recursive: true });
      for (const { path, stats } of entries) {
        const [from, to] = [join(directory, path), join(copy, path)];
        if (stats.isDirectory()) await mkdir(to, { recursive: true });
        else {
          await copyFile(from, to, constants.COPYFILE_FICLONE).catch(ignoreMissing);
          // The original may be on a read-only backup.
          await chmod(to, 0o600).catch(ignoreMissing);
          this.#onRead(stats.size);
        }
      }
      this.isTorn ||= fingerprint(entries) !== fingerprint(await list(directory, isWanted));
      return copy;
    } catch (cause) {
      if (cause instanceof CopyFailed) throw cause;
      const { code, message } = cause as NodeJS.ErrnoException;
      const isFull = code === 'ENOSPC' || code === 'EDQUOT';
      const text = `${explainCopy(directory)}, but copying failed (${message}); check the permissions, or ${TEMP_FOLDER_ADVICE}`;
      throw new CopyFailed(isFull ? 'STORAGE_FULL' : 'STORAGE_ACCESS', text, { cause });
    }
  }

  /** Replaces the paths of the copy in a message with those of the originals. */
  withOriginalPaths(message: string): string {
    return this.#root === null
      ? message
      : message.replaceAll(join(this.#root, basename(this.#dataDir)), () => this.#dataDir);
  }

  /** Removes the copy. Call it after the stores have closed. */
  async remove(): Promise<void> {
    if (this.#root !== null) await rm(this.#root, RM_OPTIONS);
    process.off('exit', this.#removeNow);
    for (const signal of SIGNALS) process.off(signal, this.#onSignal);
  }

  async #checkFreeSpace(directory: string, entries: readonly ListedFile[]): Promise<void> {
    if (`${await realpath(tmpdir())}${sep}`.startsWith(`${await realpath(this.#dataDir)}${sep}`))
      throw new CopyFailed(
        'STORAGE_ACCESS',
        `${explainCopy(directory)}, which is inside the data directory; ${TEMP_FOLDER_ADVICE}`,
      );
    const files = entries.filter(({ stats }) => stats.isFile());
    const needed = files.reduce((sum, { stats }) => sum + stats.size, 0);
    const { free } = await measureVolume(tmpdir());
    // A small copy needs less of a reserve, so that it works in a small temporary folder.
    if (needed + Math.min(needed, MIN_FREE_BYTES) <= free) return;
    const largest = files.reduce((a, b) => (b.stats.size > a.stats.size ? b : a));
    const sizes = `${formatBytes(free)} free for ${formatBytes(needed)} of files (the largest is ${largest.path})`;
    throw new CopyFailed(
      'STORAGE_FULL',
      `${explainCopy(directory)}, which has only ${sizes}; ${TEMP_FOLDER_ADVICE}`,
    );
  }

  #makeRoot(): string {
    process.on('exit', this.#removeNow);
    for (const signal of SIGNALS) process.prependListener(signal, this.#onSignal);
    return mkdtempSync(join(resolve(tmpdir()), 'smalti-store-'));
  }

  readonly #removeNow = (): void => {
    if (this.#root !== null) rmSync(this.#root, RM_OPTIONS);
  };

  /**
   * A signal without a listener would end the process without the event `exit`. Any other listener decides by
   * itself when to exit.
   */
  readonly #onSignal = (signal: NodeJS.Signals): void => {
    if (process.listenerCount(signal) === 1) process.exit(128 + osConstants.signals[signal]);
  };
}

const RM_OPTIONS = { recursive: true, force: true, maxRetries: 5 } as const;
const TEMP_FOLDER_ADVICE = `set ${process.platform === 'win32' ? 'TEMP' : 'TMPDIR'} to another folder`;

function explainCopy(directory: string): string {
  return `${directory}: a store plugin is opened on a copy of its files in ${tmpdir()}`;
}

/** Lists the regular files and the folders in a directory, each folder before its contents. */
async function list(directory: string, isWanted: (name: string) => boolean): Promise<readonly ListedFile[]> {
  const entries: ListedFile[] = [];
  const visit = async (folder: string, above: readonly string[]): Promise<void> => {
    const real = await realpath(join(directory, folder));
    // A link to a folder that contains the link would be followed forever.
    if (above.some((each) => `${each}${sep}`.startsWith(real.endsWith(sep) ? real : `${real}${sep}`))) return;
    for (const name of (await readdir(real)).sort()) {
      // Closing a lock file would release a lock that this process holds.
      if (name.startsWith(LOCK_FILE_PREFIX) || (folder === '' && !isWanted(name))) continue;
      const path = join(folder, name);
      const stats = await stat(join(real, name)).catch(ignoreMissing);
      if (stats?.isFile() || stats?.isDirectory()) entries.push({ path, stats });
      if (stats?.isDirectory()) await visit(path, [...above, real]).catch(ignoreMissing);
    }
  };
  await visit('', []);
  return entries;
}

/** Ignores the error for a file that a running node has removed meanwhile. */
function ignoreMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
  return undefined;
}

function fingerprint(entries: readonly ListedFile[]): string {
  return JSON.stringify(entries.map(({ path, stats }) => [path, stats.size, stats.mtimeMs]));
}
