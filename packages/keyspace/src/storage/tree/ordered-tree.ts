import { Generation } from './generation.ts';
import type { Order } from './order.ts';
import { type LeafSource, MAX_NODE_ITEMS, MIN_NODE_ITEMS, TreeNode } from './tree-node.ts';
import { Walk } from './walk.ts';

/**
 * A merged node larger than this is split again, so that nodes do not alternate between merging and
 * splitting.
 */
const MAX_MERGED_ITEMS = (MAX_NODE_ITEMS * 3) / 4;
/** Every inner node, even a new rightmost one, has at least two children, so that each leaf has a sibling. */
const MIN_CHILDREN = 2;

type Leaf<K, V> = TreeNode<K, V>;
type Inner<K, V> = TreeNode<K, Inner<K, V> | Leaf<K, V>>;
type Node<K, V> = Inner<K, V> | Leaf<K, V>;

/**
 * The child index at each level on the path to the last written key. Updating the counts follows this path
 * again.
 */
const writePath = new Int32Array(32);

/**
 * An ordered map, implemented as a B+ tree. Clones take O(1), and share every node that neither side has
 * written since.
 */
export class OrderedTree<K, V> {
  readonly #order: Order<K>;
  #generation: Generation;
  #root: Node<K, V>;
  /** The number of levels above the leaves. */
  #height = 0;
  #changeCount = 0;
  /**
   * The leaf and the slot of the key that was last found or replaced. A write usually follows a read of the
   * same key, and then needs no search. The slot is checked before it is used. The leaf is reset whenever a
   * node may have left the tree.
   */
  #lastLeaf: Leaf<K, V> | null = null;
  #lastSlot = 0;

  /** @param generation the copy-on-write generation in which the tree may be written: see {@link of}. */
  constructor(order: Order<K>, generation: Generation = new Generation()) {
    this.#order = order;
    this.#generation = generation;
    this.#root = new TreeNode<K, V>(generation);
  }

  get size(): number {
    return this.#root.count;
  }

  /** Callers must not modify any node. */
  get root(): TreeNode<K, unknown> {
    return this.#root;
  }

  get height(): number {
    return this.#height;
  }

  /**
   * Incremented whenever a key is added or removed, or a node is copied. A change invalidates cached
   * positions.
   */
  get changes(): number {
    return this.#changeCount;
  }

  /**
   * Returns this tree if it belongs to `generation`, and otherwise an O(1) copy that belongs to `generation`.
   * Writes to either tree do not affect the other. With nested trees, clone only the outer one, and call this
   * on an inner tree before writing to it.
   */
  of(generation: Generation): OrderedTree<K, V> {
    if (this.#generation === generation) return this;
    // The nodes that this tree has created are shared from now on.
    this.#generation = new Generation();
    const copy = new OrderedTree<K, V>(this.#order, generation);
    copy.#root = this.#root;
    copy.#height = this.#height;
    return copy;
  }

  /** Returns a copy in a new generation. */
  clone(): OrderedTree<K, V> {
    return this.of(new Generation());
  }

  get(key: K): V | undefined {
    const last = this.#lastLeaf;
    if (last !== null && last.keys[this.#lastSlot] === key) return last.items[this.#lastSlot];
    let node = this.#root;
    for (let level = this.#height; level > 0; level--) {
      node = (node as Inner<K, V>).items[this.#childIndexFor(node, key)] as Node<K, V>;
    }
    const { source } = node as Leaf<K, V>;
    if (source?.get !== undefined) return source.get(key);
    const at = this.#order.upTo(node.open().keys, node.size, key) - 1;
    if (at < 0 || !this.#order.same(node.keys[at] as K, key)) return undefined;
    this.#lastLeaf = node as Leaf<K, V>;
    this.#lastSlot = at;
    return this.#lastLeaf.items[at];
  }

  /** Stores the value, and returns the previous one. */
  set(key: K, value: V): V | undefined {
    const last = this.#lastLeaf;
    // A leaf of this generation is not shared, and neither are the nodes above it.
    if (last?.era === this.#generation && last.keys[this.#lastSlot] === key) {
      const before = last.items[this.#lastSlot];
      last.items[this.#lastSlot] = value;
      return before;
    }
    const leaf = this.#leafToWrite(key);
    const at = this.#order.upTo(leaf.keys, leaf.size, key);
    if (at > 0 && this.#order.same(leaf.keys[at - 1] as K, key)) {
      this.#lastLeaf = leaf;
      this.#lastSlot = at - 1;
      const before = leaf.items[at - 1];
      leaf.items[at - 1] = value;
      return before;
    }
    if (leaf.size === MAX_NODE_ITEMS) {
      this.#splitFullNodes(key);
      return this.set(key, value);
    }
    leaf.insert(at, key, value);
    if (leaf === last && at <= this.#lastSlot) this.#lastSlot++;
    this.#adjustCounts(1);
    return undefined;
  }

  /**
   * Like {@link set}, without a search. Returns false, and changes nothing, if the key does not sort after
   * all others.
   */
  append(key: K, value: V): boolean {
    const leaf = this.#leafToWrite(undefined);
    if (leaf.size > 0 && !this.#order.isBefore(leaf.keys[leaf.size - 1] as K, key)) return false;
    if (leaf.size === MAX_NODE_ITEMS) {
      this.#splitFullNodes(key);
      return this.append(key, value);
    }
    leaf.insert(leaf.size, key, value);
    this.#adjustCounts(1);
    return true;
  }

  /**
   * Appends a leaf that `source` fills when it is first used. Its `size` keys start with `low`, and must sort
   * after all others. The tree must already have at least `MIN_NODE_ITEMS` keys.
   */
  appendLeaf(low: K, size: number, source: LeafSource<K, V>): TreeNode<K, V> {
    if (this.#finalLeaf().size < MIN_NODE_ITEMS) {
      this.#leafToWrite(undefined);
      this.#rebalance();
    }
    if (this.#root.era !== this.#generation) this.#root = this.#copyNode(this.#root);
    if (this.#height === 0 || this.#root.size === MAX_NODE_ITEMS) this.#addLevel();
    let node = this.#root as Inner<K, V>;
    for (let level = this.#height; level > 1; level--) {
      if (this.#childToWrite(node, node.size - 1).size === MAX_NODE_ITEMS)
        this.#splitChild(node, node.size - 1, MAX_NODE_ITEMS - MIN_CHILDREN, false);
      node.count += size;
      node = node.items[node.size - 1] as Inner<K, V>;
    }
    const leaf = new TreeNode<K, V>(this.#generation, size, size, [], []);
    leaf.source = source;
    node.insert(node.size, low, leaf);
    node.count += size;
    this.#changeCount++;
    return leaf;
  }

  /** Removes the key, and returns its value. */
  delete(key: K): V | undefined {
    const leaf = this.#leafToWrite(key);
    const at = this.#order.upTo(leaf.keys, leaf.size, key) - 1;
    if (at < 0 || !this.#order.same(leaf.keys[at] as K, key)) return undefined;
    const before = leaf.items[at];
    leaf.remove(at);
    this.#adjustCounts(-1);
    if (leaf.size < MIN_NODE_ITEMS) this.#rebalance();
    return before;
  }

  /** Returns the key and value at the zero-based `index`. */
  at(index: number): [key: K, value: V] | undefined {
    if (!(index >= 0 && index < this.size)) return undefined;
    // The last key is wanted as often as the first, and needs no counting.
    const isLast = index === this.size - 1;
    let left = index;
    let node = this.#root;
    for (let level = this.#height; level > 0; level--) {
      const { items, size } = node as Inner<K, V>;
      let place = isLast ? size - 1 : 0;
      if (!isLast)
        for (let count = items[0]?.count ?? 0; left >= count; count = items[++place]?.count ?? 0)
          left -= count;
      node = items[place] as Node<K, V>;
    }
    this.#lastLeaf = node.open() as Leaf<K, V>;
    this.#lastSlot = isLast ? node.size - 1 : left;
    return [node.keys[this.#lastSlot] as K, this.#lastLeaf.items[this.#lastSlot] as V];
  }

  /** Returns the number of keys that sort before `key`, which need not exist. */
  rankOf(key: K): number {
    let rank = 0;
    let node = this.#root;
    for (let level = this.#height; level > 0; level--) {
      const { items } = node as Inner<K, V>;
      const place = this.#childIndexFor(node, key);
      for (let i = 0; i < place; i++) rank += items[i]?.count ?? 0;
      node = items[place] as Node<K, V>;
    }
    const at = this.#order.upTo(node.open().keys, node.size, key);
    return rank + (at > 0 && this.#order.same(node.keys[at - 1] as K, key) ? at - 1 : at);
  }

  /** The first key; undefined if there is none. */
  minKey(): K | undefined {
    let node = this.#root;
    for (let level = this.#height; level > 0; level--) node = (node as Inner<K, V>).items[0] as Node<K, V>;
    return node.size === 0 ? undefined : node.open().keys[0];
  }

  /**
   * Iterates forwards or backwards from `from`, which need not exist, or over the whole tree. Concurrent
   * writes are allowed: each key is yielded once and in order, if it exists when it is reached.
   */
  entries(from?: K, backwards = false): IterableIterator<[key: K, value: V]> {
    return new Walk(this, from, backwards);
  }

  *keys(from?: K): IterableIterator<K> {
    for (const [key] of this.entries(from)) yield key;
  }

  /**
   * Returns the position at which a walk continues: just before or after `key`, which need not exist. Without
   * a key, the position is before the first key or, backwards, after the last.
   * @param past true to exclude `key` itself from the walk.
   */
  seek(key: K | undefined, back: boolean, past: boolean): Place<K, V> {
    let edge: K | undefined;
    let node = this.#root;
    for (let level = this.#height; level > 0; level--) {
      let place = back ? node.size - 1 : 0;
      if (key !== undefined) place = this.#childIndexFor(node, key);
      // The keys that sort before a node's first key are in the previous node.
      if (back && past && place > 0 && this.#order.same(node.keys[place] as K, key as K)) place--;
      const next = back ? place : place + 1;
      if (next > 0 && next < node.size) edge = node.keys[next];
      node = (node as Inner<K, V>).items[place] as Node<K, V>;
    }
    const leaf = node.open() as Leaf<K, V>;
    if (key === undefined) return { leaf, at: back ? leaf.size : 0, edge };
    const at = this.#order.upTo(leaf.keys, leaf.size, key);
    const isThere = at > 0 && this.#order.same(leaf.keys[at - 1] as K, key);
    return { leaf, at: isThere && back === past ? at - 1 : at, edge };
  }

  /** Returns the index of the child whose range contains the key. */
  #childIndexFor({ keys, size }: Node<K, V>, key: K): number {
    return Math.max(0, this.#order.upTo(keys, size, key) - 1);
  }

  /** Returns the rightmost leaf, without opening it. */
  #finalLeaf(): Leaf<K, V> {
    let node = this.#root;
    for (let level = this.#height; level > 0; level--) node = node.items[node.size - 1] as Node<K, V>;
    return node as Leaf<K, V>;
  }

  /** Returns the key's leaf, or the last leaf, after copying all shared nodes on the path to it. */
  #leafToWrite(key: K | undefined): Leaf<K, V> {
    if (this.#root.era !== this.#generation) this.#root = this.#copyNode(this.#root);
    let node = this.#root;
    for (let level = this.#height; level > 0; level--) {
      const place = key === undefined ? node.size - 1 : this.#childIndexFor(node, key);
      writePath[level] = place;
      node = this.#childToWrite(node as Inner<K, V>, place);
    }
    return node.open() as Leaf<K, V>;
  }

  #childToWrite({ items }: Inner<K, V>, place: number): Node<K, V> {
    const child = items[place] as Node<K, V>;
    if (child.era === this.#generation) return child;
    const copy = this.#copyNode(child);
    items[place] = copy;
    return copy;
  }

  #copyNode(node: Node<K, V>): Node<K, V> {
    this.#changeCount++;
    this.#lastLeaf = null;
    return (node as Leaf<K, V>).copy(this.#generation);
  }

  /** Adds `more`, which may be negative, to the counts on the path to the last written leaf. */
  #adjustCounts(more: number): void {
    this.#changeCount++;
    let node = this.#root;
    node.count += more;
    for (let level = this.#height; level > 0; level--) {
      node = (node as Inner<K, V>).items[writePath[level] as number] as Node<K, V>;
      node.count += more;
    }
  }

  #addLevel(): void {
    const above = new TreeNode<K, Node<K, V>>(this.#generation, this.size);
    above.insert(0, this.#root.keys[0] as K, this.#root);
    this.#root = above as Inner<K, V>;
    this.#height++;
  }

  /**
   * Splits the full nodes on the path to the key, top down, so that each parent has room for one more child.
   */
  #splitFullNodes(key: K): void {
    if (this.#root.size === MAX_NODE_ITEMS) this.#addLevel();
    let node = this.#root as Inner<K, V>;
    let isLast = true;
    for (let level = this.#height; level > 0; level--) {
      let place = this.#childIndexFor(node, key);
      const child = node.items[place] as Node<K, V>;
      isLast &&= place === node.size - 1;
      if (child.size === MAX_NODE_ITEMS) {
        // Split unevenly, so that keys inserted in order leave full nodes.
        const isNewest = isLast && this.#order.upTo(child.keys, MAX_NODE_ITEMS, key) === MAX_NODE_ITEMS;
        this.#splitChild(
          node,
          place,
          isNewest ? MAX_NODE_ITEMS - (level === 1 ? 1 : MIN_CHILDREN) : MAX_NODE_ITEMS / 2,
          level === 1,
        );
        place = this.#childIndexFor(node, key);
      }
      node = node.items[place] as Inner<K, V>;
    }
  }

  #splitChild(parent: Inner<K, V>, place: number, from: number, isLeaf: boolean): void {
    const child = parent.items[place] as Node<K, V>;
    const rest = (child as Inner<K, V>).cut(from);
    rest.count = isLeaf ? rest.size : sumChildCounts(rest);
    child.count -= rest.count;
    parent.insert(place + 1, rest.keys[0] as K, rest);
  }

  /** Merges the last written leaf, which is underfull, with a sibling, and removes needless levels. */
  #rebalance(): void {
    if (this.#height === 0) return;
    this.#lastLeaf = null;
    this.#mergeUnderfull(this.#root as Inner<K, V>, this.#height);
    for (; this.#height > 0 && this.#root.size === 1; this.#height--) {
      this.#root = (this.#root as Inner<K, V>).items[0] as Node<K, V>;
    }
  }

  /** Merges underfull nodes, bottom up, on the path to the last written leaf. */
  #mergeUnderfull(node: Inner<K, V>, level: number): void {
    const place = writePath[level] as number;
    const child = node.items[place] as Node<K, V>;
    if (level > 1) this.#mergeUnderfull(child as Inner<K, V>, level - 1);
    if (child.size >= MIN_NODE_ITEMS) return;
    const first = Math.max(0, place - 1);
    const [one, next] = [
      this.#childToWrite(node, first).open(),
      (node.items[first + 1] as Node<K, V>).open(),
    ];
    // A leaf's first key is a real key, and may be greater than the leaf's lower bound in its parent.
    const low = (level === 1 ? next : node).keys[level === 1 ? 0 : first + 1] as K;
    (one as Leaf<K, V>).join(next as Leaf<K, V>, low);
    node.remove(first + 1);
    if (one.size > MAX_MERGED_ITEMS) this.#splitChild(node, first, one.size >> 1, level === 1);
  }
}

/** A position between two keys of a leaf. */
export interface Place<K, V> {
  readonly leaf: TreeNode<K, V>;
  /** The number of keys in the leaf before this position. */
  readonly at: number;
  /**
   * The lower bound of the next leaf in a forward walk, or of this leaf in a backward walk. Undefined at the
   * end of the tree.
   */
  readonly edge: K | undefined;
}

function sumChildCounts<K, V>({ items, size }: Inner<K, V>): number {
  let count = 0;
  for (let i = 0; i < size; i++) count += items[i]?.count ?? 0;
  return count;
}
