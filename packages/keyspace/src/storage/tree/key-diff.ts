import type { OrderedTree } from './ordered-tree.ts';
import type { TreeNode } from './tree-node.ts';

type NodeOrKey = string | TreeNode<string, unknown>;

/** The height of a key, which is one level below its leaf. */
const KEY_HEIGHT = -1;
/** A key counts as one more step for each time that it has this many bytes. */
export const KEY_BYTES_PER_STEP = 256;

/** The subtrees and keys of a tree that are still to be compared. The first in key order is on top. */
class TreeCursor {
  readonly #parts: NodeOrKey[];
  readonly #heights: number[];

  constructor(tree: OrderedTree<string, unknown> | null) {
    this.#parts = tree === null ? [] : [tree.root];
    this.#heights = tree === null ? [] : [tree.height];
  }

  get top(): NodeOrKey | undefined {
    return this.#parts.length === 0 ? undefined : this.#parts[this.#parts.length - 1];
  }

  get height(): number {
    return this.#heights.at(-1) ?? KEY_HEIGHT;
  }

  pop(): NodeOrKey | undefined {
    this.#heights.pop();
    return this.#parts.pop();
  }

  /** Replaces the node on top by its children or keys. */
  expand(): void {
    const { height } = this;
    const { size, keys, items } = (this.pop() as TreeNode<string, NodeOrKey>).open();
    for (let at = size - 1; at >= 0; at--) {
      this.#parts.push((height === 0 ? keys : items)[at] as NodeOrKey);
      this.#heights.push(height - 1);
    }
  }
}

/** Receives the differences between two trees. */
export interface KeySink {
  add(key: string): void;
  remove(key: string): void;
}

/**
 * Finds the keys that only one of two trees has. Shared nodes are skipped, so for two versions of a tree the
 * work depends on the writes between them, and not on the size. Neither tree may be written until the
 * comparison has ended.
 */
export class KeyDiff {
  readonly #before: TreeCursor;
  readonly #after: TreeCursor;

  /** @param before null for an empty tree. */
  constructor(before: OrderedTree<string, unknown> | null, after: OrderedTree<string, unknown>) {
    this.#before = new TreeCursor(before);
    this.#after = new TreeCursor(after);
  }

  /**
   * Compares up to `max` more keys or nodes, or fewer if the keys are long. Returns true once the comparison
   * has ended.
   */
  advance(max: number, sink: KeySink): boolean {
    const [before, after] = [this.#before, this.#after];
    for (let left = max; left > 0; left--) {
      const old = before.top;
      const now = after.top;
      if (old === now) {
        if (old === undefined) break;
        before.pop();
        after.pop();
      } else if (typeof old === 'object' || typeof now === 'object') {
        (before.height > after.height ? before : after).expand();
      } else if (now === undefined || (old !== undefined && old < now)) {
        left -= (old as string).length / KEY_BYTES_PER_STEP;
        sink.remove(before.pop() as string);
      } else {
        left -= now.length / KEY_BYTES_PER_STEP;
        sink.add(after.pop() as string);
      }
    }
    return before.top === undefined && after.top === undefined;
  }
}
