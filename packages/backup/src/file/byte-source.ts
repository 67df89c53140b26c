import type { Hasher } from '@smalti/core';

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
  /** Computes the SHA-256 hashes by which the data is verified. */
  readonly hasher: Hasher;
  /** Called periodically with the bytes processed so far and the total to process. */
  readonly progress?: (done: number, all: number) => void;
}
