import type { ChunkName } from '@smalti/core';

/**
 * A value that would take more than this share of the cache is not kept, because it would evict too many
 * others.
 */
const MAX_VALUE_SHARE = 1 / 4;

interface Slot<T> {
  readonly name: ChunkName;
  readonly value: T;
  bytes: number;
  older: Slot<T> | null;
  newer: Slot<T> | null;
}

/** Keeps decoded chunks up to a total size, and evicts the least recently used. */
export class ChunkCache<T> {
  readonly #maxBytes: number;
  readonly #slots = new Map<ChunkName, Slot<T>>();
  #oldest: Slot<T> | null = null;
  #newest: Slot<T> | null = null;
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** The memory of the cached values, which never exceeds the limit. */
  get bytes(): number {
    return this.#bytes;
  }

  get(name: ChunkName): T | undefined {
    const slot = this.#slots.get(name);
    if (slot === undefined) return undefined;
    this.#unlink(slot);
    this.#link(slot);
    return slot.value;
  }

  /** Adds a value that is not cached yet. */
  add(name: ChunkName, value: T, bytes: number): void {
    if (bytes > this.#maxBytes * MAX_VALUE_SHARE) return;
    const slot = { name, value, bytes: 0, older: null, newer: null };
    this.#slots.set(name, slot);
    this.#link(slot);
    this.grow(name, value, bytes);
  }

  /** Records that `value` uses `bytes` more memory. Does nothing if that value is not cached. */
  grow(name: ChunkName, value: T, bytes: number): void {
    const slot = this.#slots.get(name);
    if (slot === undefined || slot.value !== value) return;
    slot.bytes += bytes;
    this.#bytes += bytes;
    while (this.#bytes > this.#maxBytes && this.#oldest !== null) {
      const oldest = this.#oldest;
      this.#unlink(oldest);
      this.#slots.delete(oldest.name);
      this.#bytes -= oldest.bytes;
    }
  }

  clear(): void {
    this.#slots.clear();
    this.#oldest = null;
    this.#newest = null;
    this.#bytes = 0;
  }

  #link(slot: Slot<T>): void {
    slot.older = this.#newest;
    slot.newer = null;
    if (this.#newest === null) this.#oldest = slot;
    else this.#newest.newer = slot;
    this.#newest = slot;
  }

  #unlink({ older, newer }: Slot<T>): void {
    if (older === null) this.#oldest = newer;
    else older.newer = newer;
    if (newer === null) this.#newest = older;
    else newer.older = older;
  }
}
