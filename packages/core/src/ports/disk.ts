import { brand } from '../errors/brand.ts';
import type { Hasher } from './hasher.ts';

/** Why a disk operation failed. */
export type DiskErrorCode =
  /** The disk is full, a quota is exceeded, or the system is out of file descriptors. This is recoverable. */
  | 'full'
  /** The file or directory does not exist. */
  | 'missing'
  /** The file or directory to be created already exists. */
  | 'exists'
  /** Not allowed: permissions, read-only file system, not a directory. */
  | 'denied'
  /** Another process, or another handle in this process, holds the lock. */
  | 'locked'
  /** The device failed. This is fatal, because the contents of the disk are unknown. */
  | 'io'
  /** The handle was closed. */
  | 'closed';

/** A failed disk operation, with its path and error code. */
export class DiskError extends Error {
  static {
    brand(DiskError, 'DiskError');
  }

  override readonly name = 'DiskError';
  /** Identifies the kind of failure, whatever the operating system. */
  readonly code: DiskErrorCode;
  /** The path on which the operation failed. */
  readonly path: string;

  constructor(code: DiskErrorCode, path: string, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.code = code;
    this.path = path;
  }
}

/** Called exactly once, and never synchronously. `error` is null on success. */
export type DiskCallback<T = void> = (error: DiskError | null, value: T) => void;

/**
 * An open file. Operations may complete in any order. `sync` covers every write, truncate and allocate that
 * had *completed* before the `sync` was submitted.
 *
 * After a failed `sync`, everything written since the last successful `sync` has unknown contents, so callers
 * must not just retry the `sync`. If the `sync` failed with `full`, callers may write everything since the
 * last successful `sync` again, and then sync.
 */
export interface DiskFile {
  /** The path under which the file was opened. */
  readonly path: string;
  /**
   * Writes all bytes at the offset. A short write is a failure. The caller must not modify the bytes until
   * `done` is called.
   */
  writeAt(offset: number, bytes: Uint8Array, done: DiskCallback): void;
  /**
   * Reads `length` bytes; fewer only at the end of the file.
   *
   * @param target an array of `length` bytes into which the method may read, until it calls `done`. It is
   *   passed only if the method was passed to `declareBorrower`.
   */
  readAt(offset: number, length: number, done: DiskCallback<Uint8Array>, target?: Uint8Array): void;
  /**
   * Reads as `readAt` does, but synchronously, so it blocks the event loop for the latency of the device. It
   * sees every write that has completed, and may be called while other operations are in flight. The caller
   * owns the returned bytes. Either all files of a disk have this method, or none has.
   *
   * @throws DiskError. The code `full` means a temporary lack of resources.
   */
  readNow?(offset: number, length: number): Uint8Array;
  /**
   * Reads as `readAt` does, and hashes ranges of the result on another thread. `hashes[i]` is the SHA-256 of
   * `ranges[i]`, in lower-case hex. `hashes` may end early or be empty, and the caller then hashes the other
   * ranges itself.
   *
   * A store calls this method only if `readHashedFor` is the file's `readAt`.
   *
   * @param ranges pairs of a start and an exclusive end, counted from `offset`.
   * @param hasher the caller's hasher. Hash nothing unless the other thread runs the same implementation.
   */
  readHashed?(
    offset: number,
    length: number,
    ranges: readonly (readonly [from: number, to: number])[],
    hasher: Hasher,
    done: DiskCallback<{ readonly bytes: Uint8Array; readonly hashes: readonly string[] }>,
  ): void;
  /**
   * The `readAt` whose bytes `readHashed` returns. A wrapper that replaces `readAt` thus sees every read,
   * even if it passes all other members on.
   */
  readonly readHashedFor?: ((...args: never[]) => void) | undefined;
  /** Makes what was written durable (fdatasync: the data, and the length if it changed). */
  sync(done: DiskCallback): void;
  /**
   * Does `writeAt` and then `sync` in one submission, as a log does for each batch. An implementation may do
   * both without going through a thread pool. If the method was passed to `declareBorrower`, the caller may
   * reuse `bytes` once `done` is called.
   */
  writeAndSync(offset: number, bytes: Uint8Array, done: DiskCallback): void;
  /**
   * Extends the file to `length` bytes with real, zero-filled blocks, so that later writes in that range
   * cannot run out of space. On a copy-on-write file system such as btrfs writes can still run out of space.
   * Existing contents are kept, and a longer file is not shortened.
   */
  allocate(length: number, done: DiskCallback): void;
  /** Shortens the file, or extends it sparsely. */
  truncate(length: number, done: DiskCallback): void;
  /** Passes the length of the file in bytes to `done`. */
  size(done: DiskCallback<number>): void;
  /**
   * Lets the disk close the file's descriptor between reads, so that many files can stay open. No operation
   * that changes the file may be in flight. Afterwards the caller only reads and closes the file, and does
   * not read the file once it is renamed or unlinked.
   */
  park?(): void;
  /** Closes the file, without making its writes durable. */
  close(done: DiskCallback): void;
}

/** A lock that is held until it is released or the process ends, however it ends. */
export interface DiskLock {
  /**
   * The reason why the lock does not exclude every process that can open the directory, such as a file system
   * without locks. A node refuses such a lock. It is absent for a full lock.
   */
  readonly weakness?: string | undefined;
  /** Releases the lock, so that another process can take it. */
  release(done: DiskCallback): void;
}

/** How a file is opened. */
export type OpenMode =
  /** The file must exist. */
  | 'existing'
  /** The file must not exist. Its name is durable only after `syncDirectory` on its directory. */
  | 'create';

/**
 * The port (injected interface) for disk access. Paths use `/` and are relative to the folder the disk was
 * opened on; `''` is that folder. Names that were created, renamed or unlinked are durable after
 * `syncDirectory` of their folder, and not before.
 */
export interface Disk {
  /** The location of the disk for messages, e.g. an absolute path. */
  readonly location: string;
  /**
   * Opens an existing file or creates a new one, according to `mode`, and passes it to `done`. It fails with
   * `missing` if the file to open does not exist, and with `exists` if the file to create already exists.
   */
  open(path: string, mode: OpenMode, done: DiskCallback<DiskFile>): void;
  /**
   * Creates a folder in an existing parent, or fails with `exists` if the name is taken. Its name is durable
   * after `syncDirectory` of its parent.
   */
  makeDirectory(path: string, done: DiskCallback): void;
  /** Names in a folder, sorted by code unit, without `.` and `..`. */
  list(path: string, done: DiskCallback<readonly string[]>): void;
  /** Renames a file, and replaces any file at `to`. The new name is durable after `syncDirectory`. */
  rename(from: string, to: string, done: DiskCallback): void;
  /** Removes a file's name, or fails with `missing`. The removal is durable after `syncDirectory`. */
  unlink(path: string, done: DiskCallback): void;
  /** Makes the names that were created, renamed or unlinked in this folder durable. */
  syncDirectory(path: string, done: DiskCallback): void;
  /**
   * Takes the exclusive lock at `path`. If it is held, fails with `locked` and names the holder where
   * possible.
   */
  lock(path: string, done: DiskCallback<DiskLock>): void;
  /** Calls `done` with the number of bytes that can still be written to the disk's volume. */
  measureFreeSpace?(done: DiskCallback<number>): void;
}
