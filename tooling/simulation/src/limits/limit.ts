/** What stands in the place of a constant: a number, or an object of several. */
export type LimitValue = number | Readonly<Record<string, number>>;

/** A constant of the product that bounds or delays something. */
export interface Limit {
  /** Its name in the source. */
  readonly name: string;
  /** Other values that it may have in a run. */
  readonly values: readonly LimitValue[];
  /** Constants of the same file that are computed from it when that is loaded, and the part of it that they are. */
  readonly shares?: Readonly<Record<string, number>>;
}

/** By the package and the name of the source that has them, whatever folder it is in: `core/session-limits`. */
export type Limits = Readonly<Record<string, readonly Limit[]>>;

/** Of a plan: `<source>:<name>` and its value. What is not named is as it is in the source. */
export type DrawnLimits = Readonly<Record<string, LimitValue>>;
