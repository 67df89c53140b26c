import { ByteWriter, fromHex, type StoreIdentity } from '@smalti/core';
import { nodeHasher } from '@smalti/platform-node';
import type { SimDisk } from '@smalti/simulator';

// Segments as other programs would write them, with checksums that are right. What they are is said in storage-wal.

/** Bytes of a sector. */
export const SECTOR = 512;
const PAYLOAD = 500;
const HEAD = 28;
const MAGIC = 0x616d_5331;
const FIRST = 0x8000_0000;

/** Where a log ends: what comes next goes there. */
export interface LogEnd {
  readonly segment: number;
  /** In sectors. */
  readonly at: number;
  /** Where its last batch begins, in sectors. */
  readonly lastAt: number;
  /** Of the last batch. */
  readonly sequence: number;
  readonly digest: number;
}

/** What a batch says of itself. Default: what is right. */
export interface Claims {
  readonly magic?: number;
  readonly sectors?: number;
  readonly sequence?: number;
}

export function segmentPath(number: number): string {
  return `wal-${String(number).padStart(10, '0')}.log`;
}

/** What the checksums of a segment begin with. */
function saltOf({ node, incarnation }: StoreIdentity, segment: number): number {
  return nodeHasher.crc32(new ByteWriter().raw(fromHex(incarnation)).text(node).u64(segment).finish());
}

/** Where the log on a disk ends. A segment that was made ahead of time has nothing yet. */
export function endOfLog(disk: SimDisk): LogEnd {
  const begun = (name: string): boolean => name.startsWith('wal-') && disk.contents(name)[7] !== 0;
  const path = disk.paths().findLast(begun) as string;
  const bytes = disk.contents(path);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  let [at, lastAt, sequence, digest] = [0, 0, 0, 0];
  while (at * SECTOR < bytes.length && view.getUint32(at * SECTOR + 4, true) === FIRST) {
    const sectors = view.getUint32(at * SECTOR + 12, true);
    sequence = view.getUint32(at * SECTOR, true);
    digest = digestOf(bytes.subarray(at * SECTOR, (at + sectors) * SECTOR));
    lastAt = at;
    at += sectors;
  }
  return { segment: Number(path.slice(4, 14)), at, lastAt, sequence, digest };
}

/** A batch that follows that end, in that segment. */
export function batchBytes(
  owner: StoreIdentity,
  { sequence, digest }: LogEnd,
  segment: number,
  { table, frames = new Uint8Array(0) }: { readonly table: Uint8Array; readonly frames?: Uint8Array },
  claims: Claims = {},
): Uint8Array {
  const sectors = Math.ceil((HEAD + table.length + frames.length) / PAYLOAD);
  const head = new ByteWriter().u32(claims.magic ?? MAGIC).u32(claims.sectors ?? sectors);
  head
    .u64(claims.sequence ?? sequence + 1)
    .u32(digest)
    .u32(table.length)
    .u32(frames.length);
  const payload = head
    .raw(table)
    .raw(frames)
    .raw(new Uint8Array(sectors * PAYLOAD))
    .finish();
  const bytes = new Uint8Array(sectors * SECTOR);
  const view = new DataView(bytes.buffer);
  for (let i = 0; i < sectors; i++) {
    view.setUint32(i * SECTOR, sequence + 1, true);
    view.setUint32(i * SECTOR + 4, FIRST + i, true);
    bytes.set(payload.subarray(i * PAYLOAD, (i + 1) * PAYLOAD), i * SECTOR + 8);
    const summed = bytes.subarray(i * SECTOR, (i + 1) * SECTOR - 4);
    view.setUint32((i + 1) * SECTOR - 4, nodeHasher.crc32(summed, saltOf(owner, segment)), true);
  }
  return bytes;
}

/** The sum over the sums of its sectors. */
function digestOf(batch: Uint8Array): number {
  const sums = new ByteWriter();
  for (let end = SECTOR; end <= batch.length; end += SECTOR) sums.raw(batch.subarray(end - 4, end));
  return nodeHasher.crc32(sums.finish());
}
