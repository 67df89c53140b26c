import { randomUUID } from 'node:crypto';
import { mkdir, open, readdir, rename, rm, rmdir, stat, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import {
  type ArchiveObject,
  type ByteRange,
  type CheckpointArchive,
  onAbort,
  SmaltiError,
} from '@smalti/core';
import { ArchiveVolume } from './archive-volume.ts';
import { ignoreInGit } from './disk/git-ignore.ts';
import { PRIVATE_FILE, PRIVATE_FOLDER } from './disk/private-modes.ts';
import { syncFolder } from './disk/sync-folder.ts';
import { explainDenial } from './permission-model.ts';

const KEY_SEGMENT_PATTERN = /^[\w-]+$/;
/** The folder for objects that are being written. No object key can refer to this folder. */
const TEMP_FOLDER = '.tmp';
/** Matches the folders in which the layouts of backups keep their objects, and the temporary folder. */
const OWN_FOLDER_PATTERN = /^(v\d+|log|\.tmp)$/;
/** A temporary file of this age was left by a crash. */
const STALE_TEMP_FILE_MS = 86_400_000;
/**
 * A range up to this length is read without asking for the file's size. Each upload reads one byte of every
 * pack.
 */
const MAX_SHORT_READ_BYTES = 4096;
const PERMANENT_CODES = new Set(['EACCES', 'EPERM', 'EROFS', 'ENOTDIR', 'EISDIR', 'EEXIST', 'EXDEV']);
const ACCESS_ADVICE = 'use a directory that this user may read and write';
const ADVICE_BY_CODE: Readonly<Record<string, string>> = {
  EROFS: `${ACCESS_ADVICE}; a container needs a volume there, and a systemd unit needs ReadWritePaths`,
  EXDEV: 'a link or a mount inside the archive leads to another volume; keep the whole archive on one',
};

/**
 * Returns a checkpoint archive that keeps each object in a file under `directory`, which is created by the
 * first put. For a group of several machines, use a network file system that all nodes mount. The archive's
 * `warnings` report it if losing this machine, or the volume of the node's `dataDirectory`, would also lose
 * `directory`. Calls fail while a volume that the archive has used is unmounted.
 */
export function directoryArchive(
  directory: string,
  {
    dataDirectory,
  }: {
    /**
     * The node's data directory, so that the archive can warn if it would be lost together with that
     * directory.
     */
    readonly dataDirectory?: string | undefined;
  } = {},
): CheckpointArchive {
  return new DirectoryArchive(resolve(directory), new ArchiveVolume(directory, dataDirectory));
}

class DirectoryArchive implements CheckpointArchive {
  readonly descriptor = {
    name: '@smalti/platform-node',
    version: '0.10.0-dev',
    contract: 'checkpoint-archive',
    contractVersion: 1,
  } as const;
  readonly location: string;
  readonly #queue = new SerialQueue();
  readonly #volume: ArchiveVolume;
  #isSwept = false;

  constructor(directory: string, volume: ArchiveVolume) {
    this.location = directory;
    this.#volume = volume;
  }

  get warnings(): readonly string[] {
    return this.#volume.warnings;
  }

  put(key: string, bytes: Uint8Array, signal: AbortSignal): Promise<void> {
    return this.#queue.run(signal, () => this.#put(key, bytes, signal));
  }

  get(key: string, range: ByteRange | null, signal: AbortSignal): Promise<Uint8Array | null> {
    return this.#queue.run(signal, () => this.#get(key, range));
  }

  delete(key: string, signal: AbortSignal): Promise<void> {
    return this.#queue.run(signal, () => this.#delete(key));
  }

  async *list(prefix: string, signal: AbortSignal): AsyncGenerator<ArchiveObject, void> {
    try {
      await this.#queue.run(signal, () => this.#volume.check());
      yield* this.#listFolder('', prefix, signal);
      // A volume that was unmounted meanwhile would have cut the listing short.
      await this.#queue.run(signal, () => this.#volume.check());
    } catch (error) {
      throw this.#toArchiveError(`listing ${prefix}`, error);
    }
  }

  async #put(key: string, bytes: Uint8Array, signal: AbortSignal): Promise<void> {
    const path = this.#pathOf(key);
    const temporary = join(this.location, TEMP_FOLDER, randomUUID());
    try {
      await this.#volume.check();
      await makeFolder(dirname(temporary));
      if (!this.#isSwept) {
        // The directory may also hold the user's own files, which git must still see.
        if ((await readdir(this.location)).every((name) => OWN_FOLDER_PATTERN.test(name)))
          await ignoreInGit(this.location);
        await this.#sweepTempFiles(temporary);
      }
      await writeFile(temporary, bytes, { mode: PRIVATE_FILE, flush: true, signal });
      await makeFolder(dirname(path));
      await rename(temporary, path);
      // A concurrent put may have created the folders without having synced them yet.
      for (const folder of [...this.#foldersOf(key), this.location]) await syncFolder(folder);
      await this.#volume.check();
    } catch (error) {
      await rm(temporary, { force: true }).catch(() => {});
      throw this.#toArchiveError(`writing ${key}`, error);
    }
  }

  async #get(key: string, range: ByteRange | null): Promise<Uint8Array | null> {
    const path = this.#pathOf(key);
    try {
      const file = await open(path, 'r').catch(nullIfAbsent);
      if (file === null) return await this.#volume.check().then(() => null);
      try {
        const isShort = range !== null && range.length <= MAX_SHORT_READ_BYTES;
        const size = isShort ? Number.POSITIVE_INFINITY : (await file.stat()).size;
        const { offset, length } = range ?? { offset: 0, length: size };
        const bytes = new Uint8Array(Math.max(0, Math.min(length, size - offset)));
        for (let done = 0; done < bytes.length;) {
          const { bytesRead } = await file.read(bytes, done, bytes.length - done, offset + done);
          if (bytesRead === 0) return bytes.slice(0, done);
          done += bytesRead;
        }
        return bytes;
      } finally {
        await file.close();
      }
    } catch (error) {
      throw this.#toArchiveError(`reading ${key}`, error);
    }
  }

  async #delete(key: string): Promise<void> {
    const path = this.#pathOf(key);
    try {
      await this.#volume.check();
      await rm(path, { force: true });
      // Sync each deletion, because the caller relies on the order of deletions even after a crash.
      await syncFolder(dirname(path)).catch(nullIfAbsent);
    } catch (error) {
      throw this.#toArchiveError(`deleting ${key}`, error);
    }
    // Only empty folders can be removed.
    for (const folder of this.#foldersOf(key)) await rmdir(folder).catch(() => {});
  }

  /**
   * Lists a folder. After the last entry it reads the folder again, in case an entry was deleted and replaced
   * by another during the listing.
   */
  async *#listFolder(
    folder: string,
    prefix: string,
    signal: AbortSignal,
  ): AsyncGenerator<ArchiveObject, void> {
    for (let last = ''; ;) {
      const found = await this.#queue.run(signal, () => this.#keysIn(folder, prefix));
      const keys = found.filter((key) => key > last).sort();
      if (keys.length === 0) return;
      for (const key of keys) {
        last = key;
        if (key.endsWith('/')) yield* this.#listFolder(key, prefix, signal);
        else {
          const file = await this.#queue.run(signal, () =>
            stat(join(this.location, key)).catch(nullIfAbsent),
          );
          if (file?.isFile()) yield { key, bytes: file.size, storedAt: file.mtimeMs };
        }
      }
    }
  }

  /**
   * Returns the keys of a folder's entries that the prefix concerns; those of folders end in `/`. Links are
   * followed, as in reads and writes.
   */
  async #keysIn(folder: string, prefix: string): Promise<string[]> {
    const entries = await readdir(join(this.location, folder), { withFileTypes: true }).catch(nullIfAbsent);
    const keys: string[] = [];
    for (const entry of entries ?? []) {
      const key = folder + entry.name;
      if (!KEY_SEGMENT_PATTERN.test(entry.name) || !(key.startsWith(prefix) || prefix.startsWith(`${key}/`)))
        continue;
      const target = entry.isSymbolicLink()
        ? await stat(join(this.location, key)).catch(nullIfAbsent)
        : entry;
      if (target === null)
        throw new SmaltiError(
          'ARCHIVE_FAILED',
          `${join(this.location, key)} is a link to nothing; check that its volume is mounted`,
        );
      if (target.isDirectory()) keys.push(`${key}/`);
      else if (key.startsWith(prefix)) keys.push(key);
    }
    return keys;
  }

  /**
   * Removes the temporary files that crashes have left. The current time is read from a new file, because
   * this machine's clock may be ahead of the file server's, and other nodes may be writing.
   */
  async #sweepTempFiles(probe: string): Promise<void> {
    const folder = dirname(probe);
    await writeFile(probe, '', { mode: PRIVATE_FILE });
    const { mtimeMs: now } = await stat(probe);
    this.#isSwept = true;
    for (const name of await readdir(folder)) {
      const file = await stat(join(folder, name)).catch(nullIfAbsent);
      if (file !== null && now - file.mtimeMs > STALE_TEMP_FILE_MS)
        await rm(join(folder, name), { force: true });
    }
  }

  #pathOf(key: string): string {
    if (key.split('/').every((segment) => KEY_SEGMENT_PATTERN.test(segment))) return join(this.location, key);
    throw new SmaltiError('ARCHIVE_FAILED', `${this.location}: invalid key ${JSON.stringify(key)}`);
  }

  /** Returns the folders between a key's file and the archive's directory, innermost first. */
  #foldersOf(key: string): string[] {
    const segments = key.split('/').slice(0, -1);
    return segments.map((_, i) => join(this.location, ...segments.slice(0, segments.length - i)));
  }

  #toArchiveError(what: string, error: unknown): SmaltiError {
    if (error instanceof SmaltiError) return error;
    const { code = String(error) } = error as NodeJS.ErrnoException;
    const denial = explainDenial(error);
    const retryable = denial === null && !PERMANENT_CODES.has(code);
    const advice = retryable
      ? 'check the volume and its free space'
      : (denial ?? ADVICE_BY_CODE[code] ?? ACCESS_ADVICE);
    const message = `${this.location}: ${what} failed (${code}); ${advice}`;
    return new SmaltiError('ARCHIVE_FAILED', message, { retryable, cause: error });
  }
}

/**
 * Runs one task at a time. A call to a hung network mount cannot be aborted, and blocks one of the four libuv
 * threads, which the application also needs. So the next task starts only when the previous one has really
 * returned.
 */
class SerialQueue {
  readonly #waiting = new Set<() => void>();
  #isBusy = false;

  async run<T>(signal: AbortSignal, task: () => Promise<T>): Promise<T> {
    signal.throwIfAborted();
    if (this.#isBusy) await this.#waitForTurn(signal);
    this.#isBusy = true;
    try {
      return await task();
    } finally {
      const [next] = this.#waiting;
      if (next === undefined) this.#isBusy = false;
      else next();
    }
  }

  #waitForTurn(signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const start = (): void => {
        this.#waiting.delete(start);
        unsubscribe();
        resolve();
      };
      this.#waiting.add(start);
      const unsubscribe = onAbort([signal], (reason) => {
        this.#waiting.delete(start);
        reject(reason);
      });
    });
  }
}

async function makeFolder(folder: string): Promise<void> {
  const created = await mkdir(folder, { recursive: true, mode: PRIVATE_FOLDER });
  if (created !== undefined) await syncFolder(dirname(created));
}

function nullIfAbsent(error: NodeJS.ErrnoException): null {
  if (error.code === 'ENOENT') return null;
  throw error;
}
