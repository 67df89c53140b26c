export { Generation } from './generation.ts';
export { KEY_BYTES_PER_STEP, KeyDiff } from './key-diff.ts';
export { leafSpans, leavesOf } from './leaf-spans.ts';
export { type Order, orderBy, textOrder } from './order.ts';
export { OrderedTree } from './ordered-tree.ts';
export { type LeafSource, MAX_NODE_ITEMS, MIN_NODE_ITEMS, type TreeNode } from './tree-node.ts';
