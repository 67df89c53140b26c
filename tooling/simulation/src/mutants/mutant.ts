/** A place in the product's source, and what stands there with the bug. */
export interface Change {
  /** From the root of the repository; a source of a published package. */
  readonly file: string;
  /** Stands there exactly once. */
  readonly find: string;
  readonly replace: string;
}

/** A change that can be planted in the product's source before it is loaded. */
export interface Planted extends Change {
  /** For the command line. */
  readonly id: string;
  /** Further places, where what is made sure of more than once is made sure of again. */
  readonly also?: readonly Change[];
}

/** A known bug: seeds or tests have to find it. */
export interface Mutant extends Planted {
  /** The hazard that it brings back, or a rule of Raft. */
  readonly of: string;
  /** What is wrong with it. */
  readonly what: string;
}
