import { ByteReader } from '../../codec/byte-reader.ts';
import { ByteWriter } from '../../codec/byte-writer.ts';
import type { ChunkName } from '../../contracts/storage/snapshot-store.ts';
import type { Hasher } from '../../ports/hasher.ts';
import {
  ChunkKind,
  type InlineEntry,
  inlineBytes,
  LEAF_HEADER_BYTES,
  MAX_ITEM_BYTES,
  SEGMENT_HEADER_BYTES,
} from './chunk-codec.ts';
import type { ChunkMemory } from './chunk-memory.ts';
import { NAME_BYTES, nameNewChunk, nameToBytes } from './chunk-name.ts';
import { type CheckpointFormat, SEGMENT_BOUNDS } from './format.ts';

// An item too large for a leaf is encoded and split into fixed-size segments. The segments' names are
// collected in lists, and the lists' names in further lists. Each list holds as many names as fit. The shape
// of this tree therefore depends only on the item's length.

/** A newly built chunk. */
export interface CutChunk {
  readonly name: ChunkName;
  readonly bytes: Uint8Array;
}

/** Returns the maximum number of item bytes in one segment. */
export function segmentBytes({ maxBytes }: CheckpointFormat): number {
  return SEGMENT_BOUNDS * maxBytes - SEGMENT_HEADER_BYTES;
}

/** Returns true if the item is too large for a leaf. */
export function mustSplit(item: InlineEntry, { maxBytes }: CheckpointFormat): boolean {
  return inlineBytes(item) > maxBytes - LEAF_HEADER_BYTES;
}

/**
 * Returns the item's encoded length for splitting.
 * @throws RangeError if it exceeds {@link MAX_ITEM_BYTES}.
 */
export function splitLength({ key, value }: InlineEntry): number {
  const length = 4 + key.length + value.length;
  if (length > MAX_ITEM_BYTES) {
    throw new RangeError(`a snapshot item has ${length} bytes, but at most ${MAX_ITEM_BYTES} are allowed`);
  }
  return length;
}

/**
 * For a segment list that covers `length` bytes of an item, returns how many bytes each child covers. The
 * last child covers the remainder.
 */
export function childLength(length: number, format: CheckpointFormat): number {
  const names = Math.floor((format.maxBytes - 1) / NAME_BYTES);
  let covered = segmentBytes(format);
  while (covered * names < length) covered *= names;
  return covered;
}

/**
 * For a segment list that covers `length` bytes of an item, returns the number of bytes that each of its
 * children covers.
 */
export function childLengths(length: number, format: CheckpointFormat): number[] {
  const each = childLength(length, format);
  const lengths: number[] = [];
  for (let left = length; left > 0; left -= each) lengths.push(Math.min(each, left));
  return lengths;
}

/**
 * Returns the size of the top chunk of a split item of `length` bytes. The top chunk is either the item's
 * only segment or a segment list.
 */
export function splitTopBytes(length: number, format: CheckpointFormat): number {
  if (length <= segmentBytes(format)) return SEGMENT_HEADER_BYTES + length;
  return 1 + NAME_BYTES * Math.ceil(length / childLength(length, format));
}

/** Returns the total size of the chunks that `length` bytes are split into. */
export function splitChunkBytes(length: number, format: CheckpointFormat): number {
  if (length <= segmentBytes(format)) return SEGMENT_HEADER_BYTES + length;
  const each = childLength(length, format);
  const whole = Math.floor(length / each);
  const rest = length - whole * each;
  const names = whole + (rest > 0 ? 1 : 0);
  const below = whole * splitChunkBytes(each, format) + (rest > 0 ? splitChunkBytes(rest, format) : 0);
  return 1 + names * NAME_BYTES + below;
}

/** Splits an item into segments and lists. Yields each chunk, and returns the name of the top chunk. */
export function* cutSplitItem(
  item: InlineEntry,
  format: CheckpointFormat,
  hasher: Hasher,
  memory: ChunkMemory,
): Generator<CutChunk, ChunkName> {
  return yield* cutRange(item, 0, splitLength(item), { format, hasher, memory });
}

interface SplitContext {
  readonly format: CheckpointFormat;
  readonly hasher: Hasher;
  readonly memory: ChunkMemory;
}

function* cutRange(
  item: InlineEntry,
  from: number,
  length: number,
  splitting: SplitContext,
): Generator<CutChunk, ChunkName> {
  const { format, hasher, memory } = splitting;
  let bytes: Uint8Array;
  if (length <= segmentBytes(format)) {
    bytes = encodeSegment(item, from, memory.take(SEGMENT_HEADER_BYTES + length));
  } else {
    const writer = new ByteWriter(format.maxBytes).u8(ChunkKind.segments);
    let at = from;
    for (const covered of childLengths(length, format)) {
      writer.raw(nameToBytes(yield* cutRange(item, at, covered, splitting)));
      at += covered;
    }
    bytes = writer.finish();
  }
  const name = nameNewChunk(bytes, hasher);
  yield { name, bytes };
  return name;
}

/**
 * Fills a segment with its header and a slice of the item's encoding: a 4-byte key length, the key, then the
 * value.
 */
function encodeSegment({ key, value }: InlineEntry, from: number, segment: Uint8Array): Uint8Array {
  const head = new ByteWriter(4).u32(key.length).finish();
  const length = segment.length - SEGMENT_HEADER_BYTES;
  segment[0] = ChunkKind.segment;
  let start = 0;
  for (const piece of [head, key, value]) {
    const first = Math.max(from, start);
    const end = Math.min(from + length, start + piece.length);
    if (first < end)
      segment.set(piece.subarray(first - start, end - start), SEGMENT_HEADER_BYTES + first - from);
    start += piece.length;
  }
  return segment;
}

/**
 * Decodes a split item from its concatenated segments, as views.
 * @throws DecodeError if the bytes are not an item.
 */
export function decodeSplitItem(bytes: Uint8Array): InlineEntry {
  const reader = new ByteReader(bytes);
  const key = reader.raw(reader.u32());
  return { key, value: reader.raw(reader.remaining) };
}
