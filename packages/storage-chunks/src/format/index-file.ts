import {
  ByteReader,
  ByteWriter,
  type ChunkName,
  DecodeError,
  fromHex,
  type Hasher,
  toHex,
} from '@smalti/core';
import type { BatchHead, PlacedChunk } from './batch.ts';

// An index file lists batches of one pack. It has a magic number, the pack's number, the batches, and a CRC of all earlier bytes. A batch
// has its offset in the pack, its header's fields and a count of chunks. A chunk has its name, its offset in the batch and its length.

/** The bytes `pix1`. Another version of the format gets another magic number. */
const MAGIC = 0x31_78_69_70;
const CRC_BYTES = 4;
const ENTRY_HEAD_BYTES = 24;
const CHUNK_BYTES = 40;

/** A chunk and its place within its batch. */
export interface ListedChunk {
  readonly name: ChunkName;
  readonly at: number;
  readonly length: number;
}

/** A batch that was intact and durable when it was listed. `at` is its offset in the pack. */
export interface ListedBatch {
  readonly at: number;
  readonly head: BatchHead;
  readonly chunks: readonly ListedChunk[];
}

/** Returns what an index lists of a chunk. */
export function listedChunk({ name, at, bytes }: PlacedChunk): ListedChunk {
  return { name, at, length: bytes.length };
}

/** Returns the file name of a pack's index. */
export function indexPath(pack: number): string {
  return `index-${String(pack).padStart(10, '0')}`;
}

/** Returns the pack number in an index's file name, or null for any other name. */
export function packOfIndex(name: string): number | null {
  const [, digits] = /^index-(\d{10})$/.exec(name) ?? [];
  return digits === undefined ? null : Number(digits);
}

/** Encodes the entry of one batch, for {@link encodeIndex}. */
export function encodeEntry({ at, head, chunks }: ListedBatch): Uint8Array {
  const writer = new ByteWriter(ENTRY_HEAD_BYTES + chunks.length * CHUNK_BYTES);
  writer.u32(at).u64(head.sequence).u32(head.bodyBytes).u32(head.bodyCrc).u32(chunks.length);
  for (const chunk of chunks) writer.raw(fromHex(chunk.name)).u32(chunk.at).u32(chunk.length);
  return writer.finish();
}

/** Encodes an index file from the entries of its batches. */
export function encodeIndex(pack: number, entries: Iterable<Uint8Array>, hasher: Hasher): Uint8Array {
  const writer = new ByteWriter().u32(MAGIC).u32(pack);
  for (const entry of entries) writer.raw(entry);
  return writer.u32(hasher.crc32(writer.finish())).finish();
}

/** Decodes an index file. Returns null if it is damaged, has an unknown version, or belongs to another pack. */
export function decodeIndex(bytes: Uint8Array, pack: number, hasher: Hasher): readonly ListedBatch[] | null {
  const body = bytes.subarray(0, -CRC_BYTES);
  try {
    if (new ByteReader(bytes, body.length).u32() !== hasher.crc32(body)) return null;
    const reader = new ByteReader(body);
    if (reader.u32() !== MAGIC || reader.u32() !== pack) return null;
    const batches: ListedBatch[] = [];
    while (reader.remaining > 0) batches.push(readBatch(reader));
    return batches;
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}

function readBatch(reader: ByteReader): ListedBatch {
  const at = reader.u32();
  const head = { sequence: reader.u64(), bodyBytes: reader.u32(), bodyCrc: reader.u32() };
  const chunks: ListedChunk[] = [];
  for (let left = reader.u32(); left > 0; left--)
    chunks.push({ name: toHex(reader.raw(32)) as ChunkName, at: reader.u32(), length: reader.u32() });
  return { at, head, chunks };
}
