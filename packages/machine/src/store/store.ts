// This file implements the store of a machine without paging, which keeps all its keys and values in memory.
import type { ItemCursor, Snapshot, SnapshotItem, SnapshotSpan } from '@smalti/core';
import { LOSSLESS } from '@smalti/core-internal';
import { leafSpans, OrderedTree, textOrder } from '@smalti/keyspace/internal/tree';
import { latin1Of } from '@smalti/keyspace/internal/wire';
import { binaryToBytes } from '../values/binary-string.ts';

/** The memory of an item besides its bytes: two string headers and a slot in the tree. */
export const ITEM_OVERHEAD_BYTES = 72;

/**
 * Holds all maps of a machine in one copy-on-write tree of binary strings. A clone takes O(1) and serves as a
 * snapshot.
 */
export class Store implements Snapshot {
  readonly [LOSSLESS]: Snapshot = this;
  #tree: OrderedTree<string, string>;
  #bytes: number;

  constructor(tree = new OrderedTree<string, string>(textOrder), bytes = 0) {
    this.#tree = tree;
    this.#bytes = bytes;
  }

  get length(): number {
    return this.#tree.size;
  }

  /** An estimate of the memory that the items use. */
  get bytes(): number {
    return this.#bytes;
  }

  clone(): Store {
    return new Store(/* mark: cloned-tree */ this.#tree.clone(), this.#bytes);
  }

  get(key: string): string | undefined {
    return this.#tree.get(key);
  }

  /** Stores the value, or deletes the key if the value is undefined. Returns the previous value. */
  put(key: string, value: string | undefined): string | undefined {
    const previous = value === undefined ? this.#tree.delete(key) : this.#tree.set(key, value);
    this.#bytes += memoryOf(key, value) - memoryOf(key, previous);
    return previous;
  }

  /** Deletes the keys `from`, inclusive, to `to`, exclusive. */
  clear(from: string, to: string): void {
    for (const [key] of this.entries(from, false)) {
      if (key >= to) return;
      this.put(key, undefined);
    }
  }

  /** Returns the number of keys from `from`, inclusive, to `to`, exclusive. */
  count(from: string, to: string): number {
    return this.#tree.rankOf(to) - this.#tree.rankOf(from);
  }

  /** Iterates in byte order, starting at `from`. Writes during the iteration are allowed. */
  entries(from: string, reverse: boolean): IterableIterator<[key: string, value: string]> {
    return this.#tree.entries(from, reverse);
  }

  items(from: number, to: number): readonly SnapshotItem[] {
    const items: SnapshotItem[] = [];
    const first = this.#tree.at(from);
    if (first === undefined) return items;
    for (const [key, value] of this.#tree.entries(first[0])) {
      if (items.length >= to - from) break;
      items.push({ key: binaryToBytes(key), value: binaryToBytes(value) });
    }
    return items;
  }

  spans(): Iterable<SnapshotSpan> {
    return leafSpans(this.#tree);
  }

  append(items: readonly SnapshotItem[]): void {
    for (const { key, value } of items) this.#appendItem(latin1Of(key, 0), latin1Of(value, 0));
  }

  appendFrom(item: ItemCursor): void {
    while (item.next())
      this.#appendItem(
        latin1Of(item.keyBytes, item.keyFrom, item.keyTo),
        latin1Of(item.valueBytes, item.valueFrom, item.valueTo),
      );
  }

  #appendItem(key: string, value: string): void {
    if (!this.#tree.append(key, value)) throw new RangeError('the items of a snapshot are not sorted by key');
    this.#bytes += memoryOf(key, value);
  }

  release(): void {
    this.#tree = new OrderedTree(textOrder);
    this.#bytes = 0;
  }
}

/** Estimates the memory of an item, in bytes. */
export function memoryOf(key: string, value: string | undefined): number {
  return value === undefined ? 0 : key.length + value.length + ITEM_OVERHEAD_BYTES;
}
