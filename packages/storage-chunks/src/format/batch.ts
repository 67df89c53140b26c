import { ByteReader, ByteWriter, type ChunkName, fromHex, type Hasher, toHex } from '@smalti/core';

// A pack is a sequence of batches. Each starts at a multiple of 512 bytes, and has a 32-byte header followed
// by chunks. Each batch is written and synced before the next one is written.

/** The alignment of batches. */
export const SECTOR_BYTES = 512;
export const HEAD_BYTES = 32;
/** The overhead of a chunk in a batch: its name and length. */
const CHUNK_HEAD_BYTES = 36;
const MAGIC = 0x6b_63_61_70;

/** The header of a batch. */
export interface BatchHead {
  /** The batch's number within the store, starting at 1. */
  readonly sequence: number;
  /** The number of bytes after the header. */
  readonly bodyBytes: number;
  readonly bodyCrc: number;
}

/** A chunk and its offset within its batch. */
export interface PlacedChunk {
  readonly name: ChunkName;
  readonly bytes: Uint8Array;
  readonly at: number;
}

/** Returns the space that a chunk of `length` bytes takes in a batch. */
export function bytesInBatch(length: number): number {
  return CHUNK_HEAD_BYTES + length;
}

/** Rounds `bytes` up to the next batch boundary. */
export function roundUpToSector(bytes: number): number {
  return Math.ceil(bytes / SECTOR_BYTES) * SECTOR_BYTES;
}

/**
 * Encodes a batch into the buffer of `writer`. Returns the bytes, the header and the offset of each chunk.
 */
export function encodeBatch(
  chunks: readonly (readonly [ChunkName, Uint8Array])[],
  { sequence, pack }: { readonly sequence: number; readonly pack: number },
  hasher: Hasher,
  writer: ByteWriter,
): { readonly bytes: Uint8Array; readonly head: BatchHead; readonly placed: readonly PlacedChunk[] } {
  const bodyBytes = chunks.reduce((sum, [, { length }]) => sum + bytesInBatch(length), 0);
  writer.reset(HEAD_BYTES + bodyBytes).raw(new Uint8Array(HEAD_BYTES));
  const placed = chunks.map(([name, bytes]) => {
    writer.raw(fromHex(name)).u32(bytes.length);
    const at = writer.length;
    writer.raw(bytes);
    return { name, bytes, at };
  });
  const bytes = writer.finish();
  // The header includes the body's CRC. Write it into the reserved space afterwards, so that the large body
  // is not copied.
  const head = new ByteWriter(HEAD_BYTES).u32(MAGIC).u32(pack).u64(sequence).u32(bodyBytes);
  const bodyCrc = hasher.crc32(bytes.subarray(HEAD_BYTES));
  head.u32(bodyCrc).u32(0);
  bytes.set(head.u32(hasher.crc32(head.finish())).finish());
  return { bytes, head: { sequence, bodyBytes, bodyCrc }, placed };
}

/** Decodes a batch header. Returns null if it is invalid or belongs to another pack. */
export function decodeHead(bytes: Uint8Array, pack: number, hasher: Hasher): BatchHead | null {
  if (bytes.length < HEAD_BYTES) return null;
  const reader = new ByteReader(bytes.subarray(0, HEAD_BYTES));
  if (reader.u32() !== MAGIC || reader.u32() !== pack) return null;
  const sumAt = HEAD_BYTES - 4;
  const view = new DataView(bytes.buffer, bytes.byteOffset, HEAD_BYTES);
  if (view.getUint32(sumAt, true) !== hasher.crc32(bytes.subarray(0, sumAt))) return null;
  return { sequence: reader.u64(), bodyBytes: reader.u32(), bodyCrc: reader.u32() };
}

/** Decodes as many chunks of a batch body as possible, without verifying them. */
export function readBody(body: Uint8Array): readonly PlacedChunk[] {
  const chunks: PlacedChunk[] = [];
  const reader = new ByteReader(body);
  while (reader.remaining >= CHUNK_HEAD_BYTES) {
    const name = toHex(reader.raw(32)) as ChunkName;
    const length = reader.u32();
    if (length > reader.remaining) break;
    const at = HEAD_BYTES + reader.offset;
    chunks.push({ name, bytes: reader.raw(length), at });
  }
  return chunks;
}
