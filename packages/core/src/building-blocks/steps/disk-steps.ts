import type { Disk, DiskFile, DiskLock, OpenMode } from '../../ports/disk.ts';
import { call, type Steps } from './steps.ts';

/**
 * Runs `Disk.open` as a step (a `Steps` coroutine), and returns the file. If the disk fails, this step and
 * the other disk steps throw DiskError.
 */
export function open(disk: Disk, path: string, mode: OpenMode): Steps<DiskFile> {
  return call((done) => disk.open(path, mode, done));
}

/** Returns the sorted names in the folder on which the disk was opened, as a step. */
export function list(disk: Disk): Steps<readonly string[]> {
  return call((done) => disk.list('', done));
}

/** Runs {@link Disk.lock} as a step, and returns the lock. */
export function lock(disk: Disk, path: string): Steps<DiskLock> {
  return call((done) => disk.lock(path, done));
}

/** Runs {@link Disk.rename} as a step. */
export function rename(disk: Disk, from: string, to: string): Steps<void> {
  return call((done) => disk.rename(from, to, done));
}

/** Runs {@link Disk.unlink} as a step. */
export function unlink(disk: Disk, path: string): Steps<void> {
  return call((done) => disk.unlink(path, done));
}

/** Makes the names in the folder on which the disk was opened durable, as a step. */
export function syncDirectory(disk: Disk): Steps<void> {
  return call((done) => disk.syncDirectory('', done));
}

/** Runs {@link DiskFile.readAt} as a step, and returns the bytes. */
export function read(file: DiskFile, offset: number, length: number): Steps<Uint8Array> {
  return call((done) => file.readAt(offset, length, done));
}

/** Writes the bytes at `offset`, as a step. They are durable only after a sync. */
export function write(file: DiskFile, offset: number, bytes: Uint8Array): Steps<void> {
  return call((done) => file.writeAt(offset, bytes, done));
}

/** Writes the bytes at `offset` and makes them durable, as a step. */
export function writeAndSync(file: DiskFile, offset: number, bytes: Uint8Array): Steps<void> {
  return call((done) => file.writeAndSync(offset, bytes, done));
}

/** Makes the file's completed writes durable, as a step. */
export function sync(file: DiskFile): Steps<void> {
  return call((done) => file.sync(done));
}

/** Runs {@link DiskFile.allocate} as a step. */
export function allocate(file: DiskFile, length: number): Steps<void> {
  return call((done) => file.allocate(length, done));
}

/** Runs {@link DiskFile.truncate} as a step. */
export function truncate(file: DiskFile, length: number): Steps<void> {
  return call((done) => file.truncate(length, done));
}

/** Returns the length of the file in bytes, as a step. */
export function size(file: DiskFile): Steps<number> {
  return call((done) => file.size(done));
}

/** Runs {@link DiskFile.close} as a step. */
export function close(file: DiskFile): Steps<void> {
  return call((done) => file.close(done));
}

/** Closes a file and ignores errors. Use it when nothing on disk depends on the close. */
export function abandon(file: DiskFile): Steps<void> {
  return call((done) => file.close(() => done(null, undefined)));
}

/** Releases a lock and ignores errors, because process exit releases it anyway. */
export function release(held: DiskLock): Steps<void> {
  return call((done) => held.release(() => done(null, undefined)));
}

/** Reads a whole file. */
export function* readAll(file: DiskFile): Steps<Uint8Array> {
  const length = yield* size(file);
  return length === 0 ? new Uint8Array(0) : yield* read(file, 0, length);
}

/** Opens, reads and closes a small file. */
export function* readFile(disk: Disk, path: string): Steps<Uint8Array> {
  const file = yield* open(disk, path, 'existing');
  try {
    return yield* readAll(file);
  } finally {
    yield* abandon(file);
  }
}
