import { Era } from './era.ts';
import type { Order } from './order.ts';
import { MOST, TreeNode } from './tree-node.ts';
import { Walk } from './walk.ts';

/** Nodes with fewer items are joined with one beside them when something is removed. */
const LEAST = MOST / 4;
/** What is joined is cut again beyond this, so that nodes are not joined and cut in turns. */
const JOINED = (MOST * 3) / 4;
/** Inner nodes, also new ones at the end, have two children, or a leaf could have none beside it. */
const CHILDREN = 2;

type Leaf<K, V> = TreeNode<K, V>;
type Inner<K, V> = TreeNode<K, Inner<K, V> | Leaf<K, V>>;
type Node<K, V> = Inner<K, V> | Leaf<K, V>;

/** The place in each node on the way to the key that was written last, by height: whoever changes counts goes there again. */
const way = new Int32Array(32);

/**
 * Keys in order, each with a value: a B+ tree. Copies take O(1), and share all nodes that neither of them has written since.
 */
export class OrderedTree<K, V> {
  readonly #order: Order<K>;
  #era: Era;
  #root: Node<K, V>;
  /** How many levels of nodes are above the leaves. */
  #height = 0;
  #changes = 0;

  /** @param era in which it may be written: see {@link of}. */
  constructor(order: Order<K>, era: Era = new Era()) {
    this.#order = order;
    this.#era = era;
    this.#root = new TreeNode<K, V>(era);
  }

  get size(): number {
    return this.#root.count;
  }

  /** For whoever checks or measures it: nobody may change a node. */
  get root(): TreeNode<K, unknown> {
    return this.#root;
  }

  get height(): number {
    return this.#height;
  }

  /** Grows whenever keys come or go, and nodes are copied: what was seen of nodes before holds no more. */
  get changes(): number {
    return this.#changes;
  }

  /**
   * The same tree in that era: this one if it is of it, or else a copy, in O(1). What is written in one of them does not
   * show in the other. Whoever keeps trees in a tree copies that alone, and asks for the others as it comes to write them.
   */
  of(era: Era): OrderedTree<K, V> {
    if (this.#era === era) return this;
    // Nodes that this tree has made are shared from now on.
    this.#era = new Era();
    const copy = new OrderedTree<K, V>(this.#order, era);
    copy.#root = this.#root;
    copy.#height = this.#height;
    return copy;
  }

  /** A copy in an era of its own. */
  clone(): OrderedTree<K, V> {
    return this.of(new Era());
  }

  get(key: K): V | undefined {
    let node = this.#root;
    for (let level = this.#height; level > 0; level--) {
      node = (node as Inner<K, V>).items[this.#childAt(node, key)] as Node<K, V>;
    }
    const at = this.#order.upTo(node.keys, node.size, key) - 1;
    return at >= 0 && this.#order.same(node.keys[at] as K, key) ? (node as Leaf<K, V>).items[at] : undefined;
  }

  /** Gives the value that was there before. */
  set(key: K, value: V): V | undefined {
    const leaf = this.#leafToWrite(key);
    const at = this.#order.upTo(leaf.keys, leaf.size, key);
    if (at > 0 && this.#order.same(leaf.keys[at - 1] as K, key)) {
      const before = leaf.items[at - 1];
      leaf.items[at - 1] = value;
      return before;
    }
    if (leaf.size === MOST) {
      this.#makeRoom(key);
      return this.set(key, value);
    }
    leaf.insert(at, key, value);
    this.#count(1);
    return undefined;
  }

  /** As {@link set}, of a key after all others, without a search. False if it is none: then nothing has changed. */
  append(key: K, value: V): boolean {
    const leaf = this.#leafToWrite(undefined);
    if (leaf.size > 0 && !this.#order.isBefore(leaf.keys[leaf.size - 1] as K, key)) return false;
    if (leaf.size === MOST) {
      this.#makeRoom(key);
      return this.append(key, value);
    }
    leaf.insert(leaf.size, key, value);
    this.#count(1);
    return true;
  }

  /** Gives the value that was there. */
  delete(key: K): V | undefined {
    const leaf = this.#leafToWrite(key);
    const at = this.#order.upTo(leaf.keys, leaf.size, key) - 1;
    if (at < 0 || !this.#order.same(leaf.keys[at] as K, key)) return undefined;
    const before = leaf.items[at];
    leaf.remove(at);
    this.#count(-1);
    if (this.#height > 0 && leaf.size < LEAST) {
      this.#mend(this.#root as Inner<K, V>, this.#height);
      for (; this.#height > 0 && this.#root.size === 1; this.#height--) {
        this.#root = (this.#root as Inner<K, V>).items[0] as Node<K, V>;
      }
    }
    return before;
  }

  /** The key with so many before it, and its value. */
  at(index: number): [key: K, value: V] | undefined {
    if (!(index >= 0 && index < this.size)) return undefined;
    let left = index;
    let node = this.#root;
    for (let level = this.#height; level > 0; level--) {
      const { items } = node as Inner<K, V>;
      let place = 0;
      for (let count = items[0]?.count ?? 0; left >= count; count = items[++place]?.count ?? 0) left -= count;
      node = items[place] as Node<K, V>;
    }
    return [node.keys[left] as K, (node as Leaf<K, V>).items[left] as V];
  }

  /** How many keys are before that one, which need not be there. */
  rankOf(key: K): number {
    let rank = 0;
    let node = this.#root;
    for (let level = this.#height; level > 0; level--) {
      const { items } = node as Inner<K, V>;
      const place = this.#childAt(node, key);
      for (let i = 0; i < place; i++) rank += items[i]?.count ?? 0;
      node = items[place] as Node<K, V>;
    }
    const at = this.#order.upTo(node.keys, node.size, key);
    return rank + (at > 0 && this.#order.same(node.keys[at - 1] as K, key) ? at - 1 : at);
  }

  /** The first key; undefined if there is none. */
  minKey(): K | undefined {
    let node = this.#root;
    for (let level = this.#height; level > 0; level--) node = (node as Inner<K, V>).items[0] as Node<K, V>;
    return node.size === 0 ? undefined : node.keys[0];
  }

  /**
   * From that key on, be it there or not, or from the first one; or backwards, to the first one. What is written meanwhile is
   * fine: each key comes once and in order, if it is there when its turn comes.
   */
  entries(from?: K, backwards = false): IterableIterator<[key: K, value: V]> {
    return new Walk(this, from, backwards);
  }

  *keys(from?: K): IterableIterator<K> {
    for (const [key] of this.entries(from)) yield key;
  }

  /**
   * Where a walk goes on: between two keys, right before or after that one, which need not be there. Without a key before the
   * first or, backwards, after the last one.
   *
   * @param past what is at the key itself lies behind.
   */
  seek(key: K | undefined, back: boolean, past: boolean): Place<K, V> {
    let edge: K | undefined;
    let node = this.#root;
    for (let level = this.#height; level > 0; level--) {
      let place = back ? node.size - 1 : 0;
      if (key !== undefined) place = this.#childAt(node, key);
      // What is before a node's first key is in the node before.
      if (back && past && place > 0 && this.#order.same(node.keys[place] as K, key as K)) place--;
      const next = back ? place : place + 1;
      if (next > 0 && next < node.size) edge = node.keys[next];
      node = (node as Inner<K, V>).items[place] as Node<K, V>;
    }
    const leaf = node as Leaf<K, V>;
    if (key === undefined) return { leaf, at: back ? leaf.size : 0, edge };
    const at = this.#order.upTo(leaf.keys, leaf.size, key);
    const isThere = at > 0 && this.#order.same(leaf.keys[at - 1] as K, key);
    return { leaf, at: isThere && back === past ? at - 1 : at, edge };
  }

  /** The place of the child that has the key, if it is there. */
  #childAt({ keys, size }: Node<K, V>, key: K): number {
    return Math.max(0, this.#order.upTo(keys, size, key) - 1);
  }

  /** The leaf of the key, or the last one, after everything on the way to it was copied that others have, too. */
  #leafToWrite(key: K | undefined): Leaf<K, V> {
    if (this.#root.era !== this.#era) this.#root = this.#copied(this.#root);
    let node = this.#root;
    for (let level = this.#height; level > 0; level--) {
      const place = key === undefined ? node.size - 1 : this.#childAt(node, key);
      way[level] = place;
      node = this.#childToWrite(node as Inner<K, V>, place);
    }
    return node as Leaf<K, V>;
  }

  #childToWrite({ items }: Inner<K, V>, place: number): Node<K, V> {
    const child = items[place] as Node<K, V>;
    if (child.era === this.#era) return child;
    const copy = this.#copied(child);
    items[place] = copy;
    return copy;
  }

  #copied(node: Node<K, V>): Node<K, V> {
    this.#changes++;
    return (node as Leaf<K, V>).copy(this.#era);
  }

  /** So many keys have come to the leaf that was written, or gone. */
  #count(more: number): void {
    this.#changes++;
    let node = this.#root;
    node.count += more;
    for (let level = this.#height; level > 0; level--) {
      node = (node as Inner<K, V>).items[way[level] as number] as Node<K, V>;
      node.count += more;
    }
  }

  /** Cuts what is full on the way to the key, from above, so that there is always room for one more child. */
  #makeRoom(key: K): void {
    if (this.#root.size === MOST) {
      const above = new TreeNode<K, Node<K, V>>(this.#era, this.size);
      above.insert(0, this.#root.keys[0] as K, this.#root);
      this.#root = above as Inner<K, V>;
      this.#height++;
    }
    let node = this.#root as Inner<K, V>;
    let isLast = true;
    for (let level = this.#height; level > 0; level--) {
      let place = this.#childAt(node, key);
      const child = node.items[place] as Node<K, V>;
      isLast &&= place === node.size - 1;
      if (child.size === MOST) {
        // Keys that come in order leave full nodes behind.
        const isNewest = isLast && this.#order.upTo(child.keys, MOST, key) === MOST;
        this.#cut(node, place, isNewest ? MOST - (level === 1 ? 1 : CHILDREN) : MOST / 2, level === 1);
        place = this.#childAt(node, key);
      }
      node = node.items[place] as Inner<K, V>;
    }
  }

  #cut(parent: Inner<K, V>, place: number, from: number, isLeaf: boolean): void {
    const child = parent.items[place] as Node<K, V>;
    const rest = (child as Inner<K, V>).cut(from);
    rest.count = isLeaf ? rest.size : countOf(rest);
    child.count -= rest.count;
    parent.insert(place + 1, rest.keys[0] as K, rest);
  }

  /** Joins what has too few items, from below, on the way to the leaf that was written. */
  #mend(node: Inner<K, V>, level: number): void {
    const place = way[level] as number;
    const child = node.items[place] as Node<K, V>;
    if (level > 1) this.#mend(child as Inner<K, V>, level - 1);
    if (child.size >= LEAST) return;
    const first = Math.max(0, place - 1);
    const [one, next] = [this.#childToWrite(node, first), node.items[first + 1] as Node<K, V>];
    // What a leaf has first is a key, and may be after the edge of the leaf.
    const low = (level === 1 ? next : node).keys[level === 1 ? 0 : first + 1] as K;
    (one as Leaf<K, V>).join(next as Leaf<K, V>, low);
    node.remove(first + 1);
    if (one.size > JOINED) this.#cut(node, first, one.size >> 1, level === 1);
  }
}

/** A place between two keys of a leaf. */
export interface Place<K, V> {
  readonly leaf: TreeNode<K, V>;
  /** How many keys of the leaf are before it. */
  readonly at: number;
  /** Where the leaf after it begins, or backwards this one; undefined if there is none. */
  readonly edge: K | undefined;
}

function countOf<K, V>({ items, size }: Inner<K, V>): number {
  let count = 0;
  for (let i = 0; i < size; i++) count += items[i]?.count ?? 0;
  return count;
}
