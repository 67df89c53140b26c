import { type Hasher, SmaltiError } from '@smalti/core';

/** Random access to a backup, such as a file or bytes in memory. */
export interface ByteSource {
  /** The name to show in messages, such as the path of the file. */
  readonly name: string;
  /** The total size in bytes. */
  readonly length: number;
  /** Reads `length` bytes, or fewer at the end of the backup. The caller owns the result. */
  read(offset: number, length: number): Promise<Uint8Array>;
}

/** The options for reading and verifying a backup. */
export interface ReadOptions {
  readonly hasher: Hasher;
  /** Called periodically with the bytes processed so far and the total to process. */
  readonly progress?: (done: number, all: number) => void;
}

/** Buffers ahead of the read position, for mostly sequential readers. */
export class ReadAhead {
  readonly #source: ByteSource;
  readonly #ahead: number;
  #offset = 0;
  #bytes: Uint8Array = new Uint8Array(0);

  /** @param ahead the number of bytes to read at once. */
  constructor(source: ByteSource, ahead: number) {
    this.#source = source;
    this.#ahead = ahead;
  }

  /** Returns a view of the source's bytes that later calls do not overwrite. It is shorter than `length` only at the end. */
  async take(offset: number, length: number): Promise<Uint8Array> {
    const within = offset - this.#offset;
    if (within < 0 || within + length > this.#bytes.length) {
      this.#bytes = await this.#source.read(offset, Math.max(this.#ahead, length));
      this.#offset = offset;
    }
    const begin = offset - this.#offset;
    return this.#bytes.subarray(begin, begin + length);
  }
}

/** Returns the error for a truncated or corrupt backup. */
export function damagedBackup(
  source: ByteSource,
  offset: number,
  what: string,
  cause?: unknown,
): SmaltiError {
  const message = `${source.name} is damaged at byte ${offset}: ${what}; use another copy of this backup, or another backup`;
  return new SmaltiError('STORAGE_CORRUPT', message, { cause, details: { file: source.name, offset } });
}

export function notABackup(source: ByteSource): SmaltiError {
  const message = `${source.name} is not a Smalti backup`;
  return new SmaltiError('STORAGE_FOREIGN', message, { details: { file: source.name } });
}

export function unknownVersion(source: ByteSource, version: number): SmaltiError {
  const message = `${source.name} has unsupported backup version ${version}: use the release that created it, or a newer one`;
  return new SmaltiError('STORAGE_VERSION', message, { details: { file: source.name, version } });
}
