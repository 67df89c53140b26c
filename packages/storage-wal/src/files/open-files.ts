import type { Disk, DiskCallback, DiskFile, DiskLock, OpenMode } from '@smalti/core';
import { abandon, type Steps } from '@smalti/core/steps';

/**
 * A disk that tracks the files it opens, so that a failed start leaks no file handles. A failed start may be
 * retried.
 */
export class FileTrackingDisk implements Disk {
  readonly location: string;
  readonly #disk: Disk;
  #files: DiskFile[] | null = [];

  constructor(disk: Disk) {
    this.location = disk.location;
    this.#disk = disk;
  }

  /** Stops tracking after a successful start: the store now owns the files. */
  keep(): void {
    this.#files = null;
  }

  /** Closes every tracked file, and ignores errors from those that are already closed. */
  *closeAll(): Steps<void> {
    const files = this.#files ?? [];
    this.#files = null;
    for (const file of files) yield* abandon(file);
  }

  open(path: string, mode: OpenMode, done: DiskCallback<DiskFile>): void {
    this.#disk.open(path, mode, (error, file) => {
      if (error === null) this.#files?.push(file);
      done(error, file);
    });
  }

  makeDirectory(path: string, done: DiskCallback): void {
    this.#disk.makeDirectory(path, done);
  }

  list(path: string, done: DiskCallback<readonly string[]>): void {
    this.#disk.list(path, done);
  }

  rename(from: string, to: string, done: DiskCallback): void {
    this.#disk.rename(from, to, done);
  }

  unlink(path: string, done: DiskCallback): void {
    this.#disk.unlink(path, done);
  }

  syncDirectory(path: string, done: DiskCallback): void {
    this.#disk.syncDirectory(path, done);
  }

  lock(path: string, done: DiskCallback<DiskLock>): void {
    this.#disk.lock(path, done);
  }
}
