// This file implements an interval tree of key ranges, which may overlap. It holds the ranges that live
// queries have read, so that a write finds the queries that it affects without checking every query.

/** One range of a {@link RangeIndex}, which is also a node of its tree. `to` is exclusive. */
export class IndexedRange<Owner> {
  readonly from: string;
  readonly to: string;
  readonly owner: Owner;
  /** The largest `to` in the subtree. */
  maxTo = '';
  /** No child has a higher priority than its parent. */
  priority = 0;
  parent: IndexedRange<Owner> | null = null;
  left: IndexedRange<Owner> | null = null;
  right: IndexedRange<Owner> | null = null;

  constructor(from: string, to: string, owner: Owner) {
    this.from = from;
    this.to = to;
    this.owner = owner;
  }
}

/**
 * This interval tree finds the ranges that contain a key in logarithmic time for each. It is a treap, ordered
 * by `from`.
 */
export class RangeIndex<Owner> {
  #root: IndexedRange<Owner> | null = null;
  /** The state of a xorshift generator. The priorities affect only the shape of the tree. */
  #seed = 1;

  /** Adds a range, unless the index has it. */
  add(range: IndexedRange<Owner>): void {
    if (this.#has(range)) return;
    range.priority = this.#nextPriority();
    range.maxTo = range.to;
    let isLeft = false;
    for (let node = this.#root; node !== null; node = isLeft ? node.left : node.right) {
      if (node.maxTo < range.to) node.maxTo = range.to;
      isLeft = range.from < node.from;
      range.parent = node;
    }
    if (range.parent === null) this.#root = range;
    else if (isLeft) range.parent.left = range;
    else range.parent.right = range;
    while (range.parent !== null && range.parent.priority < range.priority) this.#rotateUp(range);
  }

  /** Removes a range, if the index has it. */
  delete(range: IndexedRange<Owner>): void {
    if (!this.#has(range)) return;
    while (range.left !== null && range.right !== null)
      this.#rotateUp(range.left.priority > range.right.priority ? range.left : range.right);
    this.#replace(range, range.left ?? range.right);
    for (let node = range.parent; node !== null; node = node.parent) {
      const maxTo = computeMaxTo(node);
      if (maxTo === node.maxTo) break;
      node.maxTo = maxTo;
    }
    range.parent = range.left = range.right = null;
  }

  /** Returns the ranges that contain any key from `first` to `last`, both inclusive. */
  overlapping(first: string, last: string): IndexedRange<Owner>[] {
    const found: IndexedRange<Owner>[] = [];
    collectOverlapping(this.#root, first, last, found);
    return found;
  }

  #has(range: IndexedRange<Owner>): boolean {
    return range.parent !== null || range === this.#root;
  }

  #rotateUp(node: IndexedRange<Owner>): void {
    const parent = node.parent as IndexedRange<Owner>;
    const isLeft = parent.left === node;
    const inner = isLeft ? node.right : node.left;
    this.#replace(parent, node);
    if (isLeft) {
      parent.left = inner;
      node.right = parent;
    } else {
      parent.right = inner;
      node.left = parent;
    }
    if (inner !== null) inner.parent = parent;
    parent.parent = node;
    node.maxTo = parent.maxTo;
    parent.maxTo = computeMaxTo(parent);
  }

  #replace(node: IndexedRange<Owner>, successor: IndexedRange<Owner> | null): void {
    const { parent } = node;
    if (parent === null) this.#root = successor;
    else if (parent.left === node) parent.left = successor;
    else parent.right = successor;
    if (successor !== null) successor.parent = parent;
  }

  #nextPriority(): number {
    this.#seed ^= this.#seed << 13;
    this.#seed ^= this.#seed >>> 17;
    this.#seed ^= this.#seed << 5;
    return this.#seed;
  }
}

function computeMaxTo({ to, left, right }: IndexedRange<unknown>): string {
  const maxTo = left !== null && left.maxTo > to ? left.maxTo : to;
  return right !== null && right.maxTo > maxTo ? right.maxTo : maxTo;
}

function collectOverlapping<Owner>(
  root: IndexedRange<Owner> | null,
  first: string,
  last: string,
  found: IndexedRange<Owner>[],
): void {
  for (let node = root; node !== null;) {
    if (node.from > last) node = node.left;
    else if (node.maxTo <= first) return;
    else {
      if (node.left !== null && node.left.maxTo > first) collectOverlapping(node.left, first, last, found);
      if (node.to > first) found.push(node);
      node = node.right;
    }
  }
}
