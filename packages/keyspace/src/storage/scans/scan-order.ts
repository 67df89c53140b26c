import { crc32OfLatin1 } from '@smalti/core/internal';

/** The examined keys, and the hash at which to continue; `next` is null if there are no more keys. */
export interface ScanPage {
  readonly keys: readonly string[];
  readonly next: number | null;
}

/** A key with its hash. */
export type HashedKey = readonly [hash: number, key: string];

/** The largest hash; the smallest is 0. */
export const MAX_HASH = 2 ** 32 - 1;
/** The table has one bucket for this many slots. */
const SLOTS_PER_BUCKET = 4;
const MIN_SLOTS = 8;
/**
 * The table shrinks once it has this many slots for each key, so that a page never passes over many empty
 * buckets.
 */
const MAX_SLOTS_PER_KEY = 8;
const NO_SLOT = -1;
/** Skipping this many absent keys counts as examining one key. */
const SKIPS_PER_KEY = 64;

/**
 * An index of keys by hash. A numeric cursor identifies the same position on every node, regardless of which
 * keys were added or removed in the meantime.
 *
 * It is a chained hash table whose buckets are chosen by the highest bits of a hash, so the buckets are in
 * the order of the hashes.
 */
export class ScanOrder {
  /** The key in each slot, its hash, and the next slot of its bucket. The used slots have no gaps. */
  readonly #keys: string[] = [];
  #hashes = new Uint32Array(0);
  #nextSlots = new Int32Array(0);
  /** The first slot of each bucket. */
  #bucketHeads = new Int32Array(0);
  /** Shifting a hash right by this many bits gives its bucket. */
  #bucketShift = 0;

  /** Adds a key that is not in the index. */
  add(key: string): void {
    const slot = this.#keys.length;
    if (slot === this.#hashes.length) this.#resize(Math.max(MIN_SLOTS, 2 * slot));
    this.#keys.push(key);
    this.#hashes[slot] = hashOf(key);
    this.#link(slot);
  }

  /** Removes the key if it is in the index. */
  remove(key: string): void {
    const [keys, hashes, hash] = [this.#keys, this.#hashes, hashOf(key)];
    let slot = this.#bucketHeads[hash >>> this.#bucketShift] ?? NO_SLOT;
    while (slot !== NO_SLOT && (hashes[slot] !== hash || keys[slot] !== key))
      slot = this.#nextSlots[slot] as number;
    if (slot === NO_SLOT) return;
    this.#unlink(slot);
    const last = keys.length - 1;
    if (slot !== last) {
      this.#unlink(last);
      keys[slot] = keys[last] as string;
      hashes[slot] = hashes[last] as number;
      this.#link(slot);
    }
    keys.pop();
    if (hashes.length > Math.max(MIN_SLOTS, last * MAX_SLOTS_PER_KEY)) this.#resize(hashes.length / 2);
  }

  /**
   * Iterates in the order of {@link compareHashed}, starting at the hash `from`. The index must not be
   * modified meanwhile.
   */
  *entries(from: number): IterableIterator<HashedKey> {
    for (let bucket = from >>> this.#bucketShift; bucket < this.#bucketHeads.length; bucket++) {
      const found: HashedKey[] = [];
      for (
        let slot = this.#bucketHeads[bucket] as number;
        slot !== NO_SLOT;
        slot = this.#nextSlots[slot] as number
      ) {
        const hash = this.#hashes[slot] as number;
        if (hash >= from) found.push([hash, this.#keys[slot] as string]);
      }
      yield* found.sort(compareHashed);
    }
  }

  #link(slot: number): void {
    const bucket = (this.#hashes[slot] as number) >>> this.#bucketShift;
    this.#nextSlots[slot] = this.#bucketHeads[bucket] as number;
    this.#bucketHeads[bucket] = slot;
  }

  #unlink(slot: number): void {
    let [links, at] = [this.#bucketHeads, (this.#hashes[slot] as number) >>> this.#bucketShift];
    while (links[at] !== slot) [links, at] = [this.#nextSlots, links[at] as number];
    links[at] = this.#nextSlots[slot] as number;
  }

  /** @param slots a power of two. */
  #resize(slots: number): void {
    const used = this.#hashes.subarray(0, this.#keys.length);
    this.#hashes = new Uint32Array(slots);
    this.#hashes.set(used);
    this.#nextSlots = new Int32Array(slots);
    this.#bucketHeads = new Int32Array(slots / SLOTS_PER_BUCKET).fill(NO_SLOT);
    this.#bucketShift = Math.clz32(this.#bucketHeads.length) + 1;
    for (let slot = 0; slot < used.length; slot++) this.#link(slot);
  }
}

/** Orders by hash, and then by key. */
export function compareHashed([hash, key]: HashedKey, [otherHash, otherKey]: HashedKey): number {
  return hash - otherHash || (key < otherKey ? -1 : Number(key > otherKey));
}

/**
 * Returns the first `count` keys that exist, or fewer if they are long. Keys with the same hash are never
 * split across pages.
 */
export function scanPage(
  entries: Iterable<HashedKey>,
  count: number,
  maxBytes: number,
  exists: (key: string) => boolean = () => true,
): ScanPage {
  const keys: string[] = [];
  let [examined, bytes, lastHash] = [0, 0, -1];
  for (const [hash, key] of entries) {
    const isThere = exists(key);
    const isFull = bytes >= maxBytes || examined >= (isThere ? count : 2 * count);
    if (isFull && hash !== lastHash) return { keys, next: hash };
    if (isThere) keys.push(key);
    examined += isThere ? 1 : 1 / SKIPS_PER_KEY;
    bytes += key.length;
    lastHash = hash;
  }
  return { keys, next: null };
}

/**
 * This function must never change, because clients pass cursors between nodes that run different releases.
 */
function hashOf(key: string): number {
  return crc32OfLatin1(key);
}
