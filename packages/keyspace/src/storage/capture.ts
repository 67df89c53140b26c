import type { SnapshotItem } from '@smalti/core';
import { CollectionStore } from './entries/collection-store.ts';
import { isUnexpired } from './entries/open-collection.ts';
import type { Content, Type } from './entries/types.ts';
import { computeDigest } from './inspect/digest.ts';
import { inSlices } from './inspect/in-slices.ts';
import { laterSections } from './items/sections.ts';
import type { OrderedMap } from './ordered-map.ts';
import type { StateContent } from './state.ts';
import { isLive, type KvItem, textOf } from './values/item.ts';

/**
 * A snapshot of the keyspace at one moment. The methods that read keys see only one database. Only the digest
 * covers all databases.
 */
export class KvCapture {
  /**
   * The strings, in the unsigned byte order of their keys. This includes expired strings that are not removed
   * yet.
   */
  readonly items: OrderedMap;
  /** Group time in milliseconds. */
  readonly time: number;
  /** The keys that hold collections. */
  readonly collections: CollectionStore;
  /** Locks and job queues. */
  readonly system: CollectionStore;
  readonly #others: ReadonlyMap<number, StateContent>;

  /**
   * @param items is owned by this snapshot from now on, as are `collections`, `system` and `others`.
   * @param time is the group time.
   * @param others holds databases 1 to 15.
   */
  constructor(
    items: OrderedMap,
    time: number,
    collections = new CollectionStore(),
    system = new CollectionStore(),
    others: ReadonlyMap<number, StateContent> = new Map(),
  ) {
    this.#others = others;
    this.items = items;
    this.time = time;
    this.collections = collections;
    this.system = system;
  }

  /**
   * Releases this state snapshot, which may not be used afterwards. Until all snapshots are released, the
   * state machine must copy string data on write, instead of overwriting it in place.
   */
  release(): void {
    this.items.release();
    for (const { items } of this.#others.values()) items.release();
  }

  /** Yields each key that holds a string, with that string, in the unsigned byte order of the keys. */
  *entries(): IterableIterator<[string, string]> {
    for (const [key, item] of this.items.entries()) {
      if (this.holds(item)) yield [key, textOf(item)];
    }
  }

  /** Returns the string at the key; undefined if the key is absent or holds a collection. */
  item(key: string): KvItem | undefined {
    const item = this.items.get(key);
    return item !== undefined && this.holds(item) ? item : undefined;
  }

  /** Returns true unless the item has expired. */
  holds(item: KvItem): boolean {
    return isLive(item, this.time);
  }

  /** Yields all keys: first those of strings in order, and then those of collections in order. */
  *keys(): IterableIterator<string> {
    for (const [key, item] of this.items.entries()) if (this.holds(item)) yield key;
    for (const [key, collection] of this.collections.from())
      if (isUnexpired(collection, this.time)) yield key;
  }

  /**
   * Returns the collection at the key, or null. Later writes do not change it, so it can be read
   * incrementally.
   */
  collection(key: string): { readonly type: Type; readonly content: Content } | null {
    const found = this.collections.get(key);
    if (found === undefined || !isUnexpired(found, this.time)) return null;
    return { type: found.type, content: this.collections.open(found.type, found, this.time) };
  }

  /**
   * Yields the snapshot items that follow the strings of database 0, in order: the collections, and then the
   * other databases.
   */
  *collectionItems(): IterableIterator<SnapshotItem> {
    for (const section of laterSections(this.collections, this.system, this.#others)) {
      for (let at = 0; at < section.length; at++) {
        const found: SnapshotItem[] = [];
        section.read(at, at + 1, found);
        yield* found;
      }
    }
  }

  /**
   * Calls `visit` with each key in the order of `keys()`, until it returns false. Yields to the event loop
   * every few milliseconds.
   */
  async eachKey(visit: (key: string) => boolean): Promise<void> {
    await inSlices(this.keys(), (key) => (visit(key) ? 'next' : 'enough'));
  }

  /**
   * Returns the SHA-256 of all items in order, in hex. Yields to the event loop every few milliseconds. Needs
   * `node:crypto`.
   *
   * A string is hashed as the lengths of its key and value (4 bytes each, little-endian), its expiry in group
   * time (8 bytes, -1 for none), the key and the value. An expired string counts until it is removed.
   * Collections and the other databases follow as snapshot items, each preceded by the lengths of its key and
   * value.
   *
   * @throws the signal's reason, if it is aborted.
   */
  digest(signal?: AbortSignal): Promise<string> {
    return computeDigest(this.items.entries(), this.collectionItems(), signal);
  }
}
