import type { SnapshotSpan } from '@smalti/core';
import type { OrderedTree } from './ordered-tree.ts';
import type { TreeNode } from './tree-node.ts';

interface LeafSpan extends SnapshotSpan {
  readonly scope: string;
}

const spanCache = new WeakMap<object, LeafSpan>();

/**
 * Iterates over a tree's leaves that hold keys, in order. The tree must not be written meanwhile, and callers
 * must not modify a leaf. It opens no leaf.
 */
export function* leavesOf<K, V>(tree: OrderedTree<K, V>): Generator<TreeNode<K, V>, undefined> {
  const stack = [{ node: tree.root, height: tree.height }];
  for (let top = stack.pop(); top !== undefined; top = stack.pop()) {
    const { node, height } = top;
    if (height === 0) {
      if (node.size > 0) yield node as TreeNode<K, V>;
      continue;
    }
    for (let i = node.size - 1; i >= 0; i--)
      stack.push({ node: node.items[i] as TreeNode<K, unknown>, height: height - 1 });
  }
}

/**
 * Yields one snapshot span per leaf of a tree that has one item per key. The tree must be a copy-on-write
 * clone that is never written. Its leaves then never change, so a leaf that is shared with a later clone has
 * the same span in both.
 *
 * @param scope identifies everything that the items depend on, apart from the keys and values. A leaf gets a
 * new span if the scope differs.
 */
export function* leafSpans<K, V>(tree: OrderedTree<K, V>, scope = ''): Generator<SnapshotSpan, void> {
  for (const leaf of leavesOf(tree)) {
    let span = spanCache.get(leaf);
    if (span?.scope !== scope) {
      span = { length: leaf.size, scope };
      spanCache.set(leaf, span);
    }
    yield span;
  }
}
