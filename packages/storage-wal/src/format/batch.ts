import { type Hasher, readSafeInteger, writeSafeInteger } from '@smalti/core';
import { type Allocate, SECTOR_PAYLOAD, type SectorReader, SectorWriter, sectorsFor } from './sector.ts';

/*
 * The payload of a batch, little-endian:
 *    0  u32  magic
 *    4  u32  number of sectors
 *    8  u64  sequence number: one more than the previous batch's
 *   16  u32  digest of the previous batch; 0 for the first one
 *   20  u32  bytes of the table
 *   24  u32  bytes of the frames
 *   28       the table (see records.ts), then the frames, then zeros up to the end of the sector
 */

/** The size of the batch header, which precedes the table. */
export const BATCH_HEAD_BYTES = 28;
const MAGIC = 0x616d_5331;

/** The end of a chain of batches: the sequence number and digest of the last batch. */
export interface ChainEnd {
  readonly sequence: number;
  readonly digest: number;
}

/** The chain before the first batch. */
export const EMPTY_CHAIN: ChainEnd = Object.freeze({ sequence: 0, digest: 0 });

/** A batch encoded for writing to disk. */
export interface EncodedBatch {
  readonly bytes: Uint8Array;
  readonly end: ChainEnd;
}

/** Returns the number of sectors that a batch occupies. */
export function batchSectors(tableBytes: number, frameBytes: number): number {
  return sectorsFor(BATCH_HEAD_BYTES + tableBytes + frameBytes);
}

/** Encodes the batch that follows `before`. `frameBytes` is the total length of `frames`. */
export function encodeBatch(
  before: ChainEnd,
  table: Uint8Array,
  frames: readonly Uint8Array[],
  frameBytes: number,
  salt: number,
  hasher: Hasher,
  allocate?: Allocate,
): EncodedBatch {
  const sequence = before.sequence + 1;
  const head = new Uint8Array(BATCH_HEAD_BYTES);
  const view = new DataView(head.buffer);
  view.setUint32(0, MAGIC, true);
  view.setUint32(4, batchSectors(table.length, frameBytes), true);
  writeSafeInteger(view, 8, sequence);
  view.setUint32(16, before.digest, true);
  view.setUint32(20, table.length, true);
  view.setUint32(24, frameBytes, true);
  const writer = new SectorWriter(BATCH_HEAD_BYTES + table.length + frameBytes, allocate);
  writer.write(head);
  writer.write(table);
  for (const frame of frames) writer.write(frame);
  return { bytes: writer.bytes, end: { sequence, digest: writer.seal(hasher, sequence, salt) } };
}

/** The batch header, which is in the first sector of a batch. */
export interface BatchHead {
  readonly sectors: number;
  readonly sequence: number;
  readonly before: number;
  readonly tableBytes: number;
  readonly frameBytes: number;
}

/** Returns the header of the batch that starts at sector `first`, or null if there is no valid header. */
export function readBatchHead(sectors: SectorReader, first: number): BatchHead | null {
  if (first >= sectors.count || sectors.numberOf(first) !== 0 || !sectors.isIntact(first)) return null;
  const head = sectors.take(first * SECTOR_PAYLOAD, BATCH_HEAD_BYTES);
  const view = new DataView(head.buffer);
  if (view.getUint32(0, true) !== MAGIC) return null;
  const tableBytes = view.getUint32(20, true);
  const frameBytes = view.getUint32(24, true);
  const count = view.getUint32(4, true);
  if (count !== batchSectors(tableBytes, frameBytes)) return null;
  const sequence = readSafeInteger(view, 8);
  if (sequence >>> 0 !== sectors.stampOf(first)) return null;
  return { sectors: count, sequence, before: view.getUint32(16, true), tableBytes, frameBytes };
}

/** A batch that has been completely read and verified. */
export interface Batch {
  readonly head: BatchHead;
  readonly end: ChainEnd;
  readonly table: Uint8Array;
  readonly frames: Uint8Array;
  /** The payload offset of the first frame (see sector.ts). */
  readonly framesAt: number;
}

/** Returns true if the sector is intact and is sector `number` of the batch `sequence`. */
export function isSectorOf(sectors: SectorReader, sector: number, sequence: number, number: number): boolean {
  return (
    sector < sectors.count &&
    sectors.numberOf(sector) === number &&
    sectors.stampOf(sector) === sequence >>> 0 &&
    sectors.isIntact(sector)
  );
}

/**
 * Reads the batch that starts at sector `first`. Returns null if any of its sectors is missing or damaged.
 */
export function readBatch(sectors: SectorReader, first: number, hasher: Hasher): Batch | null {
  const head = readBatchHead(sectors, first);
  if (head === null || first + head.sectors > sectors.count) return null;
  const sums = new Uint8Array(head.sectors * 4);
  const view = new DataView(sums.buffer);
  for (let i = 0; i < head.sectors; i++) {
    if (!isSectorOf(sectors, first + i, head.sequence, i)) return null;
    view.setUint32(i * 4, sectors.checksum(first + i), true);
  }
  const tableAt = first * SECTOR_PAYLOAD + BATCH_HEAD_BYTES;
  const framesAt = tableAt + head.tableBytes;
  return {
    head,
    end: { sequence: head.sequence, digest: hasher.crc32(sums) },
    table: sectors.take(tableAt, head.tableBytes),
    frames: sectors.take(framesAt, head.frameBytes),
    framesAt,
  };
}

/**
 * Reads only the table of a possibly damaged batch. Returns null if a sector that holds the table is damaged.
 */
export function readTable(sectors: SectorReader, first: number, head: BatchHead): Uint8Array | null {
  const covered = sectorsFor(BATCH_HEAD_BYTES + head.tableBytes);
  for (let i = 0; i < covered; i++) if (!isSectorOf(sectors, first + i, head.sequence, i)) return null;
  return sectors.take(first * SECTOR_PAYLOAD + BATCH_HEAD_BYTES, head.tableBytes);
}
