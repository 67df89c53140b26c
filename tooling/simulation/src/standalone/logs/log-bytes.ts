import { ByteWriter, fromHex, type StoreIdentity } from '@smalti/core';
import { nodeHasher } from '@smalti/platform-node';
import type { SimDisk } from '@smalti/simulator';

// Builds segments with valid checksums, as another program would write them. storage-wal documents the
// format.

/** The size of a sector in bytes. */
export const SECTOR_BYTES = 512;
const PAYLOAD_BYTES = 500;
const HEADER_BYTES = 28;
const MAGIC = 0x616d_5331;
const FIRST_SECTOR_FLAG = 0x8000_0000;

/** The end of a log, where the next batch goes. */
export interface LogEnd {
  readonly segment: number;
  /** The offset in sectors. */
  readonly at: number;
  /** The offset of the last batch, in sectors. */
  readonly lastAt: number;
  /** The sequence number of the last batch. */
  readonly sequence: number;
  readonly digest: number;
}

/** Overrides for a batch's header fields. Each defaults to the correct value. */
export interface HeaderOverrides {
  readonly magic?: number;
  readonly sectors?: number;
  readonly sequence?: number;
}

export function segmentPath(number: number): string {
  return `wal-${String(number).padStart(10, '0')}.log`;
}

/** Computes the salt of a segment's checksums. */
function computeSalt({ node, incarnation }: StoreIdentity, segment: number): number {
  return nodeHasher.crc32(new ByteWriter().raw(fromHex(incarnation)).text(node).u64(segment).finish());
}

/** Finds the end of the log on a disk, ignoring an empty preallocated segment. */
export function endOfLog(disk: SimDisk): LogEnd {
  const begun = (name: string): boolean => name.startsWith('wal-') && disk.contents(name)[7] !== 0;
  const path = disk.paths().findLast(begun) as string;
  const bytes = disk.contents(path);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  let [at, lastAt, sequence, digest] = [0, 0, 0, 0];
  while (
    at * SECTOR_BYTES < bytes.length &&
    view.getUint32(at * SECTOR_BYTES + 4, true) === FIRST_SECTOR_FLAG
  ) {
    const sectors = view.getUint32(at * SECTOR_BYTES + 12, true);
    sequence = view.getUint32(at * SECTOR_BYTES, true);
    digest = computeDigest(bytes.subarray(at * SECTOR_BYTES, (at + sectors) * SECTOR_BYTES));
    lastAt = at;
    at += sectors;
  }
  return { segment: Number(path.slice(4, 14)), at, lastAt, sequence, digest };
}

/** Encodes a write batch to be appended after the given log end, in the given segment. */
export function encodeBatch(
  owner: StoreIdentity,
  { sequence, digest }: LogEnd,
  segment: number,
  { table, frames = new Uint8Array(0) }: { readonly table: Uint8Array; readonly frames?: Uint8Array },
  claims: HeaderOverrides = {},
): Uint8Array {
  const sectors = Math.ceil((HEADER_BYTES + table.length + frames.length) / PAYLOAD_BYTES);
  const head = new ByteWriter().u32(claims.magic ?? MAGIC).u32(claims.sectors ?? sectors);
  head
    .u64(claims.sequence ?? sequence + 1)
    .u32(digest)
    .u32(table.length)
    .u32(frames.length);
  const payload = head
    .raw(table)
    .raw(frames)
    .raw(new Uint8Array(sectors * PAYLOAD_BYTES))
    .finish();
  const bytes = new Uint8Array(sectors * SECTOR_BYTES);
  const view = new DataView(bytes.buffer);
  for (let i = 0; i < sectors; i++) {
    view.setUint32(i * SECTOR_BYTES, sequence + 1, true);
    view.setUint32(i * SECTOR_BYTES + 4, FIRST_SECTOR_FLAG + i, true);
    bytes.set(payload.subarray(i * PAYLOAD_BYTES, (i + 1) * PAYLOAD_BYTES), i * SECTOR_BYTES + 8);
    const summed = bytes.subarray(i * SECTOR_BYTES, (i + 1) * SECTOR_BYTES - 4);
    view.setUint32((i + 1) * SECTOR_BYTES - 4, nodeHasher.crc32(summed, computeSalt(owner, segment)), true);
  }
  return bytes;
}

/** Computes the checksum over a batch's sector checksums. */
function computeDigest(batch: Uint8Array): number {
  const sums = new ByteWriter();
  for (let end = SECTOR_BYTES; end <= batch.length; end += SECTOR_BYTES)
    sums.raw(batch.subarray(end - 4, end));
  return nodeHasher.crc32(sums.finish());
}
