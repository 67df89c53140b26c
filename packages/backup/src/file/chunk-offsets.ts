import type { ChunkName } from '@smalti/core';

/**
 * How many hex digits of each chunk name are stored: 52 bits, which fit in a double. A match is confirmed by
 * reading the chunk.
 */
const NAME_PREFIX_DIGITS = 13;
const INITIAL_SLOTS = 1024;

/**
 * A hash table from chunk names to file offsets, at about 24 bytes per chunk. It stores only a prefix of each
 * name, so a lookup gives candidates, which the caller must read and hash.
 */
export class ChunkOffsets {
  #namePrefixes = new Float64Array(INITIAL_SLOTS);
  /**
   * Each slot holds a record's file offset, which is never 0, or 0 if the slot is free. The offset is negated
   * once the chunk is marked as reachable.
   */
  #offsets = new Float64Array(INITIAL_SLOTS);
  #size = 0;
  #markedCount = 0;

  /** The number of distinct chunks. */
  get size(): number {
    return this.#size;
  }

  /** The number of chunks that are marked as reachable from the root. */
  get marked(): number {
    return this.#markedCount;
  }

  add(name: ChunkName, offset: number): void {
    if (this.#size * 4 > this.#namePrefixes.length * 3) this.#grow();
    this.#put(namePrefixOf(name), offset);
    this.#size += 1;
  }

  /** Yields the slots that may hold the chunk. */
  *slots(name: ChunkName): Generator<number, void> {
    const tag = namePrefixOf(name);
    const mask = this.#namePrefixes.length - 1;
    for (let slot = tag % this.#namePrefixes.length; this.#offsets[slot] !== 0; slot = (slot + 1) & mask) {
      if (this.#namePrefixes[slot] === tag) yield slot;
    }
  }

  offsetAt(slot: number): number {
    return Math.abs(this.#offsets[slot] as number);
  }

  /** Marks the slot's chunk as reachable from the root. */
  mark(slot: number): void {
    const offset = this.#offsets[slot] as number;
    if (offset < 0) return;
    this.#offsets[slot] = -offset;
    this.#markedCount += 1;
  }

  #put(tag: number, offset: number): void {
    const mask = this.#namePrefixes.length - 1;
    let slot = tag % this.#namePrefixes.length;
    while (this.#offsets[slot] !== 0) slot = (slot + 1) & mask;
    this.#namePrefixes[slot] = tag;
    this.#offsets[slot] = offset;
  }

  #grow(): void {
    const [tags, offsets] = [this.#namePrefixes, this.#offsets];
    this.#namePrefixes = new Float64Array(tags.length * 2);
    this.#offsets = new Float64Array(tags.length * 2);
    for (const [slot, offset] of offsets.entries()) if (offset !== 0) this.#put(tags[slot] as number, offset);
  }
}

function namePrefixOf(name: ChunkName): number {
  return Number.parseInt(name.slice(0, NAME_PREFIX_DIGITS), 16);
}
