import { DiskError, type NodeRecord, type SmaltiError, type StoreCallback } from '@smalti/core';
import {
  call,
  close,
  open,
  readAll,
  rename,
  run,
  type Steps,
  syncDirectory,
  unlink,
  writeAndSync,
} from '@smalti/core/steps';
import { closedError, diskFailedError, fullError } from '../errors.ts';
import type { StorePorts } from './environment.ts';

/** The name of the file that holds the node record. */
export const RECORD_FILE = 'node-record';
/** The temporary name of the node record's file while it is being written. */
export const UNFINISHED_RECORD_FILE = 'node-record.new';

const MAGIC = 0x7253_6d61;
const HEAD_BYTES = 8;

/*
 * The file format, little-endian: u32 magic, u32 CRC-32 of the body, then the body. The file is written under
 * a temporary name and then renamed, so a crash leaves either the old file or the new one.
 */

/** The node's own metadata. It has a separate file because the log does not depend on it. */
export class RecordFile implements NodeRecord {
  readonly #ports: StorePorts;
  #bytes: Uint8Array;
  /** True if an unfinished temporary file exists. */
  #hasTempFile: boolean;
  #isClosed = false;
  /** Extra callbacks to run when the write in flight ends, or null if no write is in flight. */
  #afterWriteCallbacks: (() => void)[] | null = null;

  private constructor(ports: StorePorts, bytes: Uint8Array, unfinished: boolean) {
    this.#ports = ports;
    this.#bytes = bytes;
    this.#hasTempFile = unfinished;
  }

  /** Reads the file if it exists. Changes nothing on disk. */
  static *open(ports: StorePorts, names: readonly string[]): Steps<RecordFile> {
    const unfinished = names.includes(UNFINISHED_RECORD_FILE);
    if (!names.includes(RECORD_FILE)) return new RecordFile(ports, new Uint8Array(0), unfinished);
    const file = yield* open(ports.disk, RECORD_FILE, 'existing');
    let bytes: Uint8Array | null = null;
    let unreadable: DiskError | null = null;
    try {
      bytes = decode(yield* readAll(file), ports);
    } catch (error) {
      if (!(error instanceof DiskError) || error.code !== 'io') throw error;
      unreadable = error;
    }
    yield* close(file);
    if (bytes === null) {
      // A node that has lost its node record is treated as rolled back to an older copy, and recovers what it
      // may have lost from its peers.
      const cause = unreadable === null ? {} : { error: unreadable };
      ports.logger.warn('the record file of this node is damaged, and is treated as empty', {
        file: RECORD_FILE,
        ...cause,
      });
    }
    return new RecordFile(ports, bytes ?? new Uint8Array(0), unfinished);
  }

  get bytes(): Uint8Array {
    return this.#bytes;
  }

  replace(bytes: Uint8Array, done: StoreCallback): void {
    const { disk, scheduler } = this.#ports;
    if (this.#isClosed) {
      scheduler.endOfTurn(() => done(closedError(disk.location), undefined));
      return;
    }
    this.#afterWriteCallbacks = [];
    run(this.#write(encode(bytes, this.#ports)), (error) => {
      if (error === null) this.#bytes = bytes;
      const waiting = this.#afterWriteCallbacks ?? [];
      this.#afterWriteCallbacks = null;
      done(error === null ? null : this.#toStoreError(error), undefined);
      for (const notify of waiting) notify();
    });
  }

  /** Refuses further writes, and waits for the write in flight. */
  *close(): Steps<void> {
    this.#isClosed = true;
    const waiting = this.#afterWriteCallbacks;
    if (waiting !== null) yield* call<void>((done) => waiting.push(() => done(null, undefined)));
  }

  *#write(content: Uint8Array): Steps<void> {
    const { disk } = this.#ports;
    if (this.#hasTempFile) yield* unlink(disk, UNFINISHED_RECORD_FILE);
    this.#hasTempFile = false;
    const file = yield* open(disk, UNFINISHED_RECORD_FILE, 'create');
    this.#hasTempFile = true;
    try {
      yield* writeAndSync(file, 0, content);
    } finally {
      yield* close(file);
    }
    yield* rename(disk, UNFINISHED_RECORD_FILE, RECORD_FILE);
    this.#hasTempFile = false;
    yield* syncDirectory(disk);
  }

  #toStoreError(error: DiskError | SmaltiError): SmaltiError {
    if (!(error instanceof DiskError)) return error;
    const { location } = this.#ports.disk;
    return error.code === 'full' ? fullError(location, error) : diskFailedError(location, error);
  }
}

function encode(body: Uint8Array, { hasher }: Pick<StorePorts, 'hasher'>): Uint8Array {
  const bytes = new Uint8Array(HEAD_BYTES + body.length);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, MAGIC, true);
  view.setUint32(4, hasher.crc32(body), true);
  bytes.set(body, HEAD_BYTES);
  return bytes;
}

function decode(bytes: Uint8Array, { hasher }: Pick<StorePorts, 'hasher'>): Uint8Array | null {
  if (bytes.length < HEAD_BYTES) return null;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const body = bytes.slice(HEAD_BYTES);
  return view.getUint32(0, true) === MAGIC && view.getUint32(4, true) === hasher.crc32(body) ? body : null;
}
