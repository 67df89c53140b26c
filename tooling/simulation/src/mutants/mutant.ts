import type { Planted } from '../bugs/bug.ts';

/** A known bug that seeds or tests must catch. */
export interface Mutant extends Planted {
  /** The hazard that the bug reintroduces, or the Raft rule that it breaks. */
  readonly of: string;
  /** A description of the bug. */
  readonly what: string;
}
