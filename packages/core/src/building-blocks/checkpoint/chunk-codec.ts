import { ByteReader, DecodeError } from '../../codec/byte-reader.ts';
import { type ByteWriter, varintBytes } from '../../codec/byte-writer.ts';
import { compareRanges } from '../../codec/compare-bytes.ts';
import type { ItemCursor } from '../../contracts/machine/item-cursor.ts';
import type { ChunkName } from '../../contracts/storage/snapshot-store.ts';
import { NAME_BYTES, nameFromBytes, nameToBytes } from './chunk-name.ts';
import { InnerChunk } from './inner-chunk.ts';

/** The first byte of a chunk. It keeps one kind of chunk from being parsed as another. */
export const ChunkKind = { leaf: 1, inner: 2, segment: 3, segments: 4, root: 5, keyedInner: 6 } as const;

/** The size of a chunk's header, in bytes. */
export const LEAF_HEADER_BYTES = 1;
export const SEGMENT_HEADER_BYTES = 1;

/** The maximum size of an item in bytes: its key and value, as encoded for splitting into segments. */
export const MAX_ITEM_BYTES = 0x4000_0000;

/** An item stored directly in its leaf. */
export interface InlineEntry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** An item too large for a leaf: its encoded length, and the name of the top chunk of its segment tree. */
export interface SplitEntry {
  readonly length: number;
  readonly top: ChunkName;
}

export type LeafEntry = InlineEntry | SplitEntry;

/**
 * A decoded leaf. Its entries are created on demand, because many leaves are only verified, never read.
 *
 * This is a class rather than an object literal with a getter: V8 retains each literal's getter, and with it
 * the chunk's bytes, until the next full garbage collection.
 */
export class Leaf {
  readonly kind = 'leaf';
  readonly level = 0;
  readonly items: number;
  /** The entries that refer to split items. */
  readonly splits: readonly SplitEntry[];
  readonly #bytes: Uint8Array;
  /** The offset of each inline entry, and the complement of its index in `splits` for each other entry. */
  #offsets: number[] | undefined;
  /** The offset of the last entry. */
  readonly #lastOffset: number;

  constructor(bytes: Uint8Array, items: number, splits: readonly SplitEntry[], lastAt: number) {
    this.#bytes = bytes;
    this.#lastOffset = lastAt;
    this.items = items;
    this.splits = splits;
  }

  /** The first and the last key. The leaf must have no split items. */
  get keyRange(): readonly [first: Uint8Array, last: Uint8Array] {
    return [keyAt(this.#bytes, LEAF_HEADER_BYTES), keyAt(this.#bytes, this.#lastOffset)];
  }

  /** The last key, or null if the last item is split. */
  get lastKey(): Uint8Array | null {
    return this.#bytes[this.#lastOffset] === 1 ? null : keyAt(this.#bytes, this.#lastOffset);
  }

  /** Returns a cursor over the items. The leaf must have no split items. */
  cursor(): ItemCursor {
    return new LeafCursor(this.#bytes);
  }

  get entries(): readonly LeafEntry[] {
    return decodeEntries(this.#bytes, this.splits);
  }

  /** Returns one entry, without creating the others. */
  entryAt(index: number): LeafEntry {
    const place = this.#offsetAt(index);
    if (place < 0) return this.splits[~place] as SplitEntry;
    const reader = new ByteReader(this.#bytes);
    reader.skip(place);
    return { key: reader.raw(reader.varint() / 2), value: reader.bytes() };
  }

  /** Compares an entry's key with `key`. Returns null for a split item, whose key is not in the leaf. */
  compareKeyAt(index: number, key: Uint8Array): number | null {
    const place = this.#offsetAt(index);
    if (place < 0) return null;
    const reader = new ByteReader(this.#bytes, place);
    const length = reader.varint() >> 1;
    return compareRanges(this.#bytes, reader.offset, reader.offset + length, key, 0, key.length);
  }

  #offsetAt(index: number): number {
    this.#offsets ??= scanOffsets(this.#bytes);
    return this.#offsets[index] as number;
  }
}

/** Reads a leaf that `readLeaf` has validated. */
class LeafCursor implements ItemCursor {
  readonly keyBytes: Uint8Array;
  keyFrom = 0;
  keyTo = 0;
  readonly valueBytes: Uint8Array;
  valueFrom = 0;
  valueTo = 0;
  readonly #reader: ByteReader;

  constructor(bytes: Uint8Array) {
    this.keyBytes = bytes;
    this.valueBytes = bytes;
    this.#reader = new ByteReader(bytes, LEAF_HEADER_BYTES);
  }

  next(): boolean {
    const reader = this.#reader;
    if (reader.remaining === 0) return false;
    const keyLength = reader.varint() >> 1;
    this.keyFrom = reader.offset;
    reader.skip(keyLength);
    this.keyTo = reader.offset;
    const valueLength = reader.varint();
    this.valueFrom = reader.offset;
    reader.skip(valueLength);
    this.valueTo = reader.offset;
    return true;
  }
}

function keyAt(leaf: Uint8Array, offset: number): Uint8Array {
  const reader = new ByteReader(leaf, offset);
  return reader.raw(reader.varint() / 2);
}

/** A decoded chunk. `level` is 0 for a leaf; an inner node is one level above its children. */
export type Chunk =
  | Leaf
  | InnerChunk
  | { readonly kind: 'segment'; readonly bytes: Uint8Array }
  | { readonly kind: 'segments'; readonly names: readonly ChunkName[] }
  | { readonly kind: 'root'; readonly bytes: Uint8Array };

/** Returns the encoded size of an inline item, in bytes. */
export function inlineBytes({ key, value }: InlineEntry): number {
  return varintBytes(2 * key.length) + key.length + varintBytes(value.length) + value.length;
}

/**
 * Writes a leaf entry. An inline item starts with twice its key length, which is even; a split item starts
 * with 1.
 */
export function writeEntry(writer: ByteWriter, entry: LeafEntry): void {
  if ('key' in entry) {
    writer
      .varint(2 * entry.key.length)
      .raw(entry.key)
      .bytes(entry.value);
  } else {
    writer.u8(1).varint(entry.length).raw(nameToBytes(entry.top));
  }
}

/**
 * Decodes a chunk, except for the contents of a root. The result holds views into `bytes`. Only the canonical
 * encoding is accepted, so encoding the result gives the same bytes again.
 *
 * @throws DecodeError if the bytes are not a chunk.
 */
export function decodeChunk(bytes: Uint8Array): Chunk {
  const reader = new ByteReader(bytes);
  const kind = reader.u8();
  switch (kind) {
    case ChunkKind.leaf:
      return readLeaf(bytes, reader);
    case ChunkKind.inner:
    case ChunkKind.keyedInner:
      return new InnerChunk(bytes, kind === ChunkKind.keyedInner);
    case ChunkKind.segment:
      if (reader.remaining === 0) throw new DecodeError('an empty segment', reader.offset);
      return { kind: 'segment', bytes: reader.raw(reader.remaining) };
    case ChunkKind.segments:
      return { kind: 'segments', names: readNames(reader) };
    case ChunkKind.root:
      return { kind: 'root', bytes };
    default:
      throw new DecodeError(`unknown chunk kind ${kind}`, 0);
  }
}

function readLeaf(bytes: Uint8Array, reader: ByteReader): Leaf {
  const splits: SplitEntry[] = [];
  let items = 0;
  // The offsets of the previous key. Keys are compared in place to avoid allocations.
  let before = -1;
  let beforeEnd = -1;
  let at: number;
  do {
    at = reader.offset;
    const head = reader.varint();
    if (head % 2 === 0) {
      const key = reader.offset;
      reader.skip(head / 2);
      if (before >= 0 && compareRanges(bytes, before, beforeEnd, bytes, key, reader.offset) >= 0) {
        throw new DecodeError('items are not sorted by key', at);
      }
      before = key;
      beforeEnd = reader.offset;
      reader.skip(reader.varint());
    } else {
      if (head !== 1) throw new DecodeError('invalid leaf entry', at);
      splits.push(readSplit(reader, at));
    }
    items += 1;
  } while (reader.remaining > 0);
  return new Leaf(bytes, items, splits, at);
}

function readSplit(reader: ByteReader, at: number): SplitEntry {
  const length = reader.varint();
  if (length > MAX_ITEM_BYTES) throw new DecodeError(`an item of ${length} bytes`, at);
  return { length, top: nameFromBytes(reader.raw(NAME_BYTES)) };
}

/** Returns the entries of a leaf that `readLeaf` has validated. */
function decodeEntries(bytes: Uint8Array, splits: readonly SplitEntry[]): LeafEntry[] {
  const entries: LeafEntry[] = [];
  const { buffer, byteOffset } = bytes;
  const reader = new ByteReader(bytes);
  reader.skip(LEAF_HEADER_BYTES);
  /** Creating the view directly is faster than `subarray`, especially for a `Buffer`. */
  const view = (length: number): Uint8Array => {
    const at = byteOffset + reader.offset;
    reader.skip(length);
    return new Uint8Array(buffer, at, length);
  };
  for (let split = 0; reader.remaining > 0;) {
    const head = reader.varint();
    if (head % 2 === 0) {
      entries.push({ key: view(head / 2), value: view(reader.varint()) });
    } else {
      reader.varint();
      reader.skip(NAME_BYTES);
      entries.push(splits[split++] as SplitEntry);
    }
  }
  return entries;
}

function scanOffsets(bytes: Uint8Array): number[] {
  const places: number[] = [];
  const reader = new ByteReader(bytes);
  reader.skip(LEAF_HEADER_BYTES);
  for (let split = 0; reader.remaining > 0;) {
    const { offset } = reader;
    const head = reader.varint();
    if (head % 2 === 0) {
      reader.skip(head / 2);
      reader.skip(reader.varint());
      places.push(offset);
    } else {
      reader.varint();
      reader.skip(NAME_BYTES);
      places.push(~split++);
    }
  }
  return places;
}

function readNames(reader: ByteReader): ChunkName[] {
  const names: ChunkName[] = [];
  do {
    names.push(nameFromBytes(reader.raw(NAME_BYTES)));
  } while (reader.remaining > 0);
  if (names.length < 2) throw new DecodeError('a list of one segment', reader.offset);
  return names;
}
