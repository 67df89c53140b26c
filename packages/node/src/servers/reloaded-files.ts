import { stat } from 'node:fs/promises';
import type { Logger } from '@smalti/core';
import { clearInterval, setInterval, type Timeout } from '@smalti/platform-node/internal';
import { readNamedFileAsync, UnreadableFile } from '../settings/named-file.ts';

/** How often the files are polled. */
const POLL_INTERVAL_MS = 2_000;

/** A file, and the flag that names it. */
export interface NamedFile {
  readonly flag: string;
  readonly file: string;
}

interface WatchedFiles {
  readonly files: readonly NamedFile[];
  readonly take: (contents: readonly Buffer[]) => void;
  /** The contents that were last accepted or rejected. */
  known: readonly Buffer[];
  /** The contents at the last poll. Files that are still changing are not loaded. */
  seen: readonly Buffer[];
  /** True once a warning has been logged that the files are unreadable. */
  isMissing: boolean;
}

/**
 * Reloads files when they change, without a restart. If the new contents are invalid, the previous ones stay
 * in use.
 */
export class ReloadedFiles {
  readonly #logger: Logger;
  readonly #watched: WatchedFiles[] = [];
  #timer: Timeout | null = null;
  #pendingPoll: Promise<void> | null = null;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /**
   * Reads the files and passes their contents to `take`, now and whenever they change.
   * @param take throws a descriptive error if the contents are invalid.
   * @throws UsageError if the files cannot be read, and any error that `take` throws.
   */
  async add(files: readonly NamedFile[], take: (contents: readonly Buffer[]) => void): Promise<void> {
    const known = await readAll(files);
    take(known);
    // A shell pipe can be read only once.
    if (!(await areFiles(files))) return;
    this.#watched.push({ files, take, known, seen: known, isMissing: false });
    // Poll instead of watching: mounted files, as in Kubernetes, change behind a symbolic link.
    this.#timer ??= setInterval(() => void this.poll(false), POLL_INTERVAL_MS).unref();
  }

  get isEmpty(): boolean {
    return this.#watched.length === 0;
  }

  /**
   * Checks the files for changes. Never rejects.
   * @param isWhole true if the files are known to be completely written, so that changes are loaded at once.
   */
  async poll(isWhole: boolean): Promise<void> {
    // Do not pile up reads on a disk that hangs.
    if (this.#pendingPoll !== null && !isWhole) return;
    await this.#pendingPoll;
    this.#pendingPoll = this.#pollAll(isWhole);
    await this.#pendingPoll;
    this.#pendingPoll = null;
  }

  close(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
  }

  async #pollAll(isWhole: boolean): Promise<void> {
    for (const each of this.#watched) {
      try {
        const found = await readAll(each.files);
        each.isMissing = false;
        const isSettled = isWhole || areEqual(found, each.seen);
        each.seen = found;
        if (!isSettled || areEqual(found, each.known)) continue;
        each.known = found;
        each.take(found);
        this.#logger.info('reloaded the changed files', { files: each.files.map(({ file }) => file) });
      } catch (error) {
        if (each.isMissing) continue;
        each.isMissing = error instanceof UnreadableFile;
        const because = error instanceof Error ? error.message : String(error);
        this.#logger.warn('the changed files are invalid; keeping the previous contents', { because });
      }
    }
  }
}

async function areFiles(files: readonly NamedFile[]): Promise<boolean> {
  const found = await Promise.all(files.map(({ file }) => stat(file).catch(() => null)));
  return found.every((each) => each === null || each.isFile());
}

async function readAll(files: readonly NamedFile[]): Promise<readonly Buffer[]> {
  return await Promise.all(
    files.map(({ flag, file }) => readNamedFileAsync(flag, file, 'check the path and its permissions')),
  );
}

function areEqual(some: readonly Buffer[], others: readonly Buffer[]): boolean {
  return some.every((bytes, at) => others[at]?.equals(bytes));
}
