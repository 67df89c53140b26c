import type { ItemChange, SnapshotItem } from '@smalti/core';
import { compareBytes } from '@smalti/core';
import type { LeafEntry, NodeRef } from '@smalti/core/internal';
import { ChildEntry } from '@smalti/core/internal';
import type { StoredTree } from './stored-tree.ts';

/** The rest of a tree in key order, as subtrees and entries. */
class TreeCursor {
  readonly #tree: StoredTree;
  /** The next element is last. */
  readonly #stack: (NodeRef | LeafEntry)[];

  constructor(tree: StoredTree) {
    this.#tree = tree;
    this.#stack = tree.top === null ? [] : [tree.top];
  }

  get isEmpty(): boolean {
    return this.#stack.length === 0;
  }

  /** Returns true if the same subtree or split item comes next in both cursors. */
  hasSameNext(other: TreeCursor): boolean {
    const [own, others] = [this.#stack.at(-1), other.#stack.at(-1)];
    if (own instanceof ChildEntry && others instanceof ChildEntry) return own.hasSameName(others);
    return this.#name !== null && this.#name === other.#name;
  }

  /** The hash of the next subtree or split item, or null for anything else. */
  get #name(): string | null {
    const next = this.#stack.at(-1);
    if (next === undefined || 'key' in next) return null;
    return 'top' in next ? next.top : next.name;
  }

  /** The level of the next subtree, or -1 for anything else. */
  get level(): number {
    const next = this.#stack.at(-1);
    return next !== undefined && 'kind' in next ? this.#tree.levelOf(next) : -1;
  }

  /** Replaces the next subtree with its children. */
  descend(): void {
    const node = this.#tree.node(this.#stack.pop() as NodeRef);
    const below = 'inner' in node ? node.inner.children : node.leaf.entries;
    for (const each of below.toReversed()) this.#stack.push(each);
  }

  /** Returns the item of the next entry, or undefined at the end. A split item is read only once. */
  peek(): SnapshotItem | undefined {
    const entry = this.#stack.pop() as LeafEntry | undefined;
    if (entry === undefined) return undefined;
    const item = this.#tree.readItem(entry);
    this.#stack.push(item);
    return item;
  }

  skip(): void {
    this.#stack.pop();
  }
}

/**
 * Yields copies of the items that differ between two trees, in key order. Subtrees with equal hashes are not
 * read.
 */
export function* changesBetween(from: StoredTree, to: StoredTree): Generator<ItemChange, void> {
  const [before, after] = [new TreeCursor(from), new TreeCursor(to)];
  while (!before.isEmpty || !after.isEmpty) {
    if (before.hasSameNext(after)) {
      before.skip();
      after.skip();
      continue;
    }
    const level = Math.max(before.level, after.level);
    if (level >= 0) {
      for (const side of [before, after]) if (side.level === level) side.descend();
      continue;
    }
    const [old, now] = [before.peek(), after.peek()];
    const order = old === undefined ? 1 : now === undefined ? -1 : compareBytes(old.key, now.key);
    if (order <= 0) before.skip();
    if (order >= 0) after.skip();
    if (old !== undefined && order < 0) yield { key: new Uint8Array(old.key), value: undefined };
    else if (now !== undefined && (order > 0 || compareBytes(old?.value as Uint8Array, now.value) !== 0))
      yield { key: new Uint8Array(now.key), value: new Uint8Array(now.value) };
  }
}
