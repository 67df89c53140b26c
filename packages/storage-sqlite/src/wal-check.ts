import { readFileSync } from 'node:fs';
import { DecodeError } from '@smalti/core';

/*
 * SQLite's write-ahead log (https://sqlite.org/walformat.html) is big-endian. Its 32-byte header has the page
 * size at offset 8, two salts at 16 and a checksum at 24. Frames follow, each a 24-byte header and a page. At
 * offset 4, a frame has the database size if it ends a transaction, and otherwise 0. At 8 it repeats the
 * header's salts, and at 16 it has a cumulative checksum that includes its page. Frames left from an earlier
 * use of the file have different salts.
 */
const HEADER_BYTES = 32;
const FRAME_HEADER_BYTES = 24;

/**
 * Checks that a write-ahead log has lost no synced transaction. SQLite treats the first invalid frame as a
 * torn write from a crash, and silently drops everything after it. But each transaction is synced before the
 * next begins, so any trace of a later transaction proves that the invalid frame was once durable.
 *
 * @throws DecodeError if a synced transaction is damaged.
 */
export function checkWal(file: string): void {
  const wal = readWal(file);
  // The file was created, but nothing has been synced to it yet.
  if (wal.byteLength < HEADER_BYTES || wal.getUint32(0) === 0) return;
  const sums = new Checksum(wal);
  if (!sums.add(0, 24).isAt(24)) throw new DecodeError(`the header of ${file} is corrupt`, 0);
  const pageBytes = wal.getUint32(8);
  const frameBytes = FRAME_HEADER_BYTES + pageBytes;
  let broken: number | null = null;
  let hasEnded = false;
  for (let at = HEADER_BYTES; at + frameBytes <= wal.byteLength; at += frameBytes) {
    const isOfThisRound = wal.getBigUint64(at + 8) === wal.getBigUint64(16);
    const holds = broken === null && isOfThisRound;
    if (
      holds &&
      sums
        .add(at, 8)
        .add(at + FRAME_HEADER_BYTES, pageBytes)
        .isAt(at + 16)
    )
      continue;
    broken ??= at;
    if (!isOfThisRound) continue;
    if (hasEnded) throw new DecodeError(`${file} has lost a transaction that was synced`, broken);
    hasEnded = wal.getUint32(at + 4) !== 0;
  }
}

function readWal(file: string): DataView {
  try {
    const { buffer, byteOffset, byteLength } = readFileSync(file);
    return new DataView(buffer, byteOffset, byteLength);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return new DataView(new ArrayBuffer(0));
    throw error;
  }
}

/** The running checksum of a write-ahead log. */
class Checksum {
  readonly #wal: DataView;
  readonly #isLittleEndian: boolean;
  #firstSum = 0;
  #secondSum = 0;

  constructor(wal: DataView) {
    this.#wal = wal;
    this.#isLittleEndian = (wal.getUint32(0) & 1) === 0;
  }

  /** Adds `bytes` bytes starting at `from`. The length must be a multiple of eight. */
  add(from: number, bytes: number): this {
    for (let at = from; at < from + bytes; at += 8) {
      this.#firstSum =
        (this.#firstSum + this.#wal.getUint32(at, this.#isLittleEndian) + this.#secondSum) >>> 0;
      this.#secondSum =
        (this.#secondSum + this.#wal.getUint32(at + 4, this.#isLittleEndian) + this.#firstSum) >>> 0;
    }
    return this;
  }

  /** Returns true if the checksum equals the one stored at offset `at`. */
  isAt(at: number): boolean {
    return this.#wal.getUint32(at) === this.#firstSum && this.#wal.getUint32(at + 4) === this.#secondSum;
  }
}
