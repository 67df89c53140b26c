import { readFile, stat } from 'node:fs/promises';
import type { Logger } from '@smalti/core';
import { UsageError } from '../settings/index.ts';

/** How often the files are looked at, in milliseconds. */
const LOOK_MS = 2_000;
const MAX_BYTES = 1024 * 1024;

/** A file, and the flag that names it. */
export interface NamedFile {
  readonly flag: string;
  readonly file: string;
}

interface Watched {
  readonly files: readonly NamedFile[];
  readonly take: (contents: readonly Buffer[]) => void;
  /** What was taken, or refused, last. */
  known: readonly Buffer[];
  /** What was there when it was last looked: files that are being written are not taken. */
  seen: readonly Buffer[];
  /** It has been said that they cannot be read. */
  isMissing: boolean;
}

/** Files that are read again when they have changed, without a restart. What is wrong with the new ones changes nothing. */
export class LiveFiles {
  readonly #logger: Logger;
  readonly #watched: Watched[] = [];
  #timer: NodeJS.Timeout | null = null;
  #looking: Promise<void> | null = null;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /**
   * Reads files, hands their contents on, and does so again whenever they change.
   *
   * @param take throws an error that says what is wrong with them.
   * @throws UsageError if they cannot be read, and what `take` throws.
   */
  async add(files: readonly NamedFile[], take: (contents: readonly Buffer[]) => void): Promise<void> {
    const known = await readAll(files);
    take(known);
    // A pipe of a shell gives what it has once.
    if (!(await areFiles(files))) return;
    this.#watched.push({ files, take, known, seen: known, isMissing: false });
    // Not by notices of the system: files that are mounted, as in Kubernetes, change behind a link.
    this.#timer ??= setInterval(() => void this.look(false), LOOK_MS).unref();
  }

  get isEmpty(): boolean {
    return this.#watched.length === 0;
  }

  /** @param isWhole they are known to be written: what has changed is taken at once. Never rejects. */
  async look(isWhole: boolean): Promise<void> {
    // A disk that hangs is not asked again and again.
    if (this.#looking !== null && !isWhole) return;
    await this.#looking;
    this.#looking = this.#lookAtAll(isWhole);
    await this.#looking;
    this.#looking = null;
  }

  close(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
  }

  async #lookAtAll(isWhole: boolean): Promise<void> {
    for (const each of this.#watched) {
      try {
        const found = await readAll(each.files);
        each.isMissing = false;
        const isSettled = isWhole || areEqual(found, each.seen);
        each.seen = found;
        if (!isSettled || areEqual(found, each.known)) continue;
        each.known = found;
        each.take(found);
        this.#logger.info('read again what has changed', { files: each.files.map(({ file }) => file) });
      } catch (error) {
        if (each.isMissing) continue;
        each.isMissing = error instanceof Unreadable;
        const because = error instanceof Error ? error.message : String(error);
        this.#logger.warn('what was read before stays in force: the new files cannot be used', { because });
      }
    }
  }
}

/** A file is not there, or may not be read. */
class Unreadable extends UsageError {}

async function areFiles(files: readonly NamedFile[]): Promise<boolean> {
  const found = await Promise.all(files.map(({ file }) => stat(file).catch(() => null)));
  return found.every((each) => each === null || each.isFile());
}

async function readAll(files: readonly NamedFile[]): Promise<readonly Buffer[]> {
  return await Promise.all(
    files.map(async ({ flag, file }) => {
      try {
        const { size } = await stat(file);
        if (size > MAX_BYTES) throw new UsageError(flag, file, 'is longer than 1 MiB');
        return await readFile(file);
      } catch (error) {
        if (error instanceof UsageError) throw error;
        const reason = (error as NodeJS.ErrnoException).code ?? String(error);
        throw new Unreadable(
          flag,
          file,
          `cannot be read (${reason}); name a file that this process may read`,
        );
      }
    }),
  );
}

function areEqual(some: readonly Buffer[], others: readonly Buffer[]): boolean {
  return some.every((bytes, at) => others[at]?.equals(bytes));
}
