import {
  type Disk,
  type DiskCallback,
  DiskError,
  type DiskFile,
  type DiskLock,
  type OpenMode,
  SmaltiError,
} from '@smalti/core';
import type { CheckpointMedium } from '@smalti/core/storage';

/**
 * The options that this medium uses, out of those that a node passes to `plugins.checkpointStore`. A database
 * would use `directory` or `file`.
 */
export interface MediumOptions {
  readonly disk: Disk;
}

/** A value is written under a name with this prefix first, so that a crash leaves no partial value. */
const UNFINISHED = 'new';

/**
 * Opens a medium that keeps each value in a file. Replace it with one on your own storage. Each file costs a
 * sync, which is slow for a large state: a database writes a batch in one transaction.
 */
export async function openMedium({ disk }: MediumOptions): Promise<CheckpointMedium> {
  // Lock first: a second process must not even read the data.
  const lock = await ask<DiskLock>((done) => disk.lock('lock', done)).catch(({ message }: Error) => {
    throw new SmaltiError('STORAGE_LOCKED', `${disk.location}: ${message}`);
  });
  // Once names have changed, even a full disk is fatal.
  const fatal = ({ message }: Error) => Promise.reject(new DiskError('io', disk.location, message));
  const syncDirectory = () => ask<void>((done) => disk.syncDirectory('', done)).catch(fatal);
  const unlink = (name: string) => ask<void>((done) => disk.unlink(name, done));
  /** The files that a crash or a failed write may have left. */
  let unfinished: string[] = [];

  async function removeUnfinished(): Promise<void> {
    for (const name of unfinished)
      await unlink(name).catch((error: DiskError) => error.code === 'missing' || Promise.reject(error));
    unfinished = [];
  }

  async function writeMany(values: ReadonlyMap<string, Uint8Array>, onProgress = () => {}): Promise<void> {
    await removeUnfinished();
    try {
      for (const [key, bytes] of values) {
        unfinished.push(`${UNFINISHED}-${key}`);
        await withFile(disk, `${UNFINISHED}-${key}`, 'create', (file) =>
          ask<void>((done) => file.writeAndSync(0, bytes, done)),
        );
        onProgress();
      }
    } catch (error) {
      await removeUnfinished();
      throw error;
    }
    unfinished = [];
    for (const key of values.keys())
      await ask<void>((done) => disk.rename(`${UNFINISHED}-${key}`, key, done)).catch(fatal);
    await syncDirectory();
  }

  return {
    location: disk.location,
    async keys() {
      // A killed process may have left names that are not durable yet.
      await syncDirectory();
      const names = await ask<readonly string[]>((done) => disk.list('', done));
      unfinished = names.filter((name) => name.startsWith(UNFINISHED));
      return names;
    },
    read: (key) =>
      withFile(disk, key, 'existing', async (file) => {
        const size = await ask<number>((done) => file.size(done));
        return await ask<Uint8Array>((done) => file.readAt(0, size, done));
      }),
    write: (key, bytes) => writeMany(new Map([[key, bytes]])),
    writeMany,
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
