/** A location in the product's source, and its buggy replacement. */
export interface Change {
  /** The source file of a published package, relative to the repository root. */
  readonly file: string;
  /** Must occur exactly once in the file. */
  readonly find: string;
  readonly replace: string;
}

/** A change that can be planted in the product's source before it is loaded. */
export interface Planted extends Change {
  /** The name used on the command line. */
  readonly id: string;
  /** Additional changes that disable other checks of the same condition, which would otherwise mask the bug. */
  readonly also?: readonly Change[];
}

/** A known bug that seeds or tests must catch. */
export interface Mutant extends Planted {
  /** The hazard that the bug reintroduces, or the Raft rule that it breaks. */
  readonly of: string;
  /** A description of the bug. */
  readonly what: string;
}
