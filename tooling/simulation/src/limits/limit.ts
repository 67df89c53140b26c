/** The replacement for a constant: a number, or an object of numbers. */
export type LimitValue = number | Readonly<Record<string, number>>;

/** A product constant that is a limit or a delay. */
export interface Limit {
  /** The constant's name in the source. */
  readonly name: string;
  /** The alternative values that a run may use. */
  readonly values: readonly LimitValue[];
  /**
   * Other constants in the same file are derived from this one at load time. This maps the name of each to
   * its ratio to this constant.
   */
  readonly shares?: Readonly<Record<string, number>>;
}

/** Limits keyed by package and source file name, without folders: `core-internal/session-limits`. */
export type Limits = Readonly<Record<string, readonly Limit[]>>;

/** A plan's overrides, keyed by `<source>:<name>`. Constants that are not listed keep their source values. */
export type DrawnLimits = Readonly<Record<string, LimitValue>>;
