import type { SnapshotSpan } from '@smalti/core';
import { KeyDiff, type LeafSource, leafSpans, OrderedTree, type TreeNode, textOrder } from '../tree/index.ts';
import type { KvItem } from '../values/item.ts';
import type { Entries, Entry } from './types.ts';

/**
 * The entries of a large collection. They are updated in place within one copy-on-write generation. A tree in
 * a state snapshot belongs to an earlier generation, and shares its nodes with the copy that receives later
 * writes.
 */
export class Tree implements Entries {
  readonly #items: OrderedTree<string, KvItem>;

  constructor(generation: object, items = new OrderedTree<string, KvItem>(textOrder, generation)) {
    this.#items = items;
  }

  /** Builds a tree from sorted entries. */
  static from(all: Iterable<Entry>, generation: object): Tree {
    const items = new OrderedTree<string, KvItem>(textOrder, generation);
    for (const [member, item] of all) if (!items.append(member, item)) items.set(member, item);
    return new Tree(generation, items);
  }

  /** Returns this tree if it is writable in `generation`, and otherwise a writable copy, in O(1). */
  of(generation: object): Tree {
    const items = this.#items.of(generation);
    return items === this.#items ? this : new Tree(generation, items);
  }

  get size(): number {
    return this.#items.size;
  }

  get(member: string): KvItem | undefined {
    return this.#items.get(member);
  }

  /** Stores the item, and returns the previous one. */
  set(member: string, item: KvItem): KvItem | undefined {
    return this.#items.set(member, item);
  }

  /** Like {@link set}, and faster if the member sorts after all others. */
  append(member: string, item: KvItem): void {
    if (!this.#items.append(member, item)) this.#items.set(member, item);
  }

  /** See `OrderedTree.appendLeaf`. */
  appendLeaf(low: string, size: number, source: LeafSource<string, KvItem>): TreeNode<string, KvItem> {
    return this.#items.appendLeaf(low, size, source);
  }

  /** Removes the member, and returns its item. */
  delete(member: string): KvItem | undefined {
    return this.#items.delete(member);
  }

  at(rank: number): Entry | undefined {
    return this.#items.at(rank);
  }

  rank(member: string): number {
    return this.#items.rankOf(member);
  }

  /**
   * Starts a comparison with the members of another tree; null stands for an empty one. Neither may be
   * written afterwards.
   */
  diffFrom(before: Tree | null): KeyDiff {
    return new KeyDiff(before === null ? null : before.#items, this.#items);
  }

  /** Returns the snapshot spans of the entries: see `leafSpans`. */
  spans(scope: string): Iterable<SnapshotSpan> {
    return leafSpans(this.#items, scope);
  }

  walk(rank = 0, backwards = false): IterableIterator<Entry> {
    const first = this.at(rank);
    return first === undefined ? [].values() : this.#items.entries(first[0], backwards);
  }
}
