import type { SnapshotSpan } from '@smalti/core';
import type { OrderedTree, Place } from './ordered-tree.ts';

interface LeafSpan extends SnapshotSpan {
  readonly scope: string;
}

const spanCache = new WeakMap<object, LeafSpan>();

/**
 * Iterates over a tree's leaves that hold keys, in order. The tree must not be written meanwhile, and callers
 * must not modify a leaf.
 */
export function* leavesOf<K, V>(tree: OrderedTree<K, V>): Generator<Place<K, V>['leaf'], undefined> {
  let from: K | undefined;
  do {
    const { leaf, edge } = tree.seek(from, false, false);
    if (leaf.size > 0) yield leaf;
    from = edge;
  } while (from !== undefined);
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
