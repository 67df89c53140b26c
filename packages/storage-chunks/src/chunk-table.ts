import { type ChunkName, toHex } from '@smalti/core';

/** The number of leading bits of a name that select its shard. */
const SHARD_BITS = 8;
const NAME_DIGITS = 64;
const WORD_DIGITS = 8;
const NAME_WORDS = NAME_DIGITS / WORD_DIGITS;
const SLAB_BITS = 9;
const SLAB_ROWS = 1 << SLAB_BITS;
const INITIAL_SLOTS = 8;
/** The slots shared by all empty shards. This array is never written. */
const NO_SLOTS = new Uint32Array(1);

/** A handle for a chunk's data. It is valid until the chunk is removed, and is then reused. */
export type Row = number;

/** A chunk's name as {@link NAME_WORDS} big-endian integers. */
export type NameWords = Uint32Array;

/** A list that takes four bytes for each row, outside the V8 heap, and copies nothing when it grows. */
export class RowList {
  readonly #blocks: Uint32Array[] = [];
  #length = 0;

  get length(): number {
    return this.#length;
  }

  /** Returns the row at a position below `length`. */
  get(at: number): Row {
    return (this.#blocks[at >>> SLAB_BITS] as Uint32Array)[at & (SLAB_ROWS - 1)] as Row;
  }

  push(row: Row): void {
    const at = this.#length++;
    if (at >>> SLAB_BITS === this.#blocks.length) this.#blocks.push(new Uint32Array(SLAB_ROWS));
    (this.#blocks[at >>> SLAB_BITS] as Uint32Array)[at & (SLAB_ROWS - 1)] = row;
  }

  pop(): Row | undefined {
    return this.#length === 0 ? undefined : this.get(--this.#length);
  }

  *[Symbol.iterator](): IterableIterator<Row> {
    for (let at = 0; at < this.#length; at++) yield this.get(at);
  }
}

/**
 * A compact hash table from chunk names to a few unsigned 32-bit integers. A large state has millions of
 * chunks, and an object and a string for each would take four times the memory. Here a chunk takes one row in
 * a slab of integers, plus about eight bytes for lookup.
 *
 * Rows never move, so growing the table copies no rows. Lookup uses open addressing in many small shards,
 * because a shard that grows is rehashed all at once. Memory use is determined by the peak number of chunks.
 */
export class ChunkTable {
  readonly #wordsPerRow: number;
  readonly #slabs: Uint32Array[] = [];
  /** Each slot holds its row number plus one, or 0 if it is empty. */
  readonly #shards: Uint32Array[] = Array.from({ length: 1 << SHARD_BITS }, () => NO_SLOTS);
  readonly #shardSizes = new Uint32Array(1 << SHARD_BITS);
  readonly #freeRows = new RowList();
  /** The name that was parsed last. */
  readonly #parsed: NameWords = new Uint32Array(NAME_WORDS);
  #rowCount = 0;

  /** @param columns the number of integers stored with each chunk. */
  constructor(columns: number) {
    this.#wordsPerRow = NAME_WORDS + columns;
  }

  /** An exclusive upper bound on row numbers. Some rows below it may be unused. */
  get rows(): number {
    return this.#rowCount;
  }

  find(name: ChunkName): Row | null {
    return parseName(name, this.#parsed) ? this.findWords(this.#parsed) : null;
  }

  /** Finds the name whose bytes start at `offset`. */
  findAt(bytes: Uint8Array, offset: number): Row | null {
    for (let word = 0, at = offset; word < NAME_WORDS; word++) {
      let value = 0;
      for (const end = at + WORD_DIGITS / 2; at < end; at++) value = (value << 8) | (bytes[at] as number);
      this.#parsed[word] = value;
    }
    return this.findWords(this.#parsed);
  }

  findWords(name: NameWords): Row | null {
    const head = name[0] as number;
    const slots = this.#shards[shardOf(head)] as Uint32Array;
    const mask = slots.length - 1;
    for (let slot = head & mask; ; slot = (slot + 1) & mask) {
      const row = (slots[slot] as number) - 1;
      if (row < 0) return null;
      if (this.#readWord(row, 0) === head && this.#hasName(row, name)) return row;
    }
  }

  /** Adds a name that is not in the table yet, with all columns set to 0. */
  add(name: ChunkName): Row {
    parseName(name, this.#parsed);
    return this.addWords(this.#parsed);
  }

  addWords(name: NameWords): Row {
    const row = this.#freeRows.pop() ?? this.#newRow();
    const slab = this.#slabs[row >>> SLAB_BITS] as Uint32Array;
    const from = (row & (SLAB_ROWS - 1)) * this.#wordsPerRow;
    for (let i = 0; i < NAME_WORDS; i++) slab[from + i] = name[i] as number;
    for (let i = NAME_WORDS; i < this.#wordsPerRow; i++) slab[from + i] = 0;
    const shard = shardOf(this.#readWord(row, 0));
    const size = (this.#shardSizes[shard] as number) + 1;
    this.#shardSizes[shard] = size;
    this.#insertRow(this.#growShard(shard, size), row);
    return row;
  }

  /**
   * Sizes the shards for `count` names in all. That saves rehashing and collisions, which cost a CPU cache
   * miss for each row.
   */
  reserve(count: number): void {
    for (const shard of this.#shards.keys()) this.#growShard(shard, count >>> SHARD_BITS);
  }

  /** Returns the slots of a shard, after enlarging them if `size` names would fill more than two thirds. */
  #growShard(shard: number, size: number): Uint32Array {
    const old = this.#shards[shard] as Uint32Array;
    if (3 * size <= 2 * old.length) return old;
    let length = INITIAL_SLOTS;
    while (3 * size > 2 * length) length *= 2;
    const slots = new Uint32Array(length);
    this.#shards[shard] = slots;
    for (const held of old) if (held > 0) this.#insertRow(slots, held - 1);
    return slots;
  }

  /** Removes a row that is in use. Its columns keep their values until the row is reused. */
  remove(row: Row): void {
    const shard = shardOf(this.#readWord(row, 0));
    const slots = this.#shards[shard] as Uint32Array;
    const mask = slots.length - 1;
    let hole = this.#homeSlot(row, mask);
    while (slots[hole] !== row + 1) hole = (hole + 1) & mask;
    // Backward-shift deletion: move up the later entries that the hole would make unreachable.
    for (let slot = (hole + 1) & mask; slots[slot] !== 0; slot = (slot + 1) & mask) {
      const held = slots[slot] as number;
      const distance = (slot - this.#homeSlot(held - 1, mask)) & mask;
      if (distance < ((slot - hole) & mask)) continue;
      slots[hole] = held;
      hole = slot;
    }
    slots[hole] = 0;
    this.#shardSizes[shard] = (this.#shardSizes[shard] as number) - 1;
    this.#freeRows.push(row);
  }

  nameOf(row: Row): ChunkName {
    const bytes = new DataView(new ArrayBuffer(NAME_DIGITS / 2));
    for (let i = 0; i < NAME_WORDS; i++) bytes.setUint32(4 * i, this.#readWord(row, i));
    return toHex(new Uint8Array(bytes.buffer)) as ChunkName;
  }

  get(row: Row, column: number): number {
    return this.#readWord(row, NAME_WORDS + column);
  }

  set(row: Row, column: number, value: number): void {
    const slab = this.#slabs[row >>> SLAB_BITS] as Uint32Array;
    slab[(row & (SLAB_ROWS - 1)) * this.#wordsPerRow + NAME_WORDS + column] = value;
  }

  #newRow(): Row {
    const row = this.#rowCount;
    if (row >>> SLAB_BITS === this.#slabs.length)
      this.#slabs.push(new Uint32Array(SLAB_ROWS * this.#wordsPerRow));
    this.#rowCount += 1;
    return row;
  }

  #readWord(row: Row, at: number): number {
    const slab = this.#slabs[row >>> SLAB_BITS] as Uint32Array;
    return slab[(row & (SLAB_ROWS - 1)) * this.#wordsPerRow + at] as number;
  }

  #hasName(row: Row, name: NameWords): boolean {
    for (let i = 1; i < NAME_WORDS; i++) if (this.#readWord(row, i) !== name[i]) return false;
    return true;
  }

  #insertRow(slots: Uint32Array, row: Row): void {
    const mask = slots.length - 1;
    let slot = this.#homeSlot(row, mask);
    while (slots[slot] !== 0) slot = (slot + 1) & mask;
    slots[slot] = row + 1;
  }

  /** Returns the slot at which probing for the row starts. */
  #homeSlot(row: Row, mask: number): number {
    return this.#readWord(row, 0) & mask;
  }
}

function shardOf(head: number): number {
  return head >>> (32 - SHARD_BITS);
}

/** The value of each lower-case hex digit by character code, and -1 for other characters. */
const HEX_VALUES = Int8Array.from({ length: 128 }, (_, code) =>
  '0123456789abcdef'.indexOf(String.fromCharCode(code)),
);

/** Parses a name into `words`. Returns false if the name is invalid. */
function parseName(name: ChunkName, words: NameWords): boolean {
  if (name.length !== NAME_DIGITS) return false;
  let all = 0;
  for (let word = 0, at = 0; word < NAME_WORDS; word++) {
    let value = 0;
    for (const end = at + WORD_DIGITS; at < end; at++) {
      const digit = HEX_VALUES[name.charCodeAt(at)] ?? -1;
      value = (value << 4) | digit;
      all |= digit;
    }
    words[word] = value;
  }
  return all >= 0;
}
