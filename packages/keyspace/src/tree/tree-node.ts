import type { Era } from './era.ts';

/** Keys of a node, and children, at most. */
export const MOST = 64;
/** Arrays get room for so many more at a time: V8 would give them room for half as many as there are, and 16. */
const STEP = 8;

/**
 * A node. Of a leaf, items are the values of its keys. Of others, they are nodes, and each key says from where on keys are
 * in that node; the first key says nothing, as the first node has all that is before the second.
 */
export class TreeNode<K, T> {
  readonly era: Era;
  /** How many keys are in the leaves below, or in this one. */
  count: number;
  /** How many items there are. The arrays are longer: what is behind them is room. */
  size: number;
  keys: K[];
  items: T[];

  constructor(era: Era, count = 0, size = 0, keys = new Array<K>(STEP), items = new Array<T>(STEP)) {
    this.era = era;
    this.count = count;
    this.size = size;
    this.keys = keys;
    this.items = items;
  }

  copy(era: Era): TreeNode<K, T> {
    return new TreeNode(era, this.count, this.size, this.keys.slice(), this.items.slice());
  }

  insert(at: number, key: K, item: T): void {
    if (this.size === this.keys.length) this.#resize(Math.min(this.size + STEP, MOST));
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
    this.#drop(last);
  }

  /** Moves the items from that one on into a node of their own. Counts are the caller's matter. */
  cut(from: number): TreeNode<K, T> {
    const { size } = this;
    // Who cuts off the last ones has keys that come in order, and fills the new node.
    const room = size - from <= 2 ? MOST : size - from + STEP;
    const keys = part(this.keys, from, size, room);
    const items = part(this.items, from, size, room);
    this.#drop(from);
    return new TreeNode(this.era, 0, size - from, keys, items);
  }

  /** Takes over all of the next node, whose items are not before `low`. */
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

  /** Keeps the first ones only, and lets go of the others. */
  #drop(size: number): void {
    const { keys, items } = this;
    for (let i = size; i < this.size; i++) {
      keys[i] = undefined as K;
      items[i] = undefined as T;
    }
    this.size = size;
    if (keys.length > size + 2 * STEP) this.#resize(size + STEP);
  }

  #resize(room: number): void {
    this.keys = part(this.keys, 0, this.size, room);
    this.items = part(this.items, 0, this.size, room);
  }
}

/** An array with that room: `slice` has none, and arrays that grow by themselves have much. */
function part<T>(from: readonly T[], start: number, end: number, room: number): T[] {
  const to = new Array<T>(room);
  for (let i = start; i < end; i++) to[i - start] = from[i] as T;
  return to;
}
