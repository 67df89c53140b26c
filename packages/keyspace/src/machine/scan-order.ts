import { crc32 } from './crc32.ts';
import { type HashMap, hashMap } from './ordered-map.ts';

/** Keys that were looked at, and the hash of the first that was not; null if there are no more. */
export interface ScanPage {
  readonly keys: readonly string[];
  readonly next: number | null;
}

/** Hashes are from 0 to this. */
export const MAX_HASH = 2 ** 32 - 1;
/** V8 keeps numbers of 32 bits without a box only if they have a sign. */
const MIDDLE = 2 ** 31;

/**
 * The keys in the order of their hashes. A number that a client can hold says where a scan goes on in it, whatever has come
 * and gone since, and says the same on every node. It is made little by little, in the order of the keys: those up to the last
 * that it has taken in are told when they come and go, and later ones it comes to by itself.
 */
export class ScanOrder {
  /** Few hashes have more than one key. */
  readonly #places: HashMap = hashMap();
  #upTo: string | null = null;
  #whole = false;

  /** True if all keys are in it. */
  get whole(): boolean {
    return this.#whole;
  }

  /** The last key that {@link grow} has added; null before the first. */
  get last(): string | null {
    return this.#upTo;
  }

  /** Takes in at most so many more of the keys that there are, which it is given in order from one on. */
  grow(keysFrom: (key: string | null) => Iterable<string>, most: number): void {
    let left = most;
    for (const key of keysFrom(this.#upTo)) {
      if (key === this.#upTo) continue;
      if (left === 0) return;
      left--;
      this.#upTo = key;
      this.#put(key);
    }
    this.#whole = true;
  }

  /** A key has come. */
  add(key: string): void {
    if (this.#reaches(key)) this.#put(key);
  }

  /** A key has gone. */
  remove(key: string): void {
    if (!this.#reaches(key)) return;
    const hash = hashOf(key);
    const rest = this.#at(hash).filter((each) => each !== key);
    const [only] = rest;
    if (only === undefined) this.#places.delete(hash);
    else this.#places.set(hash, rest.length === 1 ? only : rest);
  }

  /** Looks at so many keys from that hash on, or fewer if they are long, and at all of a hash. */
  page(from: number, count: number, maxBytes: number): ScanPage {
    const keys: string[] = [];
    let bytes = 0;
    for (const [hash, found] of this.#places.entries(from - MIDDLE)) {
      if (keys.length >= count || bytes >= maxBytes) return { keys, next: hash + MIDDLE };
      for (const key of typeof found === 'string' ? [found] : found) {
        keys.push(key);
        bytes += key.length;
      }
    }
    return { keys, next: null };
  }

  #reaches(key: string): boolean {
    return this.#whole || (this.#upTo !== null && key <= this.#upTo);
  }

  #put(key: string): void {
    const hash = hashOf(key);
    const others = this.#at(hash);
    this.#places.set(hash, others.length === 0 ? key : [...others, key]);
  }

  #at(hash: number): readonly string[] {
    const found = this.#places.get(hash);
    return typeof found === 'string' ? [found] : (found ?? []);
  }
}

/** It never changes: cursors go from a node to one with another program. */
function hashOf(key: string): number {
  return crc32(key) - MIDDLE;
}
