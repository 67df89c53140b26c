import { BackupFile } from '../backup-file/backup-file.ts';

/** A *run* is a batch of rows that is sorted in memory. It is written to disk once it has this size. */
const RUN_BYTES = 16 * 1024 * 1024;
/** The merge buffers this much of each run, which is 0.2 % of all rows. */
const READ_BYTES = 32 * 1024;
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
    if (this.#bytes > this.#buffer.length)
      this.#buffer = Buffer.concat([this.#buffer], Math.ceil(1.5 * this.#bytes));
    this.#buffer.writeUInt32LE(key.length, at);
    this.#buffer.writeUInt32LE(value.length, at + 4);
    this.#buffer.writeDoubleLE(sequence, at + 8);
    this.#buffer.write(key, at + ROW_HEAD_BYTES, 'latin1');
    this.#buffer.write(value, at + ROW_HEAD_BYTES + key.length, 'latin1');
    this.#offsets.push(at);
    this.size += 1;
  }

  async spillIfFull(): Promise<void> {
    if (this.#bytes < this.#runBytes) return;
    this.#file ??= await BackupFile.temporary('the sorted rows');
    this.#runs.push([this.#file.length, this.#file.length + this.#bytes]);
    await this.#file.append(this.#closeRun());
  }

  /** Yields all rows, once. */
  async *sorted(): AsyncGenerator<SequencedRow, undefined> {
    const last = this.#closeRun();
    this.#buffer = Buffer.alloc(0);
    const readers: RunReader[] = [];
    const all = this.#runs.map(([from, to]) => new RunReader(this.#file as BackupFile, from, to));
    all.push(new RunReader({ read: async (offset) => last.subarray(offset) }, 0, last.length));
    // A finished reader must become garbage, because it holds the bytes of its last row.
    for (const reader of all.splice(0)) if (await reader.readKey()) insertDescending(readers, reader);
    for (let reader = readers.pop(); reader !== undefined; reader = readers.pop()) {
      yield { key: reader.key, sequence: reader.sequence, value: await reader.readValue() };
      if (await reader.readKey()) insertDescending(readers, reader);
    }
  }

  async close(): Promise<void> {
    await this.#file?.close();
  }

  /** Returns the sorted rows of the open run, and begins the next run. */
  #closeRun(): Buffer {
    const [rows, run] = [this.#buffer, Buffer.allocUnsafe(this.#bytes)];
    let length = 0;
    for (const at of this.#offsets.sort((a, b) => compareEncoded(rows, a, b)))
      length += rows.copy(
        run,
        length,
        at,
        at + ROW_HEAD_BYTES + rows.readUInt32LE(at) + rows.readUInt32LE(at + 4),
      );
    this.#offsets = [];
    this.#bytes = 0;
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
  #offset: number;
  #valueLength = 0;
  #ahead: Buffer = Buffer.alloc(0);

  constructor(file: Pick<BackupFile, 'read'>, from: number, to: number) {
    this.#file = file;
    this.#offset = from;
    this.#end = to;
  }

  /** Returns false at the end of the run. */
  async readKey(): Promise<boolean> {
    if (this.#offset === this.#end) return false;
    const head = await this.#take(ROW_HEAD_BYTES);
    this.#valueLength = head.readUInt32LE(4);
    this.sequence = head.readDoubleLE(8);
    this.key = (await this.#take(head.readUInt32LE(0))).toString('latin1');
    return true;
  }

  async readValue(): Promise<string> {
    return (await this.#take(this.#valueLength)).toString('latin1');
  }

  async #take(length: number): Promise<Buffer> {
    const bytes =
      length <= this.#ahead.length
        ? this.#ahead
        : asBuffer(await this.#file.read(this.#offset, Math.max(length, READ_BYTES)));
    this.#offset += length;
    this.#ahead = bytes.subarray(length);
    return bytes.subarray(0, length);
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
  readers.splice(readers.findLastIndex((each) => compareRows(each, reader) > 0) + 1, 0, reader);
}
