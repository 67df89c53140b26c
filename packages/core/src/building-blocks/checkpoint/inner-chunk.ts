import { ByteReader, DecodeError } from '../../codec/byte-reader.ts';
import { type ByteWriter, varintBytes } from '../../codec/byte-writer.ts';
import { compareRanges } from '../../codec/compare-bytes.ts';
import type { ChunkName } from '../../contracts/storage/snapshot-store.ts';
import { NAME_BYTES, nameFromBytes, nameToBytes } from './chunk-name.ts';
import { type CheckpointFormat, maxInnerKeyBytes } from './format.ts';

// An inner node has its kind and its level, and then an entry for each child: the name, the items and the
// bytes. In a keyed node, a tag follows. The tag is 0 if the entry has no key. Otherwise it is 1 + 4 * key
// length + flags, and the CRC and the key follow.

export const INNER_HEADER_BYTES = 2;
const MAX_VARINT_BYTES = 8;
const MAX_TAG_BYTES = 2;
const CRC_BYTES = 4;
const NO_KEY_TAG = 0;
const SEALED_FLAG = 1;
const TRUNCATED_FLAG = 2;

/** The end of a subtree, as its keyed entry describes it. */
export interface LastKey {
  /** The subtree's last key, or the start of that key if `isTruncated`. It may be empty. */
  readonly key: Uint8Array;
  /** The CRC-32 of the whole key. */
  readonly crc: number;
  readonly isTruncated: boolean;
  /**
   * True if the subtree ends at a content-defined boundary on each of its levels, so that no later item has
   * influenced it.
   */
  readonly isSealed: boolean;
}

/** An inner node's reference to a child. */
export interface Child {
  readonly name: ChunkName;
  /** The number of items in the child's subtree. */
  readonly items: number;
  /**
   * The size of the child's subtree in bytes, including the child. A chunk that occurs in several places
   * counts once for each.
   */
  readonly bytes: number;
  /** Present if the subtree's last leaf has format 2. */
  readonly last?: LastKey | undefined;
  /**
   * The encoded entry of a child with `last`, if an earlier node has it. Copying it is cheaper than encoding
   * the members again.
   */
  readonly keyedEntry?: Uint8Array | undefined;
}

/** Returns the size of an inner node's entry for a child, in bytes. */
export function childBytes(child: Child, isParentKeyed: boolean): number {
  if (child.keyedEntry !== undefined) return child.keyedEntry.length;
  const { items, bytes, last } = child;
  const unkeyedBytes = NAME_BYTES + varintBytes(items) + varintBytes(bytes);
  if (last === undefined) return unkeyedBytes + (isParentKeyed ? varintBytes(NO_KEY_TAG) : 0);
  return unkeyedBytes + varintBytes(encodeTag(last)) + CRC_BYTES + last.key.length;
}

/** Returns the upper bound of {@link childBytes}. */
export function maxChildBytes(format: CheckpointFormat, isParentKeyed: boolean): number {
  const keyBytes = isParentKeyed ? MAX_TAG_BYTES + CRC_BYTES + maxInnerKeyBytes(format) : 0;
  return NAME_BYTES + 2 * MAX_VARINT_BYTES + keyBytes;
}

/** Writes an inner node's entry. The parent of a child with `last` must be keyed. */
export function writeChild(writer: ByteWriter, child: Child, isParentKeyed: boolean): void {
  if (child.keyedEntry !== undefined) {
    writer.raw(child.keyedEntry);
    return;
  }
  const { name, items, bytes, last } = child;
  writer.raw(nameToBytes(name)).varint(items).varint(bytes);
  if (last !== undefined) writer.varint(encodeTag(last)).u32(last.crc).raw(last.key);
  else if (isParentKeyed) writer.varint(NO_KEY_TAG);
}

function encodeTag({ key, isTruncated, isSealed }: LastKey): number {
  return 1 + 4 * key.length + (isTruncated ? TRUNCATED_FLAG : 0) + (isSealed ? SEALED_FLAG : 0);
}

function keyLengthOf(tag: number): number {
  return Math.floor((tag - 1) / 4);
}

function hasFlag(tag: number, flag: number): boolean {
  return tag !== NO_KEY_TAG && ((tag - 1) & flag) !== 0;
}

/**
 * A decoded inner node. It reads its entries in place, because a search needs only one child and a few keys.
 */
export class InnerChunk {
  readonly kind = 'inner';
  readonly level: number;
  /**
   * True if the first entry has a key. Entries without a key come last, and only in a node that crosses a
   * conversion's frontier.
   */
  readonly isKeyed: boolean;
  readonly encoded: Uint8Array;
  /** The totals of the children's subtrees. */
  readonly items: number = 0;
  readonly bytesBelow: number = 0;
  /** The index of the child with the largest subtree. */
  readonly largestChildIndex: number = 0;
  /** The number of this node's items before each child. */
  readonly starts: number[] = [];
  /** The lengths of the longest key and of the shortest truncated key, which only the format can validate. */
  readonly maxKeyBytes: number = 0;
  readonly minTruncatedKeyBytes: number = Number.POSITIVE_INFINITY;
  readonly #offsets: number[] = [];

  /** @throws DecodeError if the bytes after the chunk kind are not an inner node. */
  constructor(encoded: Uint8Array, isKeyed: boolean) {
    const reader = new ByteReader(encoded, 1);
    this.encoded = encoded;
    this.isKeyed = isKeyed;
    this.level = reader.u8();
    if (this.level === 0) throw new DecodeError('an inner node of level 0', reader.offset);
    // The offsets of the previous key.
    let before = INNER_HEADER_BYTES;
    let beforeEnd = INNER_HEADER_BYTES;
    let largestBytes = 0;
    do {
      const at = reader.offset;
      reader.skip(NAME_BYTES);
      const items = reader.varint();
      const bytes = reader.varint();
      if (items === 0 || bytes === 0) throw new DecodeError('an empty subtree', at);
      if (bytes > largestBytes) {
        largestBytes = bytes;
        this.largestChildIndex = this.#offsets.length;
      }
      this.#offsets.push(at);
      this.starts.push(this.items);
      this.items += items;
      this.bytesBelow += bytes;
      const tag = isKeyed ? reader.varint() : NO_KEY_TAG;
      if (tag === NO_KEY_TAG) continue;
      if (beforeEnd !== at) throw new DecodeError('a key follows an entry without a key', at);
      const length = keyLengthOf(tag);
      const isTruncated = hasFlag(tag, TRUNCATED_FLAG);
      reader.skip(CRC_BYTES + length);
      const key = reader.offset - length;
      const order = compareRanges(encoded, before, beforeEnd, encoded, key, reader.offset);
      if (at > INNER_HEADER_BYTES && (order > 0 || (order === 0 && !isTruncated)))
        throw new DecodeError('children are not sorted by key', at);
      before = key;
      beforeEnd = reader.offset;
      this.maxKeyBytes = Math.max(this.maxKeyBytes, length);
      if (isTruncated) this.minTruncatedKeyBytes = Math.min(this.minTruncatedKeyBytes, length);
    } while (reader.remaining > 0);
    if (isKeyed && beforeEnd === INNER_HEADER_BYTES)
      throw new DecodeError('a keyed node has no key', INNER_HEADER_BYTES);
  }

  /** The number of children. */
  get count(): number {
    return this.#offsets.length;
  }

  get children(): readonly ChildEntry[] {
    return this.#offsets.map((offset) => new ChildEntry(this, offset));
  }

  get lastChild(): ChildEntry {
    return this.childAt(this.count - 1);
  }

  childAt(index: number): ChildEntry {
    return new ChildEntry(this, this.#offsets[index] as number);
  }

  /**
   * Returns the children except those for which `skips` returns true. That function receives the node and the
   * offset of a child's name.
   */
  childrenExcept(skips: (node: Uint8Array, offset: number) => boolean): ChildEntry[] {
    const children: ChildEntry[] = [];
    for (const offset of this.#offsets)
      if (!skips(this.encoded, offset)) children.push(new ChildEntry(this, offset));
    return children;
  }

  /** Returns the index of the child that holds this node's item `rank`. */
  indexOfRank(rank: number): number {
    let low = 0;
    for (let high = this.count - 1; low < high;) {
      const middle = (low + high + 1) >> 1;
      if ((this.starts[middle] as number) <= rank) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  /**
   * Compares a child's last key with `key`. Returns null if the entry does not hold enough of the last key to
   * decide.
   */
  compareKeyAt(index: number, key: Uint8Array): number | null {
    if (!this.isKeyed) return null;
    const reader = new ByteReader(this.encoded, (this.#offsets[index] as number) + NAME_BYTES);
    reader.varint();
    reader.varint();
    const tag = reader.varint();
    if (tag === NO_KEY_TAG) return null;
    const from = reader.offset + CRC_BYTES;
    const length = keyLengthOf(tag);
    const isTruncated = hasFlag(tag, TRUNCATED_FLAG);
    const keyEnd = isTruncated ? Math.min(length, key.length) : key.length;
    const order = compareRanges(this.encoded, from, from + length, key, 0, keyEnd);
    return isTruncated && order === 0 ? null : order;
  }
}

/**
 * One entry of an inner node, which reads from the node's bytes. The name and the key are decoded on demand.
 */
export class ChildEntry implements Child {
  readonly kind = 'node';
  /** The level of the child. */
  readonly level: number;
  readonly items: number;
  readonly bytes: number;
  readonly #chunk: Uint8Array;
  readonly #offset: number;
  readonly #tag: number;
  readonly #crcOffset: number;
  #name: ChunkName | undefined;

  constructor(parent: InnerChunk, offset: number) {
    const reader = new ByteReader(parent.encoded, offset + NAME_BYTES);
    this.level = parent.level - 1;
    this.items = reader.varint();
    this.bytes = reader.varint();
    this.#chunk = parent.encoded;
    this.#offset = offset;
    this.#tag = parent.isKeyed ? reader.varint() : NO_KEY_TAG;
    this.#crcOffset = reader.offset;
  }

  get name(): ChunkName {
    this.#name ??= nameFromBytes(this.#chunk.subarray(this.#offset, this.#offset + NAME_BYTES));
    return this.#name;
  }

  get isSealed(): boolean {
    return hasFlag(this.#tag, SEALED_FLAG);
  }

  /** The CRC-32 of the subtree's last key, or undefined if the entry has no key. */
  get lastKeyCrc(): number | undefined {
    if (this.#tag === NO_KEY_TAG) return undefined;
    let crc = 0;
    for (let i = 0; i < CRC_BYTES; i++) crc |= (this.#chunk[this.#crcOffset + i] as number) << (8 * i);
    return crc >>> 0;
  }

  get last(): LastKey | undefined {
    const { lastKeyCrc: crc, isSealed } = this;
    if (crc === undefined) return undefined;
    const key = this.#chunk.subarray(this.#crcOffset + CRC_BYTES, this.#keyEnd);
    return { key, crc, isTruncated: hasFlag(this.#tag, TRUNCATED_FLAG), isSealed };
  }

  /** Returns a view of the encoded entry, or undefined if the entry has no key. */
  viewKeyedEntry(): Uint8Array | undefined {
    return this.#tag === NO_KEY_TAG ? undefined : this.#chunk.subarray(this.#offset, this.#keyEnd);
  }

  /** Compares the names without decoding them. */
  hasSameName(other: ChildEntry): boolean {
    const [own, others] = [this.#offset, other.#offset];
    return compareRanges(this.#chunk, own, own + NAME_BYTES, other.#chunk, others, others + NAME_BYTES) === 0;
  }

  get #keyEnd(): number {
    return this.#crcOffset + CRC_BYTES + keyLengthOf(this.#tag);
  }
}
