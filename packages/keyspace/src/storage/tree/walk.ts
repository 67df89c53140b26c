import type { OrderedTree, Place } from './ordered-tree.ts';

/** Iterates over the keys of a tree, forwards or backwards. */
export class Walk<K, V> implements IterableIterator<[key: K, value: V]> {
  readonly #tree: OrderedTree<K, V>;
  readonly #isReverse: boolean;
  /** The last key returned, or the key to start at. */
  #key: K | undefined;
  #hasReturnedKey = false;
  #place: Place<K, V> | null = null;
  #slot = 0;
  #seenChangeCount = 0;
  #isDone = false;

  constructor(tree: OrderedTree<K, V>, from: K | undefined, back: boolean) {
    this.#tree = tree;
    this.#key = from;
    this.#isReverse = back;
  }

  next(): IteratorResult<[key: K, value: V], undefined> {
    const place = this.#isDone ? null : this.#nextPlace();
    if (place === null) {
      this.#isDone = true;
      return { done: true, value: undefined };
    }
    const { keys, items } = place.leaf;
    const at = this.#isReverse ? --this.#slot : this.#slot++;
    const key = keys[at] as K;
    this.#key = key;
    this.#hasReturnedKey = true;
    return { done: false, value: [key, items[at] as V] };
  }

  [Symbol.iterator](): this {
    return this;
  }

  /** Returns the position of the next key, or null at the end. */
  #nextPlace(): Place<K, V> | null {
    let place = this.#place;
    if (place === null || this.#seenChangeCount !== this.#tree.changes)
      place = this.#seek(this.#key, this.#hasReturnedKey);
    while (this.#slot === (this.#isReverse ? 0 : place.leaf.size)) {
      if (place.edge === undefined) return null;
      // `edge` is a leaf's lower bound, so that leaf holds no earlier keys. A backward walk must therefore
      // seek past `edge`.
      place = this.#seek(place.edge, this.#isReverse);
    }
    return place;
  }

  #seek(key: K | undefined, past: boolean): Place<K, V> {
    const place = this.#tree.seek(key, this.#isReverse, past);
    this.#place = place;
    this.#slot = place.at;
    this.#seenChangeCount = this.#tree.changes;
    return place;
  }
}
