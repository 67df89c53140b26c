import type { SnapshotItem } from '@smalti/core';
import { isThere } from '../entries/open-collection.ts';
import { Shelf } from '../entries/shelf.ts';
import type { Content, Type } from '../entries/types.ts';
import { computeDigest } from '../inspect/digest.ts';
import { inSlices } from '../inspect/in-slices.ts';
import { CollectionWalk } from '../items/collection-walk.ts';
import { isLive, type KvItem, textOf } from './item.ts';
import type { OrderedMap } from './ordered-map.ts';

/** The state of the machine at one moment. */
export class KvCapture {
  /** The string at each key, in the unsigned byte order of the keys: also what has expired and is not removed yet. */
  readonly items: OrderedMap;
  /** Group time in milliseconds. */
  readonly time: number;
  /** What is at the other keys. */
  readonly collections: Shelf;
  /** Locks and queues of work. */
  readonly system: Shelf;

  /** @param items belongs to the capture from now on, as the others do. @param time is the group time. */
  constructor(items: OrderedMap, time: number, collections = new Shelf(), system = new Shelf()) {
    this.items = items;
    this.time = time;
    this.collections = collections;
    this.system = system;
  }

  /** Releases the capture, which may not be used afterwards. Until all are released, the machine copies strings to overwrite them. */
  release(): void {
    this.items.release();
  }

  /** Keys and strings, in the unsigned byte order of the keys. */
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

  /** True unless it has expired. */
  holds(item: KvItem): boolean {
    return isLive(item, this.time);
  }

  /** All keys: first those of strings, in their order, and then those of collections, in theirs. */
  *keys(): IterableIterator<string> {
    for (const [key, item] of this.items.entries()) if (this.holds(item)) yield key;
    for (const [key, collection] of this.collections.from()) if (isThere(collection, this.time)) yield key;
  }

  /** What is at a key, if that is no string, to be looked through at leisure: it stays as it is. */
  collection(key: string): { readonly type: Type; readonly content: Content } | null {
    const found = this.collections.get(key);
    if (found === undefined || !isThere(found, this.time)) return null;
    return { type: found.type, content: this.collections.open(found.type, found, this.time) };
  }

  /** All collections as items of a snapshot, in their order. */
  *collectionItems(): IterableIterator<SnapshotItem> {
    const walk = new CollectionWalk(this.collections, this.system);
    for (let item = walk.next(); item !== null; item = walk.next()) yield item;
  }

  /** Calls `visit` with each key in the order of `keys()`, until it returns false. Yields to the event loop every few milliseconds. */
  async eachKey(visit: (key: string) => boolean): Promise<void> {
    await inSlices(this.keys(), (key) => (visit(key) ? 'next' : 'enough'));
  }

  /**
   * Returns the SHA-256 of all items in order, in hex. Yields to the event loop every few milliseconds. Needs `node:crypto`.
   *
   * A string is hashed as the lengths of its key and value (4 bytes each, little-endian), its expiry in group time (8 bytes, -1 for
   * none), the key and the value. An expired string counts until it is removed. Collections follow as snapshot items, each preceded
   * by the lengths of its key and value.
   *
   * @throws the signal's reason, if it is aborted.
   */
  digest(signal?: AbortSignal): Promise<string> {
    return computeDigest(this.items.entries(), this.collectionItems(), signal);
  }
}
