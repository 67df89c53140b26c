import type { Hasher } from '@smalti/core';
import { compareBytes } from '@smalti/core';
import type { CheckpointFormat, Tree } from '@smalti/core/checkpoint';
import { DamagedChunk, type Walk, walkTree } from '@smalti/core/checkpoint';
import { checkChunk } from '@smalti/core/internal';

/**
 * Walks a tree as {@link walkTree} does, but yields only the items whose keys are at least `from` and below
 * `to`. Outside that range, it reads only the chunks of a binary search, and the start of the range's first
 * leaf. The search compares the first keys of subtrees, because the inner nodes of format 1 have no keys.
 */
export function* walkRange(
  whole: Tree,
  format: CheckpointFormat,
  hasher: Hasher,
  [from, to]: readonly [from: Uint8Array, to: Uint8Array],
): Walk {
  /** Returns no subtree for a leaf. */
  function* subtreesOf({ top, items, bytes }: Tree): Walk<Tree[]> {
    if (top === null) return [];
    const found = (yield { get: [top] })?.[0] ?? null;
    if (found === null) throw new DamagedChunk(top, 'it is missing');
    const { chunk } = checkChunk(
      found,
      { kind: 'node', name: top, level: null, items, bytes },
      format,
      hasher,
    );
    if (chunk.kind !== 'inner') return [];
    return chunk.children.map((child) => ({ top: child.name, items: child.items, bytes: child.bytes }));
  }

  function* startsBefore(tree: Tree, key: Uint8Array): Walk<boolean> {
    const [subtree] = yield* subtreesOf(tree);
    if (subtree !== undefined) return yield* startsBefore(subtree, key);
    const steps = walkTree(tree, format, hasher);
    let step = steps.next();
    while (step.done !== true && 'get' in step.value) step = steps.next(yield step.value);
    const first = step.done !== true && 'items' in step.value ? step.value.items[0] : undefined;
    return first !== undefined && compareBytes(first.key, key) < 0;
  }

  /** Filters each step as it arrives, because the split items of one leaf may not fit in memory together. */
  function* walkLeaf(leaf: Tree): Walk {
    const steps = walkTree(leaf, format, hasher);
    for (let step = steps.next(); step.done !== true;) {
      if ('items' in step.value) {
        const below = step.value.items.filter(({ key }) => compareBytes(key, to) < 0);
        yield { items: below.filter(({ key }) => compareBytes(key, from) >= 0) };
        if (below.length < step.value.items.length) return;
      }
      step = steps.next('get' in step.value ? yield step.value : undefined);
    }
  }

  function* countStartingBefore(trees: readonly Tree[], key: Uint8Array): Walk<number> {
    let [low, high] = [0, trees.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (yield* startsBefore(trees[middle] as Tree, key)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  function* walk(tree: Tree): Walk {
    const subtrees = yield* subtreesOf(tree);
    if (subtrees.length === 0) return yield* walkLeaf(tree);
    const first = Math.max(0, (yield* countStartingBefore(subtrees, from)) - 1);
    const last = (yield* countStartingBefore(subtrees, to)) - 1;
    for (let at = first; at <= last; at++) {
      const subtree = subtrees[at] as Tree;
      yield* at === first || at === last ? walk(subtree) : walkTree(subtree, format, hasher);
    }
  }

  yield* walk(whole);
}
