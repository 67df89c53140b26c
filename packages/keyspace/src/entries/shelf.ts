import { type DeadlineSet, deadlineSet, type MapOf, mapOf } from '../machine/ordered-map.ts';
import { type Collection, collectionMemory } from './collection.ts';
import { OpenCollection } from './open-collection.ts';
import type { Type } from './types.ts';

/** The collections of a database, in the byte order of their keys. */
export class Shelf {
  readonly #records: MapOf<Collection>;
  /** Hashes with fields that expire, by the first of these. */
  readonly #expiring: DeadlineSet;
  #era: object = {};
  #memory: number;
  #length: number;

  constructor(records: MapOf<Collection> = mapOf(), expiring = deadlineSet(), memory = 0, length = 0) {
    this.#records = records;
    this.#expiring = expiring;
    this.#memory = memory;
    this.#length = length;
  }

  /** How many there are. */
  get size(): number {
    return this.#records.size;
  }

  /** Memory that they take, in bytes, about. */
  get memory(): number {
    return this.#memory;
  }

  /** How many items of a snapshot they are: one each, and one for each of their entries. */
  get length(): number {
    return this.#length;
  }

  /** The hash whose field expires first, and when that is. */
  get firstExpiring(): ReturnType<DeadlineSet['minKey']> {
    return this.#expiring.minKey();
  }

  get(key: string): Collection | undefined {
    return this.#records.get(key);
  }

  /** Their keys, from that one on, or from the first. */
  keys(from?: string): IterableIterator<string> {
    return this.#records.keys(from);
  }

  /** From that key on, or from the first. */
  from(key?: string): IterableIterator<[string, Collection]> {
    return this.#records.entries(key);
  }

  /** To look at what is there, or to make another of it. */
  open(type: Type, found: Collection | null, time: number): OpenCollection {
    return new OpenCollection(type, found, time, this.#era);
  }

  /** Puts a collection at the key; null for none. */
  set(key: string, collection: Collection | null): void {
    const before = this.#records.get(key);
    if (before !== undefined) this.#count(key, before, -1);
    if (collection === null) {
      this.#records.delete(key);
    } else {
      this.#records.set(key, collection);
      this.#count(key, collection, 1);
    }
  }

  /** Trees that are here belong to somebody else, too, from now on: whoever writes in one makes a copy first. */
  share(): void {
    this.#era = {};
  }

  /** The same collections, held still: what is changed here does not reach them, nor the other way round. */
  clone(): Shelf {
    this.share();
    return new Shelf(this.#records.clone(), this.#expiring.clone(), this.#memory, this.#length);
  }

  #count(key: string, collection: Collection, sign: 1 | -1): void {
    this.#memory += sign * collectionMemory(key, collection);
    this.#length += sign * (1 + collection.size);
    const { nextExpiry: at } = collection;
    if (at === null) return;
    if (sign === 1) this.#expiring.set({ at, key }, undefined);
    else this.#expiring.delete({ at, key });
  }
}
