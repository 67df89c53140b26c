import * as fs from 'node:fs';
import { type DiskCallback, DiskError, type DiskFile, invariant } from '@smalti/core';
import type { DescriptorPool, ParkedFile } from './descriptor-pool.ts';
import { isResourceError, toDiskError, toSyncError } from './disk-errors.ts';
import { retryTemporaryErrors } from './retry.ts';
import { SyncedWriter } from './synced-writer.ts';

/** How `writeAndSync` waits for the device: see `NodeDiskOptions.sync`. */
export type SyncMode = 'pool' | 'inline';

const ZEROS = new Uint8Array(1024 * 1024);
/** A large allocation writes this many zeros in one call, because each call waits for a turn of the event loop. */
const MAX_ZEROS_BYTES = 16 * 1024 * 1024;

/** An open file. Calls run in the libuv thread pool, except for inline syncs and `readNow`. */
export class NodeFile implements DiskFile {
  readonly path: string;
  readonly #location: string;
  /** Once the file is parked, the pool may close this descriptor, and its number may belong to another file. */
  readonly #descriptor: number;
  readonly #pool: DescriptorPool;
  #parked: ParkedFile | null = null;
  readonly #syncMode: SyncMode;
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

  constructor(path: string, location: string, descriptor: number, mode: SyncMode, pool: DescriptorPool) {
    this.path = path;
    this.#location = location;
    this.#descriptor = descriptor;
    this.#pool = pool;
    this.#syncMode = mode;
    this.#syncedWriter = new SyncedWriter(descriptor);
  }

  writeAt(offset: number, bytes: Uint8Array, done: DiskCallback): void {
    const finished = this.#beginOperation(done);
    if (finished !== null) this.#write(offset, bytes, finished);
  }

  readAt(offset: number, length: number, done: DiskCallback<Uint8Array>): void {
    const finished = this.#beginOperation(done, true);
    if (finished === null) return;
    const parked = this.#parked;
    if (parked === null) {
      this.#read(this.#descriptor, offset, length, finished);
      return;
    }
    const released: DiskCallback<Uint8Array> = (error, bytes) => {
      this.#pool.release(parked);
      finished(error, bytes);
    };
    this.#pool.acquire(parked, (error, descriptor) => {
      if (error === null) this.#read(descriptor, offset, length, released);
      else released(toDiskError(error, this.path), new Uint8Array(0));
    });
  }

  #read(descriptor: number, offset: number, length: number, finished: DiskCallback<Uint8Array>): void {
    const bytes = new Uint8Array(length);
    const read = (at: number): void => {
      retryTemporaryErrors<number>(
        (done) => fs.read(descriptor, bytes, at, length - at, offset + at, done),
        (error, count) => {
          if (error !== null) finished(toDiskError(error, this.path), bytes);
          else if (count === 0 || at + count === length) finished(null, bytes.subarray(0, at + count));
          else read(at + count);
        },
      );
    };
    read(0);
  }

  readNow(offset: number, length: number): Uint8Array {
    if (this.#isClosed) throw this.#closedError();
    // The memory is not cleared, because the read overwrites it. A short read returns a copy of its part.
    const bytes = new Uint8Array(Buffer.allocUnsafeSlow(length).buffer, 0, length);
    try {
      const descriptor = this.#parked === null ? this.#descriptor : this.#pool.acquireNow(this.#parked);
      for (let at = 0; at < length; ) {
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
    const inTwo = (): void =>
      this.#write(offset, bytes, (error) => {
        if (error !== null) finished(error);
        else this.#sync(finished);
      });
    // Use a single synced write, unless the file has other changes that must be synced too.
    const isClean = this.#changeCount === this.#syncedChangeCount && this.#syncError === null;
    const inFlight =
      isClean &&
      this.#syncedWriter.write(offset, bytes, (error) => {
        if (error === null) finished(this.#syncError);
        // Retrying is safe: all the bytes are written again, and nothing else was waiting for a sync.
        else if (isResourceError(error)) inTwo();
        else finished(this.#recordSyncFailure(error));
      });
    if (!inFlight) inTwo();
  }

  allocate(length: number, done: DiskCallback): void {
    const finished = this.#beginOperation(done);
    if (finished === null) return;
    fs.fstat(this.#descriptor, (error, stats) => {
      if (error) finished(toDiskError(error, this.path));
      else this.#writeZeros(stats.size, stats.size, length, finished);
    });
  }

  truncate(length: number, done: DiskCallback): void {
    const finished = this.#beginOperation(done);
    if (finished === null) return;
    this.#changeCount += 1;
    fs.ftruncate(this.#descriptor, length, (error) => {
      this.#changeCount += 1;
      finished(this.#mapError(error));
    });
  }

  size(done: DiskCallback<number>): void {
    const finished = this.#beginOperation(done);
    if (finished === null) return;
    fs.fstat(this.#descriptor, (error, stats) => finished(this.#mapError(error), stats?.size ?? 0));
  }

  park(): void {
    if (this.#isClosed || this.#whenIdle !== null) return;
    this.#whenIdle = () => {
      this.#parked ??= this.#pool.add(this.#location, this.#descriptor);
    };
    const finished = this.#beginOperation<void>(() => {});
    this.#syncedWriter.close(() => finished?.(null));
  }

  /** Closes the file after all calls in flight have completed. A descriptor closed too early could be reused for another file. */
  close(done: DiskCallback): void {
    if (this.#isClosed) {
      setImmediate(() => done(this.#closedError()));
      return;
    }
    this.#isClosed = true;
    const close = (): void => {
      const descriptor = this.#parked === null ? this.#descriptor : this.#pool.remove(this.#parked);
      if (descriptor === null) setImmediate(() => done(null));
      else this.#syncedWriter.close(() => fs.close(descriptor, (error) => done(this.#mapError(error))));
    };
    if (this.#inFlight === 0) close();
    else this.#whenIdle = close;
  }

  /** Registers an operation and returns its wrapped callback. If the file is closed, fails `done` and returns null. */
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

  #write(offset: number, bytes: Uint8Array, onWritten: (error: DiskError | null) => void): void {
    this.#changeCount += 1;
    const done = (error: DiskError | null): void => {
      this.#changeCount += 1;
      onWritten(error);
    };
    const write = (at: number): void => {
      retryTemporaryErrors<number>(
        (written) => fs.write(this.#descriptor, bytes, at, bytes.length - at, offset + at, written),
        (error, count) => {
          if (error !== null) done(toDiskError(error, this.path));
          else if (at + count === bytes.length) done(null);
          else if (count === 0)
            done(new DiskError('io', this.path, `no bytes could be written to ${this.path}`));
          else write(at + count);
        },
      );
    };
    write(0);
  }

  /**
   * Syncs the file. A failure is permanent, because the kernel may have dropped the unwritten pages. The exception is a full disk, which
   * is reported once: the caller may then write the data again and retry the sync.
   */
  #sync(done: (error: DiskError | null) => void): void {
    if (this.#syncError !== null) {
      const error = this.#syncError;
      setImmediate(() => done(error));
      return;
    }
    const changes = this.#changeCount;
    fs.fdatasync(this.#descriptor, (error) => {
      if (!error) this.#syncedChangeCount = Math.max(this.#syncedChangeCount, changes);
      done(error ? this.#recordSyncFailure(error) : this.#syncError);
    });
  }

  #writeAndSyncInline(offset: number, bytes: Uint8Array): DiskError | null {
    if (this.#syncError !== null) return this.#syncError;
    let syncing = false;
    try {
      for (let at = 0; at < bytes.length; ) {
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
    const piece = bytes <= ZEROS.length ? ZEROS.subarray(0, bytes) : new Uint8Array(bytes);
    this.#write(at, piece, (error) => {
      if (error === null) this.#writeZeros(before, at + piece.length, length, done);
      // Release the blocks allocated so far, and report the original error.
      else {
        fs.ftruncate(this.#descriptor, before, () => {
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
