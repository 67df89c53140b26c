import { invariant } from '@smalti/core';
import { latin1Of } from '@smalti/keyspace/internal/wire';
import { BackupFile } from '../backup-file/backup-file.ts';

/** A *run* is a batch of rows that is sorted in memory. It is written to disk once it has this size. */
const RUN_BYTES = 16 * 1024 * 1024;
/** The merge buffers this much of each run, which is 0.2 % of all rows. */
const READ_BYTES = 32 * 1024;
/** Sorted rows are yielded together once they have this size. */
const BATCH_BYTES = 64 * 1024;
/**
 * An encoded row starts with the lengths of its key and value as two u32, and its sequence number as a
 * double.
 */
const ROW_HEAD_BYTES = 16;

/** The key and the value are binary strings. */
export interface SequencedRow {
  readonly key: string;
  readonly sequence: number;
  readonly value: string;
}
type SortKey = Omit<SequencedRow, 'value'>;

/**
 * Sorts rows by key and sequence number with an external merge sort. Rows that fit into one run need no
 * temporary file.
 */
export class RowSorter {
  /** The number of rows added. */
  size = 0;
  readonly #runBytes: number;
  readonly #runs: [from: number, to: number][] = [];
  #file: BackupFile | null = null;
  /**
   * The open run is encoded in this reused buffer. As objects, its rows would make the heap grow to many
   * times their size.
   */
  #buffer = Buffer.alloc(0);
  #offsets: number[] = [];
  #bytes = 0;

  constructor(runBytes = RUN_BYTES) {
    this.#runBytes = runBytes;
  }

  /** The caller bounds the memory by awaiting {@link spillIfFull} regularly. */
  add(key: string, sequence: number, value: string): void {
    const at = this.#bytes;
    this.#bytes += ROW_HEAD_BYTES + key.length + value.length;
    if (this.#bytes > this.#buffer.length) {
      // The pages of a new buffer take no memory until they are written.
      const grown = Buffer.allocUnsafe(Math.ceil(1.25 * Math.max(this.#bytes, RUN_BYTES)));
      this.#buffer.copy(grown, 0, 0, at);
      this.#buffer = grown;
    }
    this.#buffer.writeUInt32LE(key.length, at);
    this.#buffer.writeUInt32LE(value.length, at + 4);
    this.#buffer.writeDoubleLE(sequence, at + 8);
    this.#buffer.write(key, at + ROW_HEAD_BYTES, 'latin1');
    this.#buffer.write(value, at + ROW_HEAD_BYTES + key.length, 'latin1');
    this.#offsets.push(at);
    this.size += 1;
  }

  /** No row may be added until the returned promise has settled. */
  async spillIfFull(): Promise<void> {
    if (this.#bytes < this.#runBytes) return;
    this.#file ??= await BackupFile.temporary('the sorted rows');
    this.#runs.push([this.#file.length, this.#file.length + this.#bytes]);
    await this.#file.append(this.#closeRun());
  }

  /** Yields all rows in batches, once. */
  async *sorted(): AsyncGenerator<readonly SequencedRow[], undefined> {
    const last = this.#closeRun();
    this.#buffer = Buffer.alloc(0);
    const readers: RunReader[] = [];
    const all = this.#runs.map(([from, to]) => new RunReader(this.#file as BackupFile, from, to));
    all.push(new RunReader({ read: async (offset) => last.subarray(offset) }, 0, last.length));
    // A finished reader must become garbage, because it holds the bytes of its last row.
    for (const reader of all.splice(0)) {
      if (reader.isAtEnd) continue;
      while (!reader.readKey()) await reader.fill();
      insertDescending(readers, reader);
    }
    let [batch, bytes] = [[] as SequencedRow[], 0];
    for (let reader = readers.pop(); reader !== undefined; reader = readers.pop()) {
      const row = {
        key: reader.key,
        sequence: reader.sequence,
        value: reader.takeValue() ?? (await reader.readValue()),
      };
      batch.push(row);
      bytes += ROW_HEAD_BYTES + row.key.length + row.value.length;
      if (bytes >= BATCH_BYTES) {
        yield batch;
        [batch, bytes] = [[], 0];
      }
      if (reader.isAtEnd) continue;
      while (!reader.readKey()) await reader.fill();
      insertDescending(readers, reader);
    }
    if (batch.length > 0) yield batch;
  }

  async close(): Promise<void> {
    await this.#file?.close();
  }

  /** Returns the sorted rows of the open run, and begins the next run, which may overwrite them. */
  #closeRun(): Buffer {
    const [rows, offsets] = [this.#buffer.subarray(0, this.#bytes), this.#offsets];
    this.#offsets = [];
    this.#bytes = 0;
    // The rows of an unedited dump are in order already.
    if (offsets.every((at, i) => i === 0 || compareEncoded(rows, offsets[i - 1] as number, at) <= 0))
      return rows;
    const run = Buffer.allocUnsafe(rows.length);
    let length = 0;
    for (const at of offsets.sort((a, b) => compareEncoded(rows, a, b)))
      length += rows.copy(
        run,
        length,
        at,
        at + ROW_HEAD_BYTES + rows.readUInt32LE(at) + rows.readUInt32LE(at + 4),
      );
    return run;
  }
}

/**
 * Reads one run. A value stays on disk until its row is due, because every run could begin with a large one.
 */
class RunReader implements SortKey {
  key = '';
  sequence = 0;
  readonly #file: Pick<BackupFile, 'read'>;
  readonly #end: number;
  /** The file offset of the next byte to take. */
  #offset: number;
  #valueLength = 0;
  /** The bytes that were read last, and their offset in the file. */
  #ahead: Buffer = Buffer.alloc(0);
  #aheadOffset = 0;
  /** The number of bytes that the last failed call of {@link readKey} needed. */
  #wantedBytes = 0;

  constructor(file: Pick<BackupFile, 'read'>, from: number, to: number) {
    this.#file = file;
    this.#offset = from;
    this.#end = to;
  }

  get isAtEnd(): boolean {
    return this.#offset === this.#end;
  }

  /** Reads the next row's key and sequence number. Returns false if {@link fill} must be awaited first. */
  readKey(): boolean {
    const [bytes, at] = [this.#ahead, this.#offset - this.#aheadOffset];
    this.#wantedBytes = ROW_HEAD_BYTES + (at + ROW_HEAD_BYTES > bytes.length ? 0 : bytes.readUInt32LE(at));
    if (at + this.#wantedBytes > bytes.length) return false;
    this.#valueLength = bytes.readUInt32LE(at + 4);
    this.sequence = bytes.readDoubleLE(at + 8);
    this.key = latin1Of(bytes, at + ROW_HEAD_BYTES, at + this.#wantedBytes);
    this.#offset += this.#wantedBytes;
    return true;
  }

  /** Returns the row's value, or null if only {@link readValue} can read it. */
  takeValue(): string | null {
    const at = this.#offset - this.#aheadOffset;
    if (at + this.#valueLength > this.#ahead.length) return null;
    this.#offset += this.#valueLength;
    return latin1Of(this.#ahead, at, at + this.#valueLength);
  }

  async readValue(): Promise<string> {
    await this.fill(this.#valueLength);
    return this.takeValue() as string;
  }

  async fill(length = this.#wantedBytes): Promise<void> {
    this.#ahead = asBuffer(await this.#file.read(this.#offset, Math.max(length, READ_BYTES)));
    this.#aheadOffset = this.#offset;
    invariant(this.#ahead.length >= length, 'the file has all sorted rows');
  }
}

/** Returns a view, without copying the bytes. */
export function asBuffer({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
}

/** Compares the encoded rows at two offsets, like {@link compareRows}. */
function compareEncoded(rows: Buffer, a: number, b: number): number {
  const [lengthA, lengthB] = [rows.readUInt32LE(a), rows.readUInt32LE(b)];
  const end = ROW_HEAD_BYTES + Math.min(lengthA, lengthB);
  for (let i = ROW_HEAD_BYTES; i < end; i++)
    if (rows[a + i] !== rows[b + i]) return (rows[a + i] as number) - (rows[b + i] as number);
  return lengthA - lengthB || rows.readDoubleLE(a + 8) - rows.readDoubleLE(b + 8);
}

function compareRows(a: SortKey, b: SortKey): number {
  if (a.key === b.key) return a.sequence - b.sequence;
  return a.key < b.key ? -1 : 1;
}

function insertDescending(readers: RunReader[], reader: RunReader): void {
  let at = readers.length;
  for (; at > 0 && compareRows(readers[at - 1] as RunReader, reader) <= 0; at--)
    readers[at] = readers[at - 1] as RunReader;
  readers[at] = reader;
}
