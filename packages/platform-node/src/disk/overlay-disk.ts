import {
  type Disk,
  type DiskCallback,
  DiskError,
  type DiskFile,
  type DiskLock,
  type OpenMode,
} from '@smalti/core';
import { setImmediate } from '../real-timers.ts';

/** A file's contents as callers see them: the real file with in-memory changes on top. */
interface Content {
  /** The path of the underlying real file, or null for a file that exists only in memory. */
  readonly origin: string | null;
  /** The number of leading bytes of the real file that are still visible. */
  shown: number;
  length: number;
  /** The writes made in memory, oldest first. */
  patches: { readonly at: number; readonly bytes: Uint8Array }[];
}

/** The methods of a disk that reading requires. */
type ReadableDisk = Pick<Disk, 'location' | 'open' | 'list' | 'lock'>;

/**
 * A copy-on-write overlay for a directory. Stores can be opened on it, but all their changes stay in memory
 * and the real files are untouched. It is meant for reading, because memory use grows with every write.
 */
export class OverlayDisk implements Disk {
  readonly location: string;
  readonly #disk: ReadableDisk;
  readonly #onRead: (bytes: number) => void;
  /** The files that have been opened, created, renamed or removed. Null marks a removed file. */
  readonly #contentByPath = new Map<string, Content | null>();

  /** @param wasRead called with the size of each read from a real file. */
  constructor(disk: ReadableDisk, wasRead: (bytes: number) => void) {
    this.location = disk.location;
    this.#disk = disk;
    this.#onRead = wasRead;
  }

  open(path: string, mode: OpenMode, done: DiskCallback<DiskFile>): void {
    const known = this.#contentByPath.get(path);
    if (mode === 'create') {
      this.#exists(path, (error, isThere) => {
        if (error === null && isThere)
          failOpen(new DiskError('exists', path, `${path} already exists`), done);
        else if (error !== null) failOpen(error, done);
        else this.#openInMemory(path, { origin: null, shown: 0, length: 0, patches: [] }, done);
      });
    } else if (known === null) defer(() => failOpen(missingError(path), done));
    else if (known?.origin === null) defer(() => done(null, this.#wrapFile(path, known, null)));
    else this.#openReal(path, known, done);
  }

  makeDirectory(path: string, done: DiskCallback): void {
    defer(() => done(new DiskError('denied', path, 'cannot create folders on a read-only disk')));
  }

  list(path: string, done: DiskCallback<readonly string[]>): void {
    this.#disk.list(path, (error, found) => {
      const names = new Set(found);
      const folder = path === '' ? '' : `${path}/`;
      for (const [each, content] of this.#contentByPath) {
        const name = each.slice(folder.length);
        if (!each.startsWith(folder) || name.includes('/')) continue;
        if (content === null) names.delete(name);
        else names.add(name);
      }
      done(error, [...names].sort());
    });
  }

  rename(from: string, to: string, done: DiskCallback): void {
    this.open(from, 'existing', (error, file) => {
      if (error !== null) return done(error);
      this.#contentByPath.set(to, this.#contentByPath.get(from) ?? null);
      this.#contentByPath.set(from, null);
      file.close(done);
    });
  }

  unlink(path: string, done: DiskCallback): void {
    this.#exists(path, (error, isThere) => {
      if (error === null && isThere) this.#contentByPath.set(path, null);
      done(error ?? (isThere ? null : missingError(path)));
    });
  }

  syncDirectory(_path: string, done: DiskCallback): void {
    defer(() => done(null));
  }

  lock(path: string, done: DiskCallback<DiskLock>): void {
    this.#disk.lock(path, done);
  }

  #exists(path: string, done: (error: DiskError | null, isThere: boolean) => void): void {
    const slash = path.lastIndexOf('/');
    this.list(path.slice(0, Math.max(0, slash)), (error, names) =>
      done(error, names.includes(path.slice(slash + 1))),
    );
  }

  #openInMemory(path: string, content: Content, done: DiskCallback<DiskFile>): void {
    this.#contentByPath.set(path, content);
    done(null, this.#wrapFile(path, content, null));
  }

  #openReal(path: string, known: Content | undefined, done: DiskCallback<DiskFile>): void {
    this.#disk.open(known?.origin ?? path, 'existing', (error, file) => {
      if (error !== null) return failOpen(error, done);
      if (known !== undefined) return done(null, this.#wrapFile(path, known, file));
      file.size((unknown, length) => {
        if (unknown !== null) return file.close(() => failOpen(unknown, done));
        // Another caller may have opened the file meanwhile.
        const content = this.#contentByPath.get(path) ?? { origin: path, shown: length, length, patches: [] };
        this.#contentByPath.set(path, content);
        done(null, this.#wrapFile(path, content, file));
      });
    });
  }

  #wrapFile(path: string, content: Content, file: DiskFile | null): DiskFile {
    return new OverlayFile(path, content, file, this.#onRead);
  }
}

class OverlayFile implements DiskFile {
  readonly path: string;
  declare readonly readNow?: (offset: number, length: number) => Uint8Array;
  readonly #content: Content;
  /** The underlying real file, or null if there is none. */
  readonly #file: DiskFile | null;
  readonly #onRead: (bytes: number) => void;

  constructor(path: string, content: Content, file: DiskFile | null, wasRead: (bytes: number) => void) {
    this.path = path;
    this.#content = content;
    this.#file = file;
    if (file === null || file.readNow !== undefined) this.readNow = this.#readNow.bind(this);
    this.#onRead = wasRead;
  }

  writeAt(offset: number, bytes: Uint8Array, done: DiskCallback): void {
    const content = this.#content;
    content.patches.push({ at: offset, bytes: bytes.slice() });
    content.length = Math.max(content.length, offset + bytes.length);
    defer(() => done(null));
  }

  readAt(offset: number, length: number, done: DiskCallback<Uint8Array>): void {
    const { through, patched } = this.#planRead(offset, length);
    if (this.#file === null || through <= 0) defer(() => done(null, patched(new Uint8Array(0))));
    else
      this.#file.readAt(offset, through, (error, below) => {
        this.#onRead(through);
        done(error, error === null ? patched(below) : below);
      });
  }

  sync(done: DiskCallback): void {
    defer(() => done(null));
  }

  writeAndSync(offset: number, bytes: Uint8Array, done: DiskCallback): void {
    this.writeAt(offset, bytes, done);
  }

  allocate(length: number, done: DiskCallback): void {
    this.#content.length = Math.max(this.#content.length, length);
    defer(() => done(null));
  }

  truncate(length: number, done: DiskCallback): void {
    const content = this.#content;
    content.length = length;
    content.shown = Math.min(content.shown, length);
    content.patches = content.patches
      .filter(({ at }) => at < length)
      .map(({ at, bytes }) => ({ at, bytes: bytes.subarray(0, length - at) }));
    defer(() => done(null));
  }

  size(done: DiskCallback<number>): void {
    defer(() => done(null, this.#content.length));
  }

  close(done: DiskCallback): void {
    if (this.#file === null) defer(() => done(null));
    else this.#file.close(done);
  }

  #readNow(offset: number, length: number): Uint8Array {
    const { through, patched } = this.#planRead(offset, length);
    if (this.#file?.readNow === undefined || through <= 0) return patched(new Uint8Array(0));
    this.#onRead(through);
    return patched(this.#file.readNow(offset, through));
  }

  /**
   * Returns how many bytes of a read come from the real file, and a function that applies the changes in
   * memory to those bytes.
   */
  #planRead(offset: number, length: number): { through: number; patched(below: Uint8Array): Uint8Array } {
    const { shown, length: end, patches } = this.#content;
    const bytes = new Uint8Array(Math.max(0, Math.min(length, end - offset)));
    const patched = (below: Uint8Array): Uint8Array => {
      bytes.set(below);
      for (const patch of patches) {
        const from = Math.max(offset, patch.at);
        const to = Math.min(offset + bytes.length, patch.at + patch.bytes.length);
        if (from < to) bytes.set(patch.bytes.subarray(from - patch.at, to - patch.at), from - offset);
      }
      return bytes;
    };
    return { through: Math.min(bytes.length, shown - offset), patched };
  }
}

/** Defers a callback, which must never run synchronously. */
function defer(work: () => void): void {
  setImmediate(work);
}

function missingError(path: string): DiskError {
  return new DiskError('missing', path, `${path} does not exist`);
}

function failOpen(error: DiskError, done: DiskCallback<DiskFile>): void {
  done(error, undefined as unknown as DiskFile);
}
