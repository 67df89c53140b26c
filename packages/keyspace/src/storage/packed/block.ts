import type { ItemCursor, SnapshotItem, SnapshotSpan } from '@smalti/core';
import { EXPIRES, EXPIRY_HEAD_BYTES, NO_EXPIRY, PLAIN_HEAD_BYTES, textItem } from '../items/value.ts';
import type { Generation } from '../tree/index.ts';
import { type KvInteger, narrowInteger } from '../values/integer.ts';
import { expiryOf, type KvItem, LONG_TEXT_BYTES, textOf } from '../values/item.ts';
import {
  allocatePooled,
  allocateUnpooled,
  copyBytes,
  type HostBuffer,
  writeText,
} from '../values/latin1-bytes.ts';
import type { TextRunWriter } from '../values/text-run.ts';
import { LongValues } from './long-values.ts';

/** The maximum number of entries in a block. */
const MAX_BLOCK_ENTRIES = 64;
/** A block with more than one entry is also full at this many bytes. */
const FULL_BYTES = 8 * 1024;
/** A block with fewer entries is merged with the next one, unless the result would be nearly full. */
const MIN_BLOCK_ENTRIES = MAX_BLOCK_ENTRIES / 4;
const MAX_MERGED_ENTRIES = (MAX_BLOCK_ENTRIES * 3) / 4;
/** A block's capacity may be at most twice its used bytes plus this amount. */
const SPARE_BYTES = 512;
/**
 * Long values lie outside the buffer, so their block can be of any size. Each of its snapshot spans has this
 * many entries, or one write would make a checkpoint read all those values again.
 */
const PART_SPAN_ENTRIES = 8;
const KEY_HEADS_START = 2 * MAX_BLOCK_ENTRIES + 1;
const KEY_HEAD_BYTES = 4;
/** The first byte of an item's key. */
const SECTION_BYTE = 1;
const SECTION_TEXT = String.fromCharCode(SECTION_BYTE);
/** The heap overhead of one pending write. */
const PENDING_WRITE_BYTES = 80;
/**
 * Shared blocks are copied at staggered times. Each block has one of `STAGGER_STEPS` thresholds for its
 * pending writes, and the thresholds are `STAGGER_BYTES` apart.
 */
const STAGGER_STEPS = 8;
const STAGGER_BYTES = 128;

type BlockSpan = SnapshotSpan & { readonly section: number };

/** A pending write to a shared block, linked to the earlier pending writes. */
interface PendingWrite {
  readonly at: number;
  readonly item: KvItem;
  readonly before: PendingWrite | null;
  /** The heap bytes of this write and the earlier ones. */
  readonly bytes: number;
  /**
   * A bitmask of the entries that have pending writes, with two entries per bit. Most lookups stop at this
   * filter.
   */
  readonly places: number;
}

/**
 * A run of consecutive keys and their strings, packed into one off-heap buffer, so that the garbage collector
 * sees one object instead of a hundred. Each entry has its snapshot encoding, key and then value, in the
 * unsigned byte order of the keys.
 */
export class Block {
  /**
   * The copy-on-write generation that may write this block in place. The field keeps the name `era` because
   * it appears in released type declarations.
   */
  readonly era: Generation;
  #size = 0;
  #bytes: HostBuffer;
  /**
   * The offsets of each entry's key and value, followed by the end offset. From index {@link KEY_HEADS_START}
   * on, the array holds the head of each key: its four bytes after the common prefix. The heads usually
   * decide a comparison.
   */
  #offsets: Uint32Array;
  /** The length of the prefix that all keys share. */
  #prefixLength = 0;
  /** Null until an entry has a value that is too long for the buffer. */
  #longValues: LongValues | null = null;
  /** True while another block shares the buffer and the offsets, which are then read-only. */
  #isShared = false;
  /** The writes that are pending because the buffer is shared. */
  #pendingWrites: PendingWrite | null = null;
  /** The block copies its buffer once the pending writes reach this many bytes. */
  #copyAfterBytes = 0;
  /** The cached snapshot span. Null if the block was written since `span` was last called. */
  #cachedSpan: BlockSpan | null = null;
  /** The cached result of `partSpans`, without the spans whose entries were written since. */
  #cachedPartSpans: (BlockSpan | undefined)[] | null = null;

  /**
   * @param capacity the expected size in bytes.
   * @param other a block with the same entries, whose buffer is shared.
   */
  constructor(generation: Generation, capacity = 0, other: Block | null = null) {
    this.era = generation;
    this.#bytes = other === null ? allocateUnpooled(capacity) : other.#bytes;
    this.#offsets = other === null ? new Uint32Array(KEY_HEADS_START + MAX_BLOCK_ENTRIES) : other.#offsets;
  }

  /**
   * Returns a copy that is writable in `generation`. Nearly all blocks are copied right after a snapshot, so
   * this takes O(1): the buffer is copied only once the pending writes take as much memory as a copy would.
   * @param turn a number that differs between blocks and staggers that threshold. Otherwise all blocks would
   * again copy at the same moment, and stall commands.
   * @param allowance an approximate cap on the heap bytes of the pending writes.
   */
  copy(generation: Generation, turn: number, allowance: number): Block {
    const copy = new Block(generation, 0, this);
    copy.#size = this.#size;
    copy.#prefixLength = this.#prefixLength;
    copy.#longValues = this.#longValues;
    copy.#cachedPartSpans = this.#cachedPartSpans?.slice() ?? null;
    copy.#isShared = true;
    copy.#pendingWrites = this.#pendingWrites;
    copy.#copyAfterBytes =
      this.#pendingWrites === null
        ? Math.min(allowance, this.#entryStart(this.#size), FULL_BYTES) +
          (1 + (turn % STAGGER_STEPS)) * STAGGER_BYTES
        : this.#copyAfterBytes;
    return copy;
  }

  /**
   * Takes ownership of the buffer, which no other block may read any more. From now on the buffer is written
   * in place.
   */
  own(): void {
    const newer = this.#pendingWrites;
    this.#isShared = false;
    this.#pendingWrites = null;
    if (newer !== null) this.#applyPending(newer);
  }

  get size(): number {
    return this.#size;
  }

  get bytes(): number {
    this.#unshare();
    return this.#entryStart(this.#size);
  }

  /** The capacity in bytes. */
  get room(): number {
    return this.#bytes.length;
  }

  get isFull(): boolean {
    return this.#size === MAX_BLOCK_ENTRIES || (this.#size > 1 && this.bytes >= FULL_BYTES);
  }

  /**
   * Returns the snapshot span of the entries in that section. The block itself cannot serve as a span,
   * because it is written in place once no snapshot shares it.
   */
  span(section: number): SnapshotSpan {
    if (this.#cachedSpan?.section !== section) this.#cachedSpan = { length: this.#size, section };
    return this.#cachedSpan;
  }

  /** Returns the spans that stand for a block with long values, instead of {@link span}; otherwise null. */
  partSpans(section: number): readonly SnapshotSpan[] | null {
    if (this.#longValues === null) return null;
    this.#cachedPartSpans ??= [];
    const spans = this.#cachedPartSpans;
    for (let part = 0, from = 0; from < this.#size; part++, from += PART_SPAN_ENTRIES) {
      if (spans[part]?.section !== section)
        spans[part] = { length: Math.min(PART_SPAN_ENTRIES, this.#size - from), section };
    }
    // Another snapshot may have this block in another section.
    return spans.slice() as BlockSpan[];
  }

  /** Returns the index of the key or, if it is absent, -1 minus its insertion index. */
  find(key: string): number {
    const size = this.#size;
    if (size === 0) return -1;
    const shared = this.#prefixLength;
    const alike = this.#matchPrefix(key);
    if (alike < shared) {
      const isBefore = alike === key.length || key.charCodeAt(alike) < (this.#bytes[1 + alike] as number);
      return isBefore ? -1 : -1 - size;
    }
    const places = this.#offsets;
    const head = packKeyHead(key, shared);
    // Two fast paths: a key that is inserted in ascending order sorts after all others, and a key that is not
    // latin1 cannot exist.
    if (head > (places[KEY_HEADS_START + size - 1] as number) || head < 0) return -1 - size;
    let low = 0;
    let high = size;
    while (low < high) {
      const middle = (low + high) >> 1;
      const order =
        head - (places[KEY_HEADS_START + middle] as number) ||
        this.#compare(key, middle, shared + KEY_HEAD_BYTES);
      if (order === 0) return middle;
      if (order < 0) high = middle;
      else low = middle + 1;
    }
    return -1 - low;
  }

  keyAt(i: number): string {
    return this.#bytes.latin1Slice(this.#entryStart(i) + 1, this.#valueStart(i));
  }

  itemAt(i: number): KvItem {
    const newer = this.#pendingAt(i);
    if (newer !== undefined) return newer;
    const at = this.expiryAt(i);
    const value =
      this.#longValues?.textAt(i) ?? this.#bytes.latin1Slice(this.#textStart(i), this.#entryStart(i + 1));
    return at === null ? value : { value, at };
  }

  /** Returns the entry's expiry; null if it never expires. */
  expiryAt(i: number): KvInteger | null {
    const newer = this.#pendingAt(i);
    if (newer !== undefined) return expiryOf(newer);
    const from = this.#valueStart(i);
    return this.#bytes[from] === NO_EXPIRY ? null : narrowInteger(this.#bytes.readBigInt64LE(from + 1));
  }

  /** Returns the length of the entry's value. */
  lengthAt(i: number): number {
    const newer = this.#pendingAt(i);
    if (newer !== undefined) return textOf(newer).length;
    return this.#longValues?.lengthAt(i) ?? this.#entryStart(i + 1) - this.#textStart(i);
  }

  /**
   * Appends the entries from `first` up to, but excluding, `last` as snapshot items. The items are copies,
   * unaffected by later writes.
   */
  addItems(first: number, last: number, found: SnapshotItem[]): void {
    const [start, stop] = [this.#entryStart(first), this.#entryStart(last)];
    const bytes = allocatePooled(stop - start);
    this.#bytes.copy(bytes, 0, start, stop);
    const { buffer } = bytes;
    const shift = bytes.byteOffset - start;
    for (let i = first; i < last; i++) {
      const newer = this.#pendingAt(i);
      if (newer !== undefined) {
        found.push(textItem(SECTION_TEXT, this.keyAt(i), newer));
        continue;
      }
      const [from, valueFrom, end] = [this.#entryStart(i), this.#valueStart(i), this.#entryStart(i + 1)];
      const key = new Uint8Array(buffer, shift + from, valueFrom - from);
      const value = new Uint8Array(buffer, shift + valueFrom, end - valueFrom);
      const long = this.#longValues?.textAt(i);
      found.push({ key, value: long === undefined ? value : concatText(value, long) });
    }
  }

  /** Inserts a key before the entry at index `i`. */
  insert(i: number, key: string, item: KvItem): void {
    this.#forgetSpans();
    this.#unshare();
    const from = this.#openGap(i, 1 + key.length, valueBytes(item));
    this.#bytes[from] = SECTION_BYTE;
    writeText(this.#bytes, key, from + 1);
    this.#updatePrefix(i);
    this.#longValues?.insert(i);
    this.#writeValue(i, item);
  }

  /**
   * Returns true if all keys in the block sort before the cursor's current key. The keys' section bytes are
   * ignored.
   */
  precedes({ keyBytes, keyFrom, keyTo }: ItemCursor): boolean {
    const last = this.#size - 1;
    if (last < 0) return true;
    const bytes = this.#bytes;
    const from = this.#entryStart(last);
    const length = this.#valueStart(last) - from;
    const shared = Math.min(keyTo - keyFrom, length);
    for (let i = 1; i < shared; i++) {
      const difference = (keyBytes[keyFrom + i] as number) - (bytes[from + i] as number);
      if (difference !== 0) return difference > 0;
    }
    return keyTo - keyFrom > length;
  }

  /**
   * Appends the cursor's current item, whose value must be valid. After the last one, call {@link indexKeys}
   * before any lookup.
   * @param textFrom the offset of the item's text, which follows the value's header.
   */
  appendCurrent(item: ItemCursor, textFrom: number, runs: TextRunWriter): void {
    this.#forgetSpans();
    this.#unshare();
    const size = this.#size;
    const isLong = item.valueTo - textFrom >= LONG_TEXT_BYTES;
    const packedTo = isLong ? textFrom : item.valueTo;
    const from = this.#entryStart(size);
    const valueFrom = from + item.keyTo - item.keyFrom;
    const end = valueFrom + packedTo - item.valueFrom;
    if (end > this.#bytes.length) this.#shiftBytes(from, end - from);
    const bytes = this.#bytes;
    // Every database stores its keys with the section byte of database 0.
    bytes[from] = SECTION_BYTE;
    copyBytes(item.keyBytes, item.keyFrom + 1, item.keyTo, bytes, from + 1);
    copyBytes(item.valueBytes, item.valueFrom, packedTo, bytes, valueFrom);
    this.#offsets[2 * size + 1] = valueFrom;
    this.#offsets[2 * size + 2] = end;
    this.#size++;
    if (isLong) {
      this.#longValues ??= LongValues.none(size);
      this.#longValues.appendLoaded(item.valueBytes, textFrom, item.valueTo, runs);
    } else this.#longValues?.appendShort();
  }

  /** Computes the common prefix of the keys, and their heads. */
  indexKeys(): void {
    this.#unshare();
    this.#setPrefixLength(this.#commonPrefixLength(0, this.#size - 1));
  }

  /** Replaces the value of the entry at index `i`. */
  replace(i: number, item: KvItem): void {
    this.#cachedSpan = null;
    if (this.#cachedPartSpans !== null) this.#cachedPartSpans[Math.floor(i / PART_SPAN_ENTRIES)] = undefined;
    if (this.#isShared) {
      if (this.#canDeferWrite(item)) {
        const before = this.#pendingWrites;
        const bytes = (before?.bytes ?? 0) + PENDING_WRITE_BYTES + textOf(item).length;
        this.#pendingWrites = { at: i, item, before, bytes, places: (before?.places ?? 0) | (1 << i) };
        return;
      }
      this.#unshare();
    }
    const end = this.#entryStart(i + 1);
    const more = this.#valueStart(i) + valueBytes(item) - end;
    if (more !== 0) {
      this.#shiftBytes(end, more);
      for (let j = 2 * i + 2; j <= 2 * this.#size; j++)
        this.#offsets[j] = (this.#offsets[j] as number) + more;
    }
    this.#writeValue(i, item);
  }

  /** See `LongValues.limitDeadBytes`. */
  limitDeadBytes(maxBytes: number): void {
    this.#longValues?.limitDeadBytes(maxBytes);
  }

  remove(i: number): void {
    this.#forgetSpans();
    this.#unshare();
    const places = this.#offsets;
    const less = this.#entryStart(i + 1) - this.#entryStart(i);
    this.#shiftBytes(this.#entryStart(i + 1), -less);
    this.#size--;
    for (let j = 2 * i; j <= 2 * this.#size; j++) places[j] = (places[j + 2] as number) - less;
    for (let j = KEY_HEADS_START + i; j < KEY_HEADS_START + this.#size; j++)
      places[j] = places[j + 1] as number;
    this.#longValues?.remove(i);
  }

  /**
   * Returns the entries from `from` up to, but excluding, `to` as a block that is writable in `generation`.
   */
  part(from: number, to: number, generation: Generation, capacity = 0): Block {
    this.#unshare();
    const [start, end] = [this.#entryStart(from), this.#entryStart(to)];
    const part = new Block(generation, end - start + capacity);
    this.#bytes.copy(part.#bytes, 0, start, end);
    for (let i = 2 * from; i <= 2 * to; i++)
      part.#offsets[i - 2 * from] = (this.#offsets[i] as number) - start;
    part.#size = to - from;
    part.indexKeys();
    part.#longValues = this.#longValues?.slice(from, to) ?? null;
    return part;
  }

  get isSmall(): boolean {
    return this.#size < MIN_BLOCK_ENTRIES && this.bytes < FULL_BYTES / 4;
  }

  /** Returns true if the next block's entries fit into this one with room to spare. */
  takes(next: Block): boolean {
    return this.#size + next.#size <= MAX_MERGED_ENTRIES && next.bytes <= FULL_BYTES / 2;
  }

  /** Returns this block merged with the next one, writable in `generation`. */
  joined(next: Block, generation: Generation): Block {
    const { bytes: start, size } = this;
    const all = this.part(0, size, generation, next.bytes);
    next.#bytes.copy(all.#bytes, start, 0, next.bytes);
    for (let i = 0; i <= 2 * next.#size; i++)
      all.#offsets[2 * size + i] = start + (next.#offsets[i] as number);
    all.#size += next.#size;
    all.indexKeys();
    if (this.#longValues === null && next.#longValues === null) return all;
    all.#longValues = (all.#longValues ?? LongValues.none(size)).concat(
      next.#longValues ?? LongValues.none(next.#size),
    );
    return all;
  }

  #forgetSpans(): void {
    this.#cachedSpan = null;
    this.#cachedPartSpans = null;
  }

  #pendingAt(i: number): KvItem | undefined {
    for (
      let newer = this.#pendingWrites;
      newer !== null && (newer.places & (1 << i)) !== 0;
      newer = newer.before
    ) {
      if (newer.at === i) return newer.item;
    }
    return undefined;
  }

  /**
   * Returns true if the write may stay pending. A write that stores or replaces a long value never stays
   * pending, because the overwritten long values would stay in memory.
   */
  #canDeferWrite(item: KvItem): boolean {
    return (
      (this.#pendingWrites?.bytes ?? 0) < this.#copyAfterBytes &&
      this.#longValues === null &&
      textOf(item).length < LONG_TEXT_BYTES
    );
  }

  /** Gives a shared block its own buffer, and applies the pending writes. */
  #unshare(): void {
    if (!this.#isShared) return;
    const newer = this.#pendingWrites;
    const used = this.#entryStart(this.#size);
    let need = used;
    for (let each = newer; each !== null; each = each.before) {
      need += Math.max(0, valueBytes(each.item) - this.#entryStart(each.at + 1) + this.#valueStart(each.at));
    }
    const bytes = allocateUnpooled(need);
    this.#bytes.copy(bytes, 0, 0, used);
    this.#bytes = bytes;
    this.#offsets = this.#offsets.slice();
    this.#longValues = this.#longValues?.clone() ?? null;
    this.own();
  }

  /** Applies pending writes, oldest first. */
  #applyPending({ at, item, before }: PendingWrite): void {
    if (before !== null) this.#applyPending(before);
    this.replace(at, item);
  }

  /** Returns the offset of entry `i`, or the end offset if `i` equals the size. */
  #entryStart(i: number): number {
    return this.#offsets[2 * i] as number;
  }

  #valueStart(i: number): number {
    return this.#offsets[2 * i + 1] as number;
  }

  #textStart(i: number): number {
    const from = this.#valueStart(i);
    return from + (this.#bytes[from] === NO_EXPIRY ? PLAIN_HEAD_BYTES : EXPIRY_HEAD_BYTES);
  }

  /** Returns how many characters of the common prefix the key matches. */
  #matchPrefix(key: string): number {
    const bytes = this.#bytes;
    const max = Math.min(key.length, this.#prefixLength);
    // The first key starts at offset 1, after its kind byte.
    for (let i = 0; i < max; i++) if (key.charCodeAt(i) !== bytes[1 + i]) return i;
    return max;
  }

  /**
   * Returns a negative number if `key` sorts before entry `i`, and a positive one if after. The first `known`
   * characters are equal.
   */
  #compare(key: string, i: number, known: number): number {
    const bytes = this.#bytes;
    const from = this.#entryStart(i) + 1;
    const length = this.#valueStart(i) - from;
    const shared = Math.min(key.length, length);
    for (let j = known; j < shared; j++) {
      const difference = key.charCodeAt(j) - (bytes[from + j] as number);
      if (difference !== 0) return difference;
    }
    return key.length - length;
  }

  /** Returns the length of the common prefix of two entries' keys; 0 if the block is empty. */
  #commonPrefixLength(i: number, j: number): number {
    if (j < 0) return 0;
    const bytes = this.#bytes;
    const [one, other] = [this.#entryStart(i) + 1, this.#entryStart(j) + 1];
    const max = Math.min(this.#valueStart(i) - one, this.#valueStart(j) - other);
    for (let k = 0; k < max; k++) if (bytes[one + k] !== bytes[other + k]) return k;
    return max;
  }

  /** Updates the common prefix after a key was inserted at `i`. The prefix may have become shorter. */
  #updatePrefix(i: number): void {
    const alike = this.#commonPrefixLength(i, i === 0 ? this.#size - 1 : 0);
    if (alike < this.#prefixLength || this.#size === 1) this.#setPrefixLength(alike);
    else this.#storeKeyHead(i);
  }

  /** Sets the length of the common prefix, and recomputes the head of each key. */
  #setPrefixLength(length: number): void {
    this.#prefixLength = length;
    for (let i = 0; i < this.#size; i++) this.#storeKeyHead(i);
  }

  /** Stores the head of key `i`: its four bytes after the common prefix. */
  #storeKeyHead(i: number): void {
    const [bytes, end] = [this.#bytes, this.#valueStart(i)];
    let head = 0;
    let at = this.#entryStart(i) + 1 + this.#prefixLength;
    for (let j = 0; j < KEY_HEAD_BYTES; j++, at++)
      head = (head << 8) | (at < end ? (bytes[at] as number) : 0);
    this.#offsets[KEY_HEADS_START + i] = head;
  }

  /** Makes space for an entry at index `i`, and returns its offset. */
  #openGap(i: number, keyBytes: number, valueLength: number): number {
    const places = this.#offsets;
    const from = this.#entryStart(i);
    const more = keyBytes + valueLength;
    this.#shiftBytes(from, more);
    for (let j = 2 * this.#size; j >= 2 * i; j--) places[j + 2] = (places[j] as number) + more;
    for (let j = KEY_HEADS_START + this.#size; j > KEY_HEADS_START + i; j--)
      places[j] = places[j - 1] as number;
    places[2 * i + 1] = from + keyBytes;
    this.#size++;
    return from;
  }

  /** Shifts the bytes from offset `from` onwards by `by`, which may be negative. */
  #shiftBytes(from: number, by: number): void {
    const used = this.bytes;
    const need = used + by;
    // Shrink the buffer if much of it has become unused.
    const max = by < 0 ? 2 * need + SPARE_BYTES : this.#bytes.length;
    if (need <= this.#bytes.length && this.#bytes.length <= max) {
      if (from < used) this.#bytes.copyWithin(from + by, from, used);
      return;
    }
    const moved = allocateUnpooled(need + (need >> 3));
    this.#bytes.copy(moved, 0, 0, Math.min(from, from + by));
    this.#bytes.copy(moved, from + by, from, used);
    this.#bytes = moved;
  }

  /** Writes the value of entry `i`, for which space must have been made. */
  #writeValue(i: number, item: KvItem): void {
    const [text, at] = [textOf(item), expiryOf(item)];
    const from = this.#valueStart(i);
    const bytes = this.#bytes;
    bytes[from] = at === null ? NO_EXPIRY : EXPIRES;
    if (at !== null) bytes.writeBigInt64LE(BigInt(at), from + 1);
    if (text.length < LONG_TEXT_BYTES) {
      writeText(bytes, text, from + (at === null ? PLAIN_HEAD_BYTES : EXPIRY_HEAD_BYTES));
      this.#longValues?.set(i, undefined);
    } else {
      this.#longValues ??= LongValues.none(this.#size);
      this.#longValues.set(i, text);
    }
  }
}

/**
 * Packs four characters of the key into a number, padding with zeros. Returns -1 if one of them is not
 * latin1.
 */
function packKeyHead(key: string, from: number): number {
  let head = 0;
  for (let i = from; i < from + KEY_HEAD_BYTES; i++) {
    const byte = i < key.length ? key.charCodeAt(i) : 0;
    if (byte > 0xff) return -1;
    head = (head << 8) | byte;
  }
  return head >>> 0;
}

/** Returns the bytes that a value takes in the block's buffer. */
function valueBytes(item: KvItem): number {
  const { length } = textOf(item);
  return (
    (expiryOf(item) === null ? PLAIN_HEAD_BYTES : EXPIRY_HEAD_BYTES) + (length < LONG_TEXT_BYTES ? length : 0)
  );
}

function concatText(head: Uint8Array, text: string): Uint8Array {
  const bytes = allocateUnpooled(head.length + text.length);
  copyBytes(head, 0, head.length, bytes, 0);
  writeText(bytes, text, head.length);
  return bytes;
}
