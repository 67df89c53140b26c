import * as fs from 'node:fs';
import { isMainThread } from 'node:worker_threads';
import {
  type DiskCallback,
  DiskError,
  type DiskFile,
  declareBorrower,
  type Hasher,
  invariant,
} from '@smalti/core';
import { nodeHasher } from '../hasher.ts';
import { setImmediate } from '../real-timers.ts';
import type { DiskThread } from '../threads/disk-thread.ts';
import type { ByteRanges, Done, HashedBytes } from '../threads/system-calls.ts';
import type { ThreadClaim } from '../threads/thread-claim.ts';
import { closeQuietly, type DescriptorPool, type ParkedFile } from './descriptor-pool.ts';
import { isResourceError, mayBeBusy, toDiskError, toSyncError } from './disk-errors.ts';
import { retryTemporaryErrors } from './retry.ts';
import { SyncedWriter } from './synced-writer.ts';

/** How `writeAndSync` waits for the device: see `NodeDiskOptions.sync`. */
export type SyncMode = 'pool' | 'inline';

const NOTHING_READ: HashedBytes = { bytes: new Uint8Array(0), hashes: [] };
/**
 * A large allocation writes this many zeros in one call, because each call waits for a turn of the event
 * loop.
 */
const MAX_ZEROS_BYTES = 16 * 1024 * 1024;

/**
 * An open file. Calls run on the disk's thread or in the libuv thread pool, except for inline syncs and
 * `readNow`.
 */
export class NodeFile implements DiskFile {
  /** Stays the original if a test replaces the method of the prototype. */
  static readonly #ownReadAt = declareBorrower(NodeFile.prototype.readAt);

  static {
    declareBorrower(NodeFile.prototype.writeAndSync);
  }

  readonly path: string;
  readonly readHashedFor: DiskFile['readAt'] = NodeFile.#ownReadAt;
  readonly #location: string;
  /**
   * Once the file is parked, the pool may close this descriptor, and its number may belong to another file.
   */
  readonly #descriptor: number;
  readonly #pool: DescriptorPool;
  #parked: ParkedFile | null = null;
  readonly #syncMode: SyncMode | undefined;
  readonly #claim: ThreadClaim;
  /**
   * True if only the thread that opened a descriptor may close it. Inside a `Worker`, Node.js records the
   * descriptors that each thread opens, and closes the remaining numbers when that thread ends. By then they
   * could belong to the application.
   */
  readonly #mustOpenerClose: boolean;
  #inFlight = 0;
  /** Parks or closes the file once no call is in flight. */
  #whenIdle: (() => void) | null = null;
  #isClosed = false;
  #syncError: DiskError | null = null;
  /** Incremented at the start and at the end of every change that a later sync must cover. */
  #changeCount = 0;
  /** The value of `#changeCount` when the last successful sync was submitted. */
  #syncedChangeCount = -1;
  readonly #syncedWriter: SyncedWriter;

  constructor(
    path: string,
    location: string,
    descriptor: number,
    mode: SyncMode | undefined,
    pool: DescriptorPool,
    claim: ThreadClaim,
  ) {
    this.path = path;
    this.#location = location;
    this.#descriptor = descriptor;
    this.#pool = pool;
    this.#syncMode = mode;
    this.#claim = claim;
    claim.hold();
    this.#mustOpenerClose = !isMainThread && claim.thread !== null;
    this.#syncedWriter = new SyncedWriter(descriptor);
  }

  writeAt(offset: number, bytes: Uint8Array, done: DiskCallback): void {
    const finished = this.#beginOperation(done);
    if (finished !== null) this.#write(offset, bytes, finished);
  }

  readAt(offset: number, length: number, done: DiskCallback<Uint8Array>, target?: Uint8Array): void {
    const onRead = target === undefined ? done : movingTo(target, done);
    this.#read(offset, length, [], (error, found) => onRead(error, found?.bytes));
  }

  readHashed(
    offset: number,
    length: number,
    ranges: ByteRanges,
    hasher: Hasher,
    done: DiskCallback<HashedBytes>,
  ): void {
    this.#read(offset, length, hasher.sha256Hex === nodeHasher.sha256Hex ? ranges : [], done);
  }

  #read(offset: number, length: number, ranges: ByteRanges, done: DiskCallback<HashedBytes>): void {
    const finished = this.#beginOperation(done, true);
    if (finished === null) return;
    const parked = this.#parked;
    if (parked === null) {
      this.#readFrom(this.#descriptor, offset, length, ranges, finished);
      return;
    }
    const released: DiskCallback<HashedBytes> = (error, found) => {
      this.#pool.release(parked);
      finished(error, found);
    };
    this.#pool.acquire(parked, (error, descriptor) => {
      if (error === null) this.#readFrom(descriptor, offset, length, ranges, released);
      else released(toDiskError(error, this.path), NOTHING_READ);
    });
  }

  /** Reads on after a short read, until the end of the file. Only the first call hashes. */
  #readFrom(
    descriptor: number,
    offset: number,
    length: number,
    ranges: ByteRanges,
    finished: DiskCallback<HashedBytes>,
  ): void {
    retryTemporaryErrors<HashedBytes>(
      (done) => this.#claim.call('read', [descriptor, length, offset, ranges], done),
      (error, found) => {
        if (error !== null) return finished(toDiskError(error, this.path), NOTHING_READ);
        // Under Jest, the arrays in a thread's message belong to another realm.
        const bytes = new Uint8Array(found.bytes.buffer, found.bytes.byteOffset, found.bytes.length);
        const { hashes } = found;
        if (bytes.length === length || bytes.length === 0) return finished(null, { bytes, hashes });
        this.#readFrom(descriptor, offset + bytes.length, length - bytes.length, [], (restError, rest) => {
          if (restError !== null) return finished(restError, rest);
          const all = rest.bytes.length === 0 ? bytes : new Uint8Array(Buffer.concat([bytes, rest.bytes]));
          finished(null, { bytes: all, hashes });
        });
      },
    );
  }

  readNow(offset: number, length: number): Uint8Array {
    if (this.#isClosed) throw this.#closedError();
    const exitError = this.#claim.thread?.exitError;
    if (exitError) throw toDiskError(exitError, this.path);
    // The memory is not cleared, because the read overwrites it. A short read returns a copy of its part.
    const bytes = new Uint8Array(Buffer.allocUnsafeSlow(length).buffer, 0, length);
    try {
      const descriptor = this.#parked === null ? this.#descriptor : this.#pool.acquireNow(this.#parked);
      for (let at = 0; at < length;) {
        const count = fs.readSync(descriptor, bytes, at, length - at, offset + at);
        if (count === 0) return bytes.slice(0, at);
        at += count;
      }
      return bytes;
    } catch (error) {
      throw toDiskError(error as Error, this.path);
    }
  }

  sync(done: DiskCallback): void {
    const finished = this.#beginOperation(done);
    if (finished !== null) this.#sync(finished);
  }

  writeAndSync(offset: number, bytes: Uint8Array, done: DiskCallback): void {
    const finished = this.#beginOperation(done);
    if (finished === null) return;
    if (this.#syncMode === 'inline') {
      const error = this.#writeAndSyncInline(offset, bytes);
      setImmediate(() => finished(error));
      return;
    }
    const { thread } = this.#claim;
    if (thread === null) this.#writeAndSyncInPool(offset, bytes, finished);
    else this.#writeAndSyncOnThread(thread, offset, bytes, finished);
  }

  #writeAndSyncOnThread(thread: DiskThread, offset: number, bytes: Uint8Array, finished: DiskCallback): void {
    thread.writeAndSync(this.#descriptor, bytes, offset, (error) => {
      if (!error) finished(this.#syncError);
      else if ((error as NodeJS.ErrnoException).syscall === 'fdatasync')
        finished(this.#recordSyncFailure(error));
      else if (isResourceError(error) || mayBeBusy(error)) this.#writeThenSync(offset, bytes, finished);
      else finished(toDiskError(error, this.path));
    });
  }

  #writeThenSync(offset: number, bytes: Uint8Array, finished: DiskCallback): void {
    this.#write(offset, bytes, (error) => {
      if (error !== null) finished(error);
      else this.#sync(finished);
    });
  }

  #writeAndSyncInPool(offset: number, bytes: Uint8Array, finished: DiskCallback): void {
    // Use a single synced write, unless the file has other changes that must be synced too.
    const isClean = this.#changeCount === this.#syncedChangeCount && this.#syncError === null;
    const inFlight =
      isClean &&
      this.#syncedWriter.write(offset, bytes, (error) => {
        if (error === null) finished(this.#syncError);
        // Retrying is safe: all the bytes are written again, and nothing else was waiting for a sync.
        else if (isResourceError(error)) this.#writeThenSync(offset, bytes, finished);
        else finished(this.#recordSyncFailure(error));
      });
    if (!inFlight) this.#writeThenSync(offset, bytes, finished);
  }

  allocate(length: number, done: DiskCallback): void {
    const finished = this.#beginOperation(done);
    if (finished === null) return;
    this.#claim.call('size', [this.#descriptor], (error, size) => {
      if (error) finished(toDiskError(error, this.path));
      else this.#writeZeros(size, size, length, finished);
    });
  }

  truncate(length: number, done: DiskCallback): void {
    const finished = this.#beginOperation(done);
    if (finished === null) return;
    this.#changeCount += 1;
    this.#claim.call('ftruncate', [this.#descriptor, length], (error) => {
      this.#changeCount += 1;
      finished(this.#mapError(error));
    });
  }

  size(done: DiskCallback<number>): void {
    const finished = this.#beginOperation(done);
    if (finished === null) return;
    this.#claim.call('size', [this.#descriptor], (error, size) => finished(this.#mapError(error), size ?? 0));
  }

  park(): void {
    if (this.#isClosed || this.#whenIdle !== null) return;
    this.#whenIdle = () => {
      if (this.#parked !== null) return;
      if (this.#mustOpenerClose) this.#parkReopened();
      else this.#parked = this.#pool.add(this.#location, this.#descriptor);
    };
    const finished = this.#beginOperation<void>(() => {});
    this.#syncedWriter.close(() => finished?.(null));
  }

  /**
   * Parks the file with a descriptor that this thread has opened, because the pool closes descriptors
   * synchronously.
   */
  #parkReopened(): void {
    try {
      this.#parked = this.#pool.add(this.#location, fs.openSync(this.#location, 'r'));
    } catch {
      // The file keeps its descriptor, which may be the last link to its data. The end of the next read tries
      // again.
      return;
    }
    const finished = this.#beginOperation<void>(() => {}, true);
    this.#claim.call('close', [this.#descriptor], () => finished?.(null));
  }

  /**
   * Closes the file after all calls in flight have completed. A descriptor closed too early could be reused
   * for another file.
   */
  close(done: DiskCallback): void {
    if (this.#isClosed) {
      setImmediate(() => done(this.#closedError()));
      return;
    }
    this.#isClosed = true;
    const closed: Done<void> = (error) => {
      this.#claim.release();
      done(this.#mapError(error));
    };
    const close = (): void => {
      const descriptor = this.#parked === null ? this.#descriptor : this.#pool.remove(this.#parked);
      const wasOpenedHere = this.#parked !== null && this.#mustOpenerClose;
      if (descriptor !== null && !wasOpenedHere && !this.#claim.thread?.exitError) {
        this.#syncedWriter.close(() => this.#claim.call('close', [descriptor], closed));
        return;
      }
      // Inside a `Worker`, the descriptors of a dead thread are closed already.
      if (descriptor !== null && (wasOpenedHere || !this.#mustOpenerClose)) closeQuietly(descriptor);
      setImmediate(() => closed(null));
    };
    if (this.#inFlight === 0) close();
    else this.#whenIdle = close;
  }

  /**
   * Registers an operation and returns its wrapped callback. If the file is closed, fails `done` and returns
   * null.
   */
  #beginOperation<T>(done: DiskCallback<T>, isRead = false): DiskCallback<T> | null {
    if (this.#isClosed) {
      setImmediate(() => done(this.#closedError(), undefined as T));
      return null;
    }
    invariant(isRead || this.#parked === null, 'a parked file is only read or closed');
    this.#inFlight += 1;
    return (error, value) => {
      this.#inFlight -= 1;
      if (this.#inFlight === 0) this.#whenIdle?.();
      done(error, value);
    };
  }

  /** @param content is the bytes, or a number of zeros. */
  #write(offset: number, content: Uint8Array | number, onWritten: (error: DiskError | null) => void): void {
    const length = typeof content === 'number' ? content : content.length;
    this.#changeCount += 1;
    const done = (error: DiskError | null): void => {
      this.#changeCount += 1;
      onWritten(error);
    };
    const write = (at: number): void => {
      retryTemporaryErrors<number>(
        (written) =>
          typeof content === 'number'
            ? this.#claim.call('writeZeros', [this.#descriptor, length - at, offset + at], written)
            : this.#claim.call('write', [this.#descriptor, content.subarray(at), offset + at], written),
        (error, count) => {
          if (error !== null) done(toDiskError(error, this.path));
          else if (at + count === length) done(null);
          else if (count === 0)
            done(new DiskError('io', this.path, `no bytes could be written to ${this.path}`));
          else write(at + count);
        },
      );
    };
    write(0);
  }

  /**
   * Syncs the file. A failure is permanent, because the kernel may have dropped the unwritten pages. The
   * exception is a full disk, which is reported once: the caller may then write the data again and retry the
   * sync.
   */
  #sync(done: (error: DiskError | null) => void): void {
    if (this.#syncError !== null) {
      const error = this.#syncError;
      setImmediate(() => done(error));
      return;
    }
    const changes = this.#changeCount;
    this.#claim.call('fdatasync', [this.#descriptor], (error) => {
      if (!error) this.#syncedChangeCount = Math.max(this.#syncedChangeCount, changes);
      done(error ? this.#recordSyncFailure(error) : this.#syncError);
    });
  }

  #writeAndSyncInline(offset: number, bytes: Uint8Array): DiskError | null {
    if (this.#syncError !== null) return this.#syncError;
    let syncing = false;
    try {
      for (let at = 0; at < bytes.length;) {
        const count = fs.writeSync(this.#descriptor, bytes, at, bytes.length - at, offset + at);
        if (count === 0) return new DiskError('io', this.path, `no bytes could be written to ${this.path}`);
        at += count;
      }
      syncing = true;
      fs.fdatasyncSync(this.#descriptor);
      return null;
    } catch (error) {
      return syncing ? this.#recordSyncFailure(error as Error) : toDiskError(error as Error, this.path);
    }
  }

  #recordSyncFailure(cause: Error): DiskError {
    const error = toSyncError(cause, this.path);
    // The next sync must cover anything that was written.
    this.#changeCount += 1;
    if (error.code !== 'full') this.#syncError ??= error;
    return this.#syncError ?? error;
  }

  /** Writes zeros from `at` up to `length`. Node.js has no fallocate, but writing allocates blocks too. */
  #writeZeros(before: number, at: number, length: number, done: (error: DiskError | null) => void): void {
    if (at >= length) {
      done(null);
      return;
    }
    const bytes = Math.min(MAX_ZEROS_BYTES, length - at);
    this.#write(at, bytes, (error) => {
      if (error === null) this.#writeZeros(before, at + bytes, length, done);
      // Release the blocks allocated so far, and report the original error.
      else {
        this.#claim.call('ftruncate', [this.#descriptor, before], () => {
          this.#changeCount += 1;
          done(error);
        });
      }
    });
  }

  /** Deno reports success with undefined where Node.js passes null. */
  #mapError(error: Error | null | undefined): DiskError | null {
    return error ? toDiskError(error, this.path) : null;
  }

  #closedError(): DiskError {
    return new DiskError('closed', this.path, `${this.path} is closed`);
  }
}

/**
 * Moves the result of a read to `target`, and frees its own buffer at once, so that it causes no garbage
 * collection. The disk's thread cannot read into the caller's memory.
 */
function movingTo(target: Uint8Array, done: DiskCallback<Uint8Array>): DiskCallback<Uint8Array> {
  return (error, bytes) => {
    if (error !== null || bytes.length === 0) return done(error, bytes);
    const moved = target.subarray(0, bytes.length);
    moved.set(bytes);
    (bytes.buffer as { transfer?(length: number): unknown }).transfer?.(0);
    done(null, moved);
  };
}
