import { ByteReader, ByteWriter, DecodeError, fromHex, type Hasher } from '@smalti/core';
import type { BatchHead, PlacedChunk } from './batch.ts';

// An index file lists batches of one pack. It has a magic number, the pack's number, the batches, and a CRC
// of all earlier bytes. A batch has its offset in the pack, its header's fields and a count of chunks. A
// chunk has its name, its offset in the batch and its length.

/** The bytes `pix1`. Another version of the format gets another magic number. */
const MAGIC = 0x31_78_69_70;
const CRC_BYTES = 4;
const ENTRY_HEAD_BYTES = 24;
const NAME_BYTES = 32;
const CHUNK_BYTES = 40;

/** A batch that was intact and durable when it was listed. `at` is its offset in the pack. */
export interface ListedBatch {
  readonly at: number;
  readonly head: BatchHead;
  /** The names and places of the chunks, encoded as in the file. */
  readonly chunks: Uint8Array;
}

/** Encodes the names and places of a batch's chunks. */
export function listChunks(chunks: readonly PlacedChunk[]): Uint8Array {
  const writer = new ByteWriter(chunks.length * CHUNK_BYTES);
  for (const { name, at, bytes } of chunks) writer.raw(fromHex(name)).u32(at).u32(bytes.length);
  return writer.finish();
}

/**
 * Decodes the result of {@link listChunks}. `name` holds big-endian integers, and is overwritten after each
 * call.
 */
export function forEachListed(
  chunks: Uint8Array,
  visit: (name: Uint32Array, at: number, length: number) => void,
): void {
  const view = new DataView(chunks.buffer, chunks.byteOffset, chunks.length);
  const name = new Uint32Array(NAME_BYTES / 4);
  for (let at = 0; at < chunks.length; at += CHUNK_BYTES) {
    for (let i = 0; i < name.length; i++) name[i] = view.getUint32(at + 4 * i);
    visit(name, view.getUint32(at + NAME_BYTES, true), view.getUint32(at + NAME_BYTES + 4, true));
  }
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
  const writer = new ByteWriter(ENTRY_HEAD_BYTES + chunks.length);
  const count = chunks.length / CHUNK_BYTES;
  writer.u32(at).u64(head.sequence).u32(head.bodyBytes).u32(head.bodyCrc).u32(count);
  return writer.raw(chunks).finish();
}

/** Encodes an index file from the entries of its batches. */
export function encodeIndex(pack: number, entries: Iterable<Uint8Array>, hasher: Hasher): Uint8Array {
  const writer = new ByteWriter().u32(MAGIC).u32(pack);
  for (const entry of entries) writer.raw(entry);
  return writer.u32(hasher.crc32(writer.finish())).finish();
}

/**
 * Decodes an index file. Returns null if it is damaged, has an unknown version, or belongs to another pack.
 */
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
  return { at, head, chunks: reader.raw(reader.u32() * CHUNK_BYTES) };
}
