import type { Hasher, PartName, SnapshotStore } from '@smalti/core';
import type { PartSource } from '../checkpoint/reachable-chunks.ts';

/** Random access to an archive, such as a file or bytes in memory. */
export interface ByteSource {
  /** The name to show in messages, such as the path of the file. */
  readonly name: string;
  /** The total size in bytes. */
  readonly length: number;
  /** Reads `length` bytes, or fewer at the end of the archive. The caller owns the result. */
  read(offset: number, length: number): Promise<Uint8Array>;
}

/** Adapts a store as the source of an archive's chunks. */
export function partsOf(store: SnapshotStore): PartSource {
  const get = (name: PartName): Promise<Uint8Array | null> =>
    new Promise((resolve, reject) => {
      store.get(name, (error, bytes) => (error === null ? resolve(bytes) : reject(error)));
    });
  return { get: (names) => Promise.all(names.map(get)) };
}

/** The options for reading and verifying an archive. */
export interface ReadOptions {
  readonly hasher: Hasher;
  /** Called periodically with the bytes processed so far and the total to process. */
  readonly progress?: (done: number, all: number) => void;
}
