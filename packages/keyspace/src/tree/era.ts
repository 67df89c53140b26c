/**
 * A copy-on-write generation, during which a tree's owner may write its nodes in place. It ends when the tree is shared: nodes of another
 * era are copied by the first write that reaches them. Nested trees use the era of the outer tree.
 */
export class Era {}
