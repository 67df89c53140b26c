import type { Order, OrderedTree } from '../../../src/storage/tree/index.ts';
import type { TreeNode } from '../../../src/storage/tree/tree-node.ts';

const MAX_NODE_ITEMS = 64;
const MIN_NODE_ITEMS = 16;

/** Asserts the tree's invariants, which hold between any two calls. It opens all leaves. */
export function checkTree<K, V>(tree: OrderedTree<K, V>, order: Order<K>): void {
  const isOf = (key: K, low: K | null, high: K | null): boolean => {
    return (low === null || !order.isBefore(key, low)) && (high === null || order.isBefore(key, high));
  };
  const visit = (node: TreeNode<K, unknown>, level: number, low: K | null, high: K | null): void => {
    const { keys, items, size, count } = node.open();
    assertThat(size <= MAX_NODE_ITEMS && keys.length === items.length, 'a node has room');
    // The rightmost nodes may be new, and so may be nearly empty.
    assertThat(high === null || size >= MIN_NODE_ITEMS, 'a node is not nearly empty');
    assertThat(node === tree.root || size >= (level > 0 ? 2 : 1), 'a node has neighbours');
    for (let i = size; i < keys.length; i++) {
      assertThat(keys[i] === undefined && items[i] === undefined, 'what has gone is let go of');
    }
    // The first key of an inner node is unused.
    const first = level > 0 ? 1 : 0;
    for (let i = first; i < size; i++) {
      assertThat(isOf(keys[i] as K, low, high), 'keys are where they are looked for');
      assertThat(i === first || order.isBefore(keys[i - 1] as K, keys[i] as K), 'keys are in order');
    }
    let found = size;
    if (level > 0) {
      found = 0;
      for (let i = 0; i < size; i++) {
        const child = items[i] as TreeNode<K, unknown>;
        visit(child, level - 1, i === 0 ? low : (keys[i] as K), i + 1 < size ? (keys[i + 1] as K) : high);
        found += child.count;
      }
    }
    assertThat(count === found, 'keys are counted');
  };
  visit(tree.root, tree.height, null, null);
}

function assertThat(holds: boolean, what: string): void {
  if (!holds) throw new Error(`it does not hold that ${what}`);
}
