import { BackupFile } from '../backup-file/backup-file.ts';

/** A run is written to disk once its rows need this much memory. The readers of all runs later share as much. */
const RUN_BYTES = 16 * 1024 * 1024;
/** A row needs this much memory besides its key and value. */
const ROW_OVERHEAD_BYTES = 96;
const MIN_READ_BYTES = 4 * 1024;
/** On disk, a row starts with the lengths of its key and value as two u32, and its sequence number as a double. */
const ROW_HEAD_BYTES = 16;

/** The key and the value are binary strings. */
export interface SequencedRow {
  readonly key: string;
  readonly sequence: number;
  readonly value: string;
}
type SortKey = Omit<SequencedRow, 'value'>;

/** Sorts rows by key and sequence number with an external merge sort. Rows that fit into one run need no temporary file. */
export class RowSorter {
  /** The number of rows added. */
  size = 0;
  readonly #runBytes: number;
  readonly #runs: [from: number, to: number][] = [];
  #file: BackupFile | null = null;
  #rows: SequencedRow[] = [];
  #bytes = 0;

  constructor(runBytes = RUN_BYTES) {
    this.#runBytes = runBytes;
  }

  /** The caller bounds the memory by awaiting {@link spillIfFull} regularly. */
  add(key: string, sequence: number, value: string): void {
    this.#rows.push({ key, sequence, value });
    this.#bytes += key.length + value.length;
    this.size += 1;
  }

  async spillIfFull(): Promise<void> {
    if (this.#bytes + this.#rows.length * ROW_OVERHEAD_BYTES >= this.#runBytes) await this.#spill();
  }

  async *sorted(): AsyncGenerator<SequencedRow, undefined> {
    if (this.#file === null) return void (yield* this.#rows.sort(compareRows));
    await this.#spill();
    const readBytes = Math.max(MIN_READ_BYTES, Math.floor(this.#runBytes / this.#runs.length));
    const readers: RunReader[] = [];
    for (const [from, to] of this.#runs) {
      const reader = new RunReader(this.#file, from, to, readBytes);
      if (await reader.readKey()) insertDescending(readers, reader);
    }
    for (let reader = readers.pop(); reader !== undefined; reader = readers.pop()) {
      yield { key: reader.key, sequence: reader.sequence, value: await reader.readValue() };
      if (await reader.readKey()) insertDescending(readers, reader);
    }
  }

  async close(): Promise<void> {
    await this.#file?.close();
  }

  async #spill(): Promise<void> {
    this.#file ??= await BackupFile.temporary('the sorted rows');
    const run = Buffer.allocUnsafe(this.#bytes + this.#rows.length * ROW_HEAD_BYTES);
    let at = 0;
    for (const { key, sequence, value } of this.#rows.sort(compareRows)) {
      at = run.writeUInt32LE(key.length, at);
      at = run.writeUInt32LE(value.length, at);
      at = run.writeDoubleLE(sequence, at);
      at += run.write(key, at, 'latin1');
      at += run.write(value, at, 'latin1');
    }
    this.#rows = [];
    this.#bytes = 0;
    this.#runs.push([this.#file.length, this.#file.length + run.length]);
    await this.#file.append(run);
  }
}

/** Reads one run. A value stays on disk until its row is due, because every run could begin with a large one. */
class RunReader implements SortKey {
  key = '';
  sequence = 0;
  readonly #file: BackupFile;
  readonly #end: number;
  readonly #readBytes: number;
  #offset: number;
  #valueLength = 0;
  #ahead: Buffer = Buffer.alloc(0);

  constructor(file: BackupFile, from: number, to: number, readBytes: number) {
    this.#file = file;
    this.#offset = from;
    this.#end = to;
    this.#readBytes = readBytes;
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
        : asBuffer(await this.#file.read(this.#offset, Math.max(length, this.#readBytes)));
    this.#offset += length;
    this.#ahead = bytes.subarray(length);
    return bytes.subarray(0, length);
  }
}

/** Returns a view, without copying the bytes. */
export function asBuffer({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
}

function compareRows(a: SortKey, b: SortKey): number {
  if (a.key === b.key) return a.sequence - b.sequence;
  return a.key < b.key ? -1 : 1;
}

function insertDescending(readers: RunReader[], reader: RunReader): void {
  readers.splice(readers.findLastIndex((each) => compareRows(each, reader) > 0) + 1, 0, reader);
}
