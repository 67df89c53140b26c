import { randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { type FileHandle, open, stat, unlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ByteSource } from '@smalti/backup';
import { SmaltiError } from '@smalti/core';
import { UsageError } from '@smalti/node/internal';

const PIECE_BYTES = 1024 * 1024;

/** The standard input of the process. */
export type Stdin = AsyncIterable<Uint8Array> & { readonly isTTY?: boolean };

/**
 * An open file that holds a backup. Verifying needs random access, so a backup that passes through a pipe is
 * kept in a temporary file.
 */
export class BackupFile implements ByteSource {
  readonly name: string;
  length: number;
  readonly #handle: FileHandle;
  /** The location that write errors show for this file. */
  readonly #shownLocation: string;

  private constructor(name: string, length: number, handle: FileHandle, place = name) {
    this.name = name;
    this.length = length;
    this.#handle = handle;
    this.#shownLocation = place;
  }

  /**
   * Opens a regular file for reading.
   * @throws SmaltiError `STORAGE_ACCESS`.
   */
  static async open(file: string): Promise<BackupFile> {
    try {
      const found = await stat(file);
      if (found.isFile()) return new BackupFile(file, found.size, await open(file, 'r'));
    } catch (error) {
      throw toReadError(file, error);
    }
    throw new SmaltiError('STORAGE_ACCESS', `${file}: is not a file; give the path of a backup`);
  }

  /**
   * Opens a file, a pipe, or standard input for `-`.
   * @throws UsageError; SmaltiError `STORAGE_ACCESS`, `STORAGE_FULL`.
   */
  static async openInput(file: string, stdin?: Stdin): Promise<BackupFile> {
    if (file === '-') {
      const input = stdin ?? process.stdin;
      if (input.isTTY === true)
        throw new UsageError('FILE', file, 'is a terminal; pipe a backup in, or give a file name');
      return await BackupFile.#copyToTemporary('standard input', input);
    }
    const isPipe = (await stat(file).catch(() => null))?.isFIFO() === true;
    return await (isPipe ? BackupFile.#copyToTemporary(file, createReadStream(file)) : BackupFile.open(file));
  }

  /**
   * Creates an empty file that only its owner can read.
   * @throws SmaltiError `STORAGE_ACCESS`, `STORAGE_FULL`.
   */
  static async create(path: string, name = path, place = path): Promise<BackupFile> {
    try {
      return new BackupFile(name, 0, await open(path, 'wx+', 0o600), place);
    } catch (error) {
      throw toWriteError(place, error);
    }
  }

  /** Creates a file that is unlinked at once, so that even a killed process leaves no data behind. */
  static async temporary(name: string): Promise<BackupFile> {
    const path = join(tmpdir(), `smalti-${randomUUID()}`);
    const file = await BackupFile.create(path, name, `a temporary file in ${tmpdir()} (TMPDIR)`);
    await unlink(path);
    return file;
  }

  static async #copyToTemporary(name: string, input: AsyncIterable<Uint8Array>): Promise<BackupFile> {
    const file = await BackupFile.temporary(name);
    try {
      for await (const bytes of input) await file.append(bytes);
      return file;
    } catch (error) {
      await file.close();
      throw error instanceof SmaltiError ? error : toReadError(name, error);
    }
  }

  async read(offset: number, length: number): Promise<Uint8Array> {
    const bytes = new Uint8Array(Math.max(0, Math.min(length, this.length - offset)));
    let done = 0;
    while (done < bytes.length) {
      const { bytesRead } = await this.#handle.read(bytes, done, bytes.length - done, offset + done);
      if (bytesRead === 0) break;
      done += bytesRead;
    }
    return bytes.subarray(0, done);
  }

  async *pieces(): AsyncIterable<Uint8Array> {
    for (let at = 0; at < this.length; at += PIECE_BYTES) yield await this.read(at, PIECE_BYTES);
  }

  append(bytes: Uint8Array): Promise<void> {
    return this.#mapWriteErrors(async () => {
      for (let done = 0; done < bytes.length;) {
        const { bytesWritten } = await this.#handle.write(bytes, done, bytes.length - done, this.length);
        done += bytesWritten;
        this.length += bytesWritten;
      }
    });
  }

  clear(): Promise<void> {
    this.length = 0;
    return this.#mapWriteErrors(() => this.#handle.truncate(0));
  }

  sync(): Promise<void> {
    return this.#mapWriteErrors(() => this.#handle.sync());
  }

  /** Closes the file. Calling it twice is safe. */
  close(): Promise<void> {
    return this.#handle.close();
  }

  #mapWriteErrors(work: () => Promise<void>): Promise<void> {
    return work().catch((error: unknown) => Promise.reject(toWriteError(this.#shownLocation, error)));
  }
}

function toReadError(name: string, error: unknown): SmaltiError {
  const { code } = error as NodeJS.ErrnoException;
  return new SmaltiError('STORAGE_ACCESS', `${name}: cannot be read (${code}); give the path of a backup`, {
    cause: error,
  });
}

/** Returns the error to show for a failed write to `place`. */
export function toWriteError(place: string, error: unknown): SmaltiError {
  const { code } = error as NodeJS.ErrnoException;
  const isFull = code === 'ENOSPC' || code === 'EDQUOT';
  let advice = isFull ? 'free some space, or choose another path' : 'choose a writable path';
  if (code === 'EPIPE') advice = 'the reader closed the pipe before the end of the data';
  const message = `${place}: cannot be written (${code}); ${advice}`;
  return new SmaltiError(isFull ? 'STORAGE_FULL' : 'STORAGE_ACCESS', message, { cause: error });
}
