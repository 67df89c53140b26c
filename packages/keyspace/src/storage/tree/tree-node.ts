import type { Generation } from './generation.ts';

/** The maximum number of keys or children in a node. */
export const MAX_NODE_ITEMS = 64;
/** Only the last node of a level may have fewer items. Any other node is then merged with a sibling. */
export const MIN_NODE_ITEMS = MAX_NODE_ITEMS / 4;
/** Arrays grow by this many slots at a time. V8 would grow them by half their length plus 16. */
const GROWTH_SLOTS = 8;

/** Holds the content of a leaf until the leaf is first used. */
export interface LeafSource<K, T> {
  /** Calls the leaf's `fill`. */
  fill(): void;
  /** Returns a key's value. Without this method, a lookup fills the leaf. */
  get?(key: K): T | undefined;
}

/**
 * A node of the tree. In a leaf, the items are the keys' values. In an inner node, the items are children,
 * and each key is the lower bound of its child. An inner node's first key is ignored, because the first child
 * holds everything before the second key.
 */
export class TreeNode<K, T> {
  /**
   * The copy-on-write generation that may write this node in place. The field keeps the name `era` because it
   * appears in released type declarations.
   */
  readonly era: Generation;
  /** The number of keys in this subtree. */
  count: number;
  /** The number of items. The arrays may be longer: the rest is spare capacity. */
  size: number;
  keys: K[];
  items: T[];
  /** Non-null in a leaf whose `keys` and `items` are still empty: call {@link open} before using them. */
  source: LeafSource<K, T> | null = null;

  constructor(
    generation: Generation,
    count = 0,
    size = 0,
    keys = new Array<K>(GROWTH_SLOTS),
    items = new Array<T>(GROWTH_SLOTS),
  ) {
    this.era = generation;
    this.count = count;
    this.size = size;
    this.keys = keys;
    this.items = items;
  }

  /** Fills the leaf from its source, if it has one. The content stays the same, so the leaf may be shared. */
  open(): this {
    this.source?.fill();
    return this;
  }

  fill(keys: K[], items: T[]): void {
    this.keys = keys;
    this.items = items;
    this.source = null;
  }

  copy(generation: Generation): TreeNode<K, T> {
    this.open();
    return new TreeNode(generation, this.count, this.size, this.keys.slice(), this.items.slice());
  }

  insert(at: number, key: K, item: T): void {
    if (this.size === this.keys.length) this.#resize(Math.min(this.size + GROWTH_SLOTS, MAX_NODE_ITEMS));
    const { keys, items } = this;
    for (let i = this.size; i > at; i--) {
      keys[i] = keys[i - 1] as K;
      items[i] = items[i - 1] as T;
    }
    keys[at] = key;
    items[at] = item;
    this.size++;
  }

  remove(at: number): void {
    const { keys, items } = this;
    const last = this.size - 1;
    for (let i = at; i < last; i++) {
      keys[i] = keys[i + 1] as K;
      items[i] = items[i + 1] as T;
    }
    this.#truncate(last);
  }

  /** Moves the items starting at `from` into a new node. The caller must update the counts. */
  cut(from: number): TreeNode<K, T> {
    const { size } = this;
    // If only the last items are split off, keys are arriving in order. They will fill the new node, so it
    // gets full capacity.
    const capacity = size - from <= 2 ? MAX_NODE_ITEMS : size - from + GROWTH_SLOTS;
    const keys = copyRange(this.keys, from, size, capacity);
    const items = copyRange(this.items, from, size, capacity);
    this.#truncate(from);
    return new TreeNode(this.era, 0, size - from, keys, items);
  }

  /** Appends all items of the next node, whose lower bound is `low`. */
  join(next: TreeNode<K, T>, low: K): void {
    const { size } = this;
    const all = size + next.size;
    if (all > this.keys.length) this.#resize(all);
    for (let i = 0; i < next.size; i++) {
      this.keys[size + i] = next.keys[i] as K;
      this.items[size + i] = next.items[i] as T;
    }
    this.keys[size] = low;
    this.size = all;
    this.count += next.count;
  }

  /** Truncates the node to `size` items, and clears the references to the others. */
  #truncate(size: number): void {
    const { keys, items } = this;
    for (let i = size; i < this.size; i++) {
      keys[i] = undefined as K;
      items[i] = undefined as T;
    }
    this.size = size;
    if (keys.length > size + 2 * GROWTH_SLOTS) this.#resize(size + GROWTH_SLOTS);
  }

  #resize(capacity: number): void {
    this.keys = copyRange(this.keys, 0, this.size, capacity);
    this.items = copyRange(this.items, 0, this.size, capacity);
  }
}

/**
 * Copies a range into an array of length `capacity`. `slice` leaves no spare capacity, and automatic growth
 * leaves too much.
 */
function copyRange<T>(from: readonly T[], start: number, end: number, capacity: number): T[] {
  const to = new Array<T>(capacity);
  for (let i = start; i < end; i++) to[i - start] = from[i] as T;
  return to;
}
