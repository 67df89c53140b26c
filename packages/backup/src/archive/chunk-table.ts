import type { ChunkName } from '@smalti/core';

/**
 * A row holds the chunk's name in eight 32-bit words, and then the pack's number, the offset and the length.
 * A length of 0 marks a free row.
 */
const NAME_WORDS = 8;
const ROW_WORDS = NAME_WORDS + 3;
const INITIAL_ROWS = 256;
/** The top bit of the pack's number is the chunk's mark. */
const MARK_BIT = 0x8000_0000;

/** Where a chunk is stored. */
export interface ChunkLocation {
  /** The number that the table's owner gave the pack. */
  readonly pack: number;
  readonly offset: number;
  readonly length: number;
}

/**
 * A hash table from chunk names to chunk locations, at about 80 bytes per chunk. It stores whole names,
 * because an upload trusts a match without reading the chunk.
 */
export class ChunkTable {
  #rows = new Uint32Array(INITIAL_ROWS * ROW_WORDS);
  #size = 0;
  readonly #scratchRow = new Uint32Array(ROW_WORDS);

  get(name: ChunkName): ChunkLocation | null {
    const at = this.#findRow(this.#parseName(name)) + NAME_WORDS;
    const length = this.#rows[at + 2] as number;
    return length === 0
      ? null
      : { pack: (this.#rows[at] as number) & ~MARK_BIT, offset: this.#rows[at + 1] as number, length };
  }

  /** Adds a chunk's location. If the chunk is already in the table, its earlier location is kept. */
  add(name: ChunkName, { pack, offset, length }: ChunkLocation, isMarked: boolean): void {
    if (this.#size * ROW_WORDS * 4 > this.#rows.length * 3) this.#grow();
    this.#parseName(name).set([isMarked ? pack | MARK_BIT : pack, offset, length], NAME_WORDS);
    this.#insert(this.#scratchRow);
  }

  /** Marks a chunk, and returns the number of its pack. Returns null if the table lacks the chunk. */
  mark(name: ChunkName): number | null {
    const at = this.#findRow(this.#parseName(name)) + NAME_WORDS;
    if (this.#rows[at + 2] === 0) return null;
    const word = this.#rows[at] as number;
    this.#rows[at] = word | MARK_BIT;
    return word & ~MARK_BIT;
  }

  isMarked(name: ChunkName): boolean {
    return (this.#rows[this.#findRow(this.#parseName(name)) + NAME_WORDS] as number) >= MARK_BIT;
  }

  clearMarks(): void {
    const rows = this.#rows;
    for (let at = NAME_WORDS; at < rows.length; at += ROW_WORDS) rows[at] = (rows[at] as number) & ~MARK_BIT;
  }

  #parseName(name: ChunkName): Uint32Array {
    for (let i = 0; i < NAME_WORDS; i++)
      this.#scratchRow[i] = Number.parseInt(name.slice(8 * i, 8 * i + 8), 16);
    return this.#scratchRow;
  }

  /** Returns the position of the row with this name, or of the free row where it belongs. */
  #findRow(row: Uint32Array): number {
    const rows = this.#rows;
    for (let at = ((row[0] as number) * ROW_WORDS) % rows.length; ; at = (at + ROW_WORDS) % rows.length) {
      if (rows[at + ROW_WORDS - 1] === 0) return at;
      let equal = 0;
      while (equal < NAME_WORDS && rows[at + equal] === row[equal]) equal += 1;
      if (equal === NAME_WORDS) return at;
    }
  }

  #insert(row: Uint32Array): void {
    const at = this.#findRow(row);
    if (this.#rows[at + ROW_WORDS - 1] !== 0) return;
    this.#rows.set(row, at);
    this.#size += 1;
  }

  #grow(): void {
    const old = this.#rows;
    this.#rows = new Uint32Array(2 * old.length);
    this.#size = 0;
    for (let at = 0; at < old.length; at += ROW_WORDS) {
      if (old[at + ROW_WORDS - 1] !== 0) this.#insert(old.subarray(at, at + ROW_WORDS));
    }
  }
}
