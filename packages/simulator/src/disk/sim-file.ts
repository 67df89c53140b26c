import {
  type DiskCallback,
  DiskError,
  type DiskFile,
  declareBorrower,
  type Hasher,
  invariant,
  toHex,
} from '@smalti/core';
import { simHasher } from '../random/sim-hasher.ts';
import { blockBytes, type SectorFile } from './sector-file.ts';
import type { DiskUser, SimDisk, Submission } from './sim-disk.ts';

/** A file handle that belongs to one process. */
export class SimFile implements DiskFile {
  static {
    declareBorrower(SimFile.prototype.readAt);
    declareBorrower(SimFile.prototype.writeAndSync);
  }

  readonly path: string;
  readonly readHashedFor: DiskFile['readAt'] = SimFile.prototype.readAt;
  readonly #disk: SimDisk;
  readonly #user: DiskUser;
  readonly #content: SectorFile;
  #closed = false;
  #isParked = false;

  constructor(disk: SimDisk, user: DiskUser, path: string, content: SectorFile) {
    this.#disk = disk;
    this.#user = user;
    this.path = path;
    this.#content = content;
  }

  writeAt(offset: number, bytes: Uint8Array, done: DiskCallback): void {
    checkRange(offset, bytes.length);
    const content = this.#content;
    const effect = (): void => {
      const { copyOnWrite } = this.#disk;
      const needed = copyOnWrite ? blockBytes(offset, bytes.length) : content.lacking(offset, bytes.length);
      this.#disk.reserve(this.path, needed);
      content.write(this.#disk.placeOf(offset), bytes);
    };
    const failed = (): void => content.write(offset, bytes, this.#disk.keepsSector);
    const { path } = this;
    const submission = {
      kind: 'write',
      path,
      offset,
      length: bytes.length,
      changes: true,
      effect,
      failed,
    } as const;
    this.#submit(submission, done);
  }

  readAt(offset: number, length: number, done: DiskCallback<Uint8Array>, target?: Uint8Array): void {
    checkRange(offset, length);
    const effect = (): Uint8Array => {
      const bytes = this.#read(offset, length);
      target?.set(bytes);
      return target?.subarray(0, bytes.length) ?? bytes;
    };
    this.#submit({ kind: 'read', path: this.path, offset, length, effect }, done);
  }

  readHashed(
    offset: number,
    length: number,
    ranges: readonly (readonly [from: number, to: number])[],
    hasher: Hasher,
    done: DiskCallback<{ readonly bytes: Uint8Array; readonly hashes: readonly string[] }>,
  ): void {
    this.readAt(offset, length, (error, bytes) => {
      const hashes: string[] = [];
      for (const [from, to] of error === null && hasher === simHasher ? ranges : []) {
        if (to > bytes.length) break;
        hashes.push(toHex(hasher.sha256(bytes.subarray(from, to))));
      }
      done(error, { bytes, hashes });
    });
  }

  readNow(offset: number, length: number): Uint8Array {
    checkRange(offset, length);
    if (this.#closed) throw this.#closedError('read');
    const effect = (): Uint8Array => this.#read(offset, length);
    return this.#disk.readNow(this.#user, { kind: 'read', path: this.path, offset, length, effect });
  }

  sync(done: DiskCallback): void {
    const content = this.#content;
    const upTo = content.lastChange;
    const effect = (): void => {
      if (!this.#disk.ignoreSync) content.commit(upTo);
    };
    this.#submit({ kind: 'sync', path: this.path, effect, failed: () => content.forsake(upTo) }, done);
  }

  writeAndSync(offset: number, bytes: Uint8Array, done: DiskCallback): void {
    this.writeAt(offset, bytes, (error) => {
      if (error !== null) done(error);
      else this.sync(done);
    });
  }

  allocate(length: number, done: DiskCallback): void {
    checkRange(0, length);
    const content = this.#content;
    const effect = (): void => {
      this.#disk.reserve(this.path, content.lacking(0, length));
      content.allocate(length);
    };
    this.#submit({ kind: 'allocate', path: this.path, length, changes: true, effect }, done);
  }

  truncate(length: number, done: DiskCallback): void {
    checkRange(0, length);
    const effect = (): void => this.#content.truncate(length);
    this.#submit({ kind: 'truncate', path: this.path, length, changes: true, effect }, done);
  }

  size(done: DiskCallback<number>): void {
    this.#submit({ kind: 'size', path: this.path, effect: () => this.#content.length }, done);
  }

  /** Behaves like a disk that opens a parked file again for every read. */
  park(): void {
    this.#isParked = true;
  }

  close(done: DiskCallback): void {
    const effect = (): void => {
      this.#disk.closed(this.#content, this.#user);
    };
    this.#submit({ kind: 'close', path: this.path, effect }, done);
    this.#closed = true;
  }

  #read(offset: number, length: number): Uint8Array {
    return (this.#isParked ? this.#disk.names.file(this.path) : this.#content).read(offset, length);
  }

  #submit<T>(submission: Submission<T>, done: DiskCallback<T>): void {
    if (this.#isParked && submission.kind !== 'read' && submission.kind !== 'close')
      invariant(false, `${submission.kind} after ${this.path} was parked`);
    if (this.#closed) {
      const error = this.#closedError(submission.kind);
      this.#user.post(0, 'closed', () => done(error, undefined as T));
      return;
    }
    this.#disk.submit(this.#user, submission, done);
  }

  #closedError(kind: string): DiskError {
    return new DiskError('closed', this.path, `${kind} after ${this.path} was closed`);
  }
}

function checkRange(offset: number, length: number): void {
  if (!Number.isSafeInteger(offset) || offset < 0) invariant(false, `invalid offset ${offset}`);
  if (!Number.isSafeInteger(length) || length < 0) invariant(false, `invalid length ${length}`);
}
