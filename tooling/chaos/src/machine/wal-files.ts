import { closeSync, openSync, readdirSync, readSync, statSync, writeSync } from 'node:fs';
import { join } from 'node:path';

/** Segments consist of sectors. An unwritten sector is all zeros. */
export const SECTOR_BYTES = 512;
/**
 * The offset of a sector's stamp. The stamp is the sector's number within its write batch, with the highest
 * bit set.
 */
const STAMP_OFFSET = 4;
const WRITTEN_FLAG = 0x8000_0000;
/** The offset of the sector count in a batch's first sector. */
const SECTOR_COUNT_OFFSET = 12;

/** A log segment on disk, inspected while its node is down. */
export interface WalFile {
  readonly name: string;
  readonly path: string;
  /** The sector after the last written one; 0 if the segment is empty. */
  readonly end: number;
  /** The size of the whole file in sectors. */
  readonly sectors: number;
}

/** The segments in a directory, oldest first. */
export function walFiles(directory: string): WalFile[] {
  return readdirSync(directory)
    .filter((name) => /^wal-\d{10}\.log$/.test(name))
    .sort()
    .map((name) => {
      const path = join(directory, name);
      const { size } = statSync(path);
      return { name, path, end: findWrittenEnd(path, size), sectors: Math.floor(size / SECTOR_BYTES) };
    });
}

const SCAN_BYTES = 64 * 1024;
const ZEROS = Buffer.alloc(SCAN_BYTES);

/** Searches backwards, because most segments are full or nearly full. */
function findWrittenEnd(path: string, size: number): number {
  for (let to = size; to > 0;) {
    const from = Math.max(0, to - SCAN_BYTES);
    const piece = readBytes({ path }, from, to - from);
    if (!piece.equals(ZEROS.subarray(0, piece.length))) {
      let at = piece.length;
      while (piece[at - 1] === 0) at--;
      return Math.ceil((from + at) / SECTOR_BYTES);
    }
    to = from;
  }
  return 0;
}

/** Returns true if the first segment is closed, which is the case once a later segment has been written. */
export function hasClosedSegment(directory: string): boolean {
  const [, ...later] = readdirSync(directory)
    .filter((name) => /^wal-\d{10}\.log$/.test(name))
    .sort();
  return later.some((name) => {
    const path = join(directory, name);
    return (
      statSync(path).size >= SECTOR_BYTES && readBytes({ path }, 0, SECTOR_BYTES).some((byte) => byte !== 0)
    );
  });
}

/** Returns the last written segment, and the next one if it already exists. */
export function newestSegments(files: readonly WalFile[]): {
  readonly last: WalFile;
  readonly next: WalFile | null;
} {
  const at = files.findLastIndex(({ end }) => end > 0);
  const last = files[at];
  if (last === undefined) throw new Error('nothing was ever written to the log');
  return { last, next: files[at + 1] ?? null };
}

/** Returns the first sector of the segment's last batch, or null if that batch is already torn. */
export function findLastBatch(file: WalFile): number | null {
  const word = (sector: number, at: number): number =>
    readBytes(file, sector * SECTOR_BYTES + at, 4).readUInt32LE();
  const number = word(file.end - 1, STAMP_OFFSET) - WRITTEN_FLAG;
  const first = file.end - 1 - number;
  if (number < 0 || first < 0) return null;
  return word(first, STAMP_OFFSET) === WRITTEN_FLAG && word(first, SECTOR_COUNT_OFFSET) === number + 1
    ? first
    : null;
}

export function readBytes(file: Pick<WalFile, 'path'>, at: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  withFile(file, 'r', (handle) => readSync(handle, bytes, 0, length, at));
  return bytes;
}

export function writeBytes(file: WalFile, at: number, bytes: Uint8Array): void {
  withFile(file, 'r+', (handle) => writeSync(handle, bytes, 0, bytes.length, at));
}

/** Flips one bit. A second call restores it. */
export function flipBit(file: WalFile, at: number, bit: number): void {
  const [byte = 0] = readBytes(file, at, 1);
  writeBytes(file, at, Uint8Array.of(byte ^ (1 << bit)));
}

function withFile(file: Pick<WalFile, 'path'>, mode: string, work: (handle: number) => void): void {
  const handle = openSync(file.path, mode);
  try {
    work(handle);
  } finally {
    closeSync(handle);
  }
}
