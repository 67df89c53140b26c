/**
 * A copy-on-write generation, during which a tree's nodes may be written in place. The generation ends when
 * the tree is shared. Nodes of another generation are copied by the first write that reaches them. Nested
 * trees use the generation of the outer tree.
 */
export class Generation {}
