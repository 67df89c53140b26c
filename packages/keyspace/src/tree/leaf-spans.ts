import type { SnapshotSpan } from '@smalti/core';
import type { OrderedTree, Place } from './ordered-tree.ts';

interface LeafSpan extends SnapshotSpan {
  readonly scope: string;
}

const spans = new WeakMap<object, LeafSpan>();

/** Iterates over a tree's leaves that hold keys, in order. The tree must not be written meanwhile, and callers must not modify a leaf. */
export function* leavesOf<K, V>(tree: OrderedTree<K, V>): Generator<Place<K, V>['leaf'], undefined> {
  let from: K | undefined;
  do {
    const { leaf, edge } = tree.seek(from, false, false);
    if (leaf.size > 0) yield leaf;
    from = edge;
  } while (from !== undefined);
}

/**
 * Yields one snapshot span per leaf of a tree that has one item per key. The tree must be a copy-on-write clone that is not written: its
 * leaves never change then, so a leaf that a later clone shares has the same span there.
 *
 * @param scope stands for everything besides the keys and values on which the items depend. A leaf gets a new span in another scope.
 */
export function* leafSpans<K, V>(tree: OrderedTree<K, V>, scope = ''): Generator<SnapshotSpan, void> {
  for (const leaf of leavesOf(tree)) {
    let span = spans.get(leaf);
    if (span?.scope !== scope) {
      span = { length: leaf.size, scope };
      spans.set(leaf, span);
    }
    yield span;
  }
}
