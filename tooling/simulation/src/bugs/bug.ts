/** A location in the product's source, and its buggy replacement. */
export interface Change {
  /** The source file of a published package, relative to the repository root. */
  readonly file: string;
  /** This text must occur exactly once in the file. */
  readonly find: string;
  readonly replace: string;
}

/** A change that can be planted in the product's source before it is loaded. */
export interface TextMutation extends Change {
  /** The name used on the command line. */
  readonly id: string;
  /**
   * Additional changes that disable other checks of the same condition, which would otherwise mask the bug.
   */
  readonly also?: readonly Change[];
}

/** A change of the operands that the product's source marks. See `mutation-points.ts`. */
export interface PointMutation extends Pick<TextMutation, 'id' | 'also'> {
  /** The replacement of the operand at each mutation point. */
  readonly marks: Readonly<Record<string, string>>;
}

/**
 * Runs one seed, and returns or throws its problems. It must load the product with `import()`, because the
 * bug is planted first.
 */
export type SeededRun = (seed: number) => Promise<readonly string[]> | Promise<void>;

/**
 * A known bug, and the finder that must find it. A file `planted-bugs.ts` exports a list of them as `BUGS`.
 */
export type Bug = (TextMutation | PointMutation) & {
  readonly what: string;
  /** The finder is the seeded run that must show the bug. */
  readonly run: SeededRun;
  /** A problem of the run must match this pattern. */
  readonly symptom: RegExp;
  /** The search starts at this seed, which found the bug last. Default: 1. */
  readonly seed?: number;
  /** The search gives up after this many seeds. Default: 40. */
  readonly maxSeeds?: number;
};

/** A bug without the fields that its group supplies. It may have a symptom of its own. */
type BugRow<B = Bug> = B extends Bug
  ? Omit<B, 'id' | 'run' | 'symptom'> & Partial<Pick<B, 'symptom'>>
  : never;

/**
 * Returns the bugs that one finder must find, from a table by id. Bugs with the same `run` and seed share
 * their control run.
 */
export function bugsFor(run: SeededRun, symptom: RegExp, rows: Readonly<Record<string, BugRow>>): Bug[] {
  return Object.entries(rows).map(([id, row]) => ({ id, run, symptom, ...row }));
}
