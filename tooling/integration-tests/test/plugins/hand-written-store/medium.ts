import {
  type Disk,
  type DiskCallback,
  DiskError,
  type DiskFile,
  type DiskLock,
  type OpenMode,
  SmaltiError,
} from '@smalti/core';

/**
 * A map from keys to bytes, which holds the chunks and the manifests. Implement it on your own storage. The
 * store makes one call at a time. A failed change stops the node, unless the error is a `DiskError` with the
 * code `full`. Throw that one only if the call has changed nothing.
 */
export interface Medium {
  /** Names the storage in error messages. */
  readonly location: string;
  /**
   * Returns all keys. The store calls it once, when it opens, and relies on the result being durable: sync
   * the writes that a killed process has left unsynced.
   */
  keys(): Promise<readonly string[]>;
  /** Returns the value of a stored key, in an array that the caller owns. */
  read(key: string): Promise<Uint8Array>;
  /** Adds or replaces a value atomically. The value must be durable when the promise resolves. */
  write(key: string, bytes: Uint8Array): Promise<void>;
  /** Removes stored keys durably, and frees their space. */
  remove(keys: readonly string[]): Promise<void>;
  close(): Promise<void>;
}

/**
 * The options that this medium uses, out of those that a node passes to `plugins.checkpointStore`. A database
 * would use `directory` or `file`.
 */
export interface MediumOptions {
  readonly disk: Disk;
}

/** A value is written under this name first, so that a crash leaves no partial value under a key. */
const UNFINISHED = 'new';

/**
 * Opens a medium that keeps each value in a file. Each write costs two syncs, which is slow for a large
 * state.
 */
export async function openMedium({ disk }: MediumOptions): Promise<Medium> {
  // Lock first: a second process must not even read the data.
  const lock = await ask<DiskLock>((done) => disk.lock('lock', done)).catch(({ message }: Error) => {
    throw new SmaltiError('STORAGE_LOCKED', `${disk.location}: ${message}`);
  });
  const unlink = (name: string) => ask<void>((done) => disk.unlink(name, done));
  // The names have changed already, so even a full disk is fatal here.
  const syncDirectory = () =>
    ask<void>((done) => disk.syncDirectory('', done)).catch(({ message }: Error) => {
      throw new DiskError('io', disk.location, message);
    });
  return {
    location: disk.location,
    async keys() {
      // A killed process may have left names that are not durable yet.
      await syncDirectory();
      return await ask<readonly string[]>((done) => disk.list('', done));
    },
    read: (key) =>
      withFile(disk, key, 'existing', async (file) => {
        const size = await ask<number>((done) => file.size(done));
        return await ask<Uint8Array>((done) => file.readAt(0, size, done));
      }),
    async write(key, bytes) {
      await unlink(UNFINISHED).catch((error: DiskError) => error.code === 'missing' || Promise.reject(error));
      await withFile(disk, UNFINISHED, 'create', (file) =>
        ask<void>((done) => file.writeAndSync(0, bytes, done)),
      );
      await ask<void>((done) => disk.rename(UNFINISHED, key, done));
      await syncDirectory();
    },
    async remove(keys) {
      for (const key of keys) await unlink(key);
      await syncDirectory();
    },
    close: () => ask<void>((done) => lock.release(done)),
  };
}

async function withFile<T>(
  disk: Disk,
  name: string,
  mode: OpenMode,
  use: (file: DiskFile) => Promise<T>,
): Promise<T> {
  const file = await ask<DiskFile>((done) => disk.open(name, mode, done));
  try {
    return await use(file);
  } finally {
    await ask<void>((done) => file.close(done));
  }
}

function ask<T>(submit: (done: DiskCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => submit((e, value) => (e ? reject(e) : resolve(value))));
}
