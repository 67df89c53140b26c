/**
 * A copy-on-write generation, during which a tree's owner may write its nodes in place. It ends when the tree is shared: nodes of another
 * generation are copied by the first write that reaches them. Nested trees use the generation of the outer tree.
 */
export class Generation {}
