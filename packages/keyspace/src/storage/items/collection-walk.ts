import type { SnapshotItem } from '@smalti/core';
import { DATA_TYPES } from '../data-types.ts';
import type { Collection } from '../entries/collection.ts';
import type { CollectionLeaf, CollectionStore } from '../entries/collection-store.ts';
import { entriesOf } from '../entries/open-collection.ts';
import type { Entry } from '../entries/types.ts';
import { Latin1Writer } from '../values/latin1-bytes.ts';
import { entryPrefix, headKey } from './collection-key.ts';
import { countItemsInLeaf } from './collection-spans.ts';
import { concatLatin1 } from './value.ts';

/** The walk's position within the current collection. */
interface WalkPosition {
  readonly head: string;
  readonly collection: Collection;
  /** The number of the collection's items already consumed. */
  done: number;
  /** Iterates over the remaining entries. Null before the first entry, and after a skip. */
  rest: Iterator<Entry> | null;
}

/** Produces the snapshot items of a database's collections, in order. */
export class CollectionWalk {
  readonly #section: string;
  readonly #leaves: Iterator<CollectionLeaf, undefined>;
  #leaf: CollectionLeaf | undefined;
  /** The position of the next collection within the current leaf. */
  #nextInLeaf = 0;
  #place: WalkPosition | null;
  #itemIndex = 0;

  /** @param section is the first byte of the items' keys. */
  constructor(section: string, collections: CollectionStore) {
    this.#section = section;
    this.#leaves = collections.leaves();
    this.#leaf = this.#leaves.next().value;
    this.#place = this.#nextCollection();
  }

  /** The number of items already consumed. */
  get at(): number {
    return this.#itemIndex;
  }

  /** Skips `count` items. */
  skip(count: number): void {
    this.#itemIndex += count;
    for (let left = count; this.#place !== null;) {
      const ahead = 1 + this.#place.collection.size - this.#place.done;
      if (left < ahead) {
        this.#place.done += left;
        if (left > 0) this.#place.rest = null;
        return;
      }
      left = this.#skipLeaves(left - ahead);
      this.#place = this.#nextCollection();
    }
  }

  /** Returns the next item, or null at the end. */
  next(): SnapshotItem | null {
    const place = this.#place;
    if (place === null) return null;
    this.#itemIndex++;
    const item = place.done === 0 ? headItem(place) : this.#entryItem(place);
    place.done++;
    if (place.done > place.collection.size) this.#place = this.#nextCollection();
    return item;
  }

  #entryItem(place: WalkPosition): SnapshotItem {
    const { head, collection, done } = place;
    place.rest ??= entriesOf(collection).walk(done - 1);
    const next = place.rest.next();
    if (next.done === true) throw new Error('a collection has fewer entries than its header declares');
    const [member, item] = next.value;
    return DATA_TYPES[collection.type].encode(entryPrefix(head), member, item);
  }

  /**
   * At the end of a leaf, skips whole leaves as long as they total at most `count` items. Returns the number
   * of items left to skip.
   */
  #skipLeaves(count: number): number {
    if (this.#nextInLeaf !== this.#leaf?.size) return count;
    this.#nextInLeaf = 0;
    for (let left = count; ;) {
      this.#leaf = this.#leaves.next().value;
      const items = this.#leaf === undefined ? Number.POSITIVE_INFINITY : countItemsInLeaf(this.#leaf);
      if (left < items) return left;
      left -= items;
    }
  }

  #nextCollection(): WalkPosition | null {
    if (this.#nextInLeaf === this.#leaf?.size)
      [this.#leaf, this.#nextInLeaf] = [this.#leaves.next().value, 0];
    if (this.#leaf === undefined) return null;
    const at = this.#nextInLeaf++;
    const head = headKey(this.#section, this.#leaf.keys[at] as string);
    return { head, collection: this.#leaf.items[at] as Collection, done: 0, rest: null };
  }
}

/** Encodes the head item: the collection's type, revision and expiry. */
function headItem({ head, collection: { type, revision, at } }: WalkPosition): SnapshotItem {
  const writer = new Latin1Writer(at === null ? 10 : 18).u8(DATA_TYPES[type].tag).i64(BigInt(revision));
  writer.u8(at === null ? 0 : 1);
  if (at !== null) writer.i64(BigInt(at));
  return { key: concatLatin1(head, ''), value: writer.finish() };
}
