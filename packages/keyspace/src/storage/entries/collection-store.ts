import { DeadlineLoader } from '../items/deadline-loader.ts';
import { createDeadlineSet, createMap, type DeadlineSet, type MapOf } from '../ordered-map.ts';
import { leavesOf } from '../tree/index.ts';
import { type Collection, collectionMemory, expiryMemory } from './collection.ts';
import { OpenCollection } from './open-collection.ts';
import type { Type } from './types.ts';

/** Consecutive collections and their keys. The arrays may be longer than `size`. */
export interface CollectionLeaf {
  readonly size: number;
  readonly keys: readonly string[];
  readonly items: readonly Collection[];
}

/** The collections of a database, in the byte order of their keys. */
export class CollectionStore {
  readonly #records: MapOf<Collection>;
  /** The hashes that have expiring fields, ordered by their earliest expiry. */
  readonly #expiries: DeadlineSet;
  #generation: object = {};
  #bytes: number;
  #itemCount: number;

  constructor(
    records: MapOf<Collection> = createMap(),
    expiring = createDeadlineSet(),
    memory = 0,
    length = 0,
  ) {
    this.#records = records;
    this.#expiries = expiring;
    this.#bytes = memory;
    this.#itemCount = length;
  }

  /** The number of collections. */
  get size(): number {
    return this.#records.size;
  }

  /** The estimated memory of all collections, in bytes. */
  get memory(): number {
    return this.#bytes;
  }

  /** The number of snapshot items: one for each collection, and one for each of its entries. */
  get length(): number {
    return this.#itemCount;
  }

  /** The number of hashes that have expiring fields. */
  get expiringHashes(): number {
    return this.#expiries.size;
  }

  /** The hash whose field expires first, and the time of that expiry. */
  get firstExpiring(): ReturnType<DeadlineSet['minKey']> {
    return this.#expiries.minKey();
  }

  get(key: string): Collection | undefined {
    return this.#records.get(key);
  }

  /** Iterates over the keys, starting at `from` or at the first. */
  keys(from?: string): IterableIterator<string> {
    return this.#records.keys(from);
  }

  /** Returns the key at the zero-based `rank`. */
  keyAt(rank: number): string | undefined {
    return this.#records.at(rank)?.[0];
  }

  /** Iterates over the collections, starting at `key` or at the first. */
  from(key?: string): IterableIterator<[string, Collection]> {
    return this.#records.entries(key);
  }

  /** Iterates over the leaves of the key tree. The store must not be written meanwhile. */
  leaves(): IterableIterator<CollectionLeaf, undefined> {
    return leavesOf(this.#records);
  }

  /** Opens a collection for reading, or for building its next version. */
  open(type: Type, found: Collection | null, time: number): OpenCollection {
    return new OpenCollection(type, found, time, this.#generation);
  }

  /** Stores a collection at the key; null removes it. Returns the previous one. */
  set(key: string, collection: Collection | null): Collection | undefined {
    const before = collection === null ? this.#records.delete(key) : this.#records.set(key, collection);
    if (before !== undefined) this.#accountFor(key, before, -1);
    if (collection !== null) this.#accountFor(key, collection, 1);
    return before;
  }

  /** Returns a loader for the index of hashes with expiring fields. See {@link append}. */
  fieldExpiryLoader(): DeadlineLoader {
    return new DeadlineLoader(this.#expiries);
  }

  /**
   * Like {@link set}, and faster for a key that sorts after all others. The store is complete only once the
   * loader has finished.
   */
  append(key: string, collection: Collection, fieldExpiries: DeadlineLoader): void {
    if (this.#records.append(key, collection)) {
      this.#adjustTotals(key, collection, 1);
      if (collection.nextExpiry !== null) fieldExpiries.add(key, collection.nextExpiry);
    } else {
      while (!fieldExpiries.finish());
      this.set(key, collection);
    }
  }

  /** Marks all current trees as shared, so that the next write to a tree copies it first. */
  share(): void {
    this.#generation = {};
  }

  /** Returns a copy-on-write clone. Changes to either side do not affect the other. */
  clone(): CollectionStore {
    this.share();
    return new CollectionStore(this.#records.clone(), this.#expiries.clone(), this.#bytes, this.#itemCount);
  }

  #adjustTotals(key: string, collection: Collection, sign: 1 | -1): void {
    this.#bytes += sign * (collectionMemory(key, collection) + expiryMemory(key, collection));
    this.#itemCount += sign * (1 + collection.size);
  }

  #accountFor(key: string, collection: Collection, sign: 1 | -1): void {
    this.#adjustTotals(key, collection, sign);
    const { nextExpiry: at } = collection;
    if (at === null) return;
    if (sign === 1) this.#expiries.set({ at, key }, undefined);
    else this.#expiries.delete({ at, key });
  }
}
