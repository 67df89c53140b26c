import type { SnapshotSpan } from '@smalti/core';
import type { CollectionLeaf, CollectionStore } from '../entries/collection-store.ts';
import type { Tree } from '../entries/tree.ts';

/** The entries of a large collection, which have their own spans. */
interface LargeEntries {
  readonly tree: Tree;
  /**
   * Everything besides the tree that affects the snapshot items. The section and the collection's key are
   * part of each item key, and the collection's type decides how values are encoded.
   */
  readonly scope: string;
}

/**
 * The layout of the snapshot items of the collections in one leaf of the key tree. Consecutive head items and
 * packed (small) collections share one span.
 */
interface LeafLayout {
  readonly section: number;
  readonly length: number;
  readonly pieces: readonly (SnapshotSpan | LargeEntries)[];
}

/**
 * Caching by leaf is safe. Every write to a collection replaces its record, and a leaf that a snapshot shares
 * is copied before such a write.
 */
const layoutCache = new WeakMap<CollectionLeaf, LeafLayout>();

/** Yields the spans of a database's collections. The store must belong to a snapshot. */
export function* collectionSpans(
  section: number,
  collections: CollectionStore,
): Generator<SnapshotSpan, void> {
  for (const leaf of collections.leaves()) {
    let layout = layoutCache.get(leaf);
    if (layout?.section !== section) {
      layout = computeLayout(section, leaf);
      layoutCache.set(leaf, layout);
    }
    for (const piece of layout.pieces) {
      if ('tree' in piece) yield* piece.tree.spans(piece.scope);
      else yield piece;
    }
  }
}

/** Returns the number of snapshot items of the collections in a leaf. */
export function countItemsInLeaf(leaf: CollectionLeaf): number {
  return (layoutCache.get(leaf) ?? computeLayout(0, leaf)).length;
}

function computeLayout(section: number, { size, keys, items }: CollectionLeaf): LeafLayout {
  const pieces: (SnapshotSpan | LargeEntries)[] = [];
  let [length, inSpan] = [0, 0];
  for (const [i, { type, entries, size: count }] of items.slice(0, size).entries()) {
    length += 1 + count;
    if (typeof entries === 'string') {
      inSpan += 1 + count;
    } else {
      pieces.push({ length: inSpan + 1 }, { tree: entries, scope: `${section} ${type} ${keys[i]}` });
      inSpan = 0;
    }
  }
  if (inSpan > 0) pieces.push({ length: inSpan });
  return { section, length, pieces };
}
