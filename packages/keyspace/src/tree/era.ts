/**
 * A time in which whoever has a tree may write its nodes in place. It ends when the tree is shared: nodes of another era
 * belong to others too, and are copied by the first write that reaches them. Trees within a tree have the era of that one.
 */
export class Era {}
