/** A position in the replicated log. The first entry has index 1; index 0 means "before the first entry". */
export type Index = number & { readonly __brand: 'Index' };

/** A Raft term (Raft §5.1). Term 0 is the term of "no entry" and of a node that has never voted. */
export type Term = number & { readonly __brand: 'Term' };

/** Identifies one entry: within a cluster, index and term together are unique (Raft §5.3). */
export interface Cursor {
  /** The term of the leader that created the entry. */
  readonly term: Term;
  /** The position in the log. The first entry has index 1. */
  readonly index: Index;
}

/** The position before the first entry. */
export const ORIGIN: Cursor = Object.freeze({ term: 0 as Term, index: 0 as Index });

/**
 * Converts a number to an index.
 *
 * @throws RangeError if the value is not a non-negative safe integer.
 */
export function toIndex(value: number): Index {
  if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`not a log index: ${value}`);
  return value as Index;
}

/**
 * Converts a number to a term.
 *
 * @throws RangeError if the value is not a non-negative safe integer.
 */
export function toTerm(value: number): Term {
  if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`not a term: ${value}`);
  return value as Term;
}

/**
 * Creates a cursor.
 * @throws RangeError unless both numbers are non-negative safe integers.
 */
export function cursor(term: number, index: number): Cursor {
  return { term: toTerm(term), index: toIndex(index) };
}

/** True if both cursors identify the same entry. */
export function sameCursor(a: Cursor, b: Cursor): boolean {
  return a.index === b.index && a.term === b.term;
}

/** Returns `index + by`. The caller must ensure that the result is not negative. */
export function offset(index: Index, by: number): Index {
  return (index + by) as Index;
}

/** Formats a cursor as `index (term t)`, for messages and logs. */
export function showCursor(at: Cursor): string {
  return `${at.index} (term ${at.term})`;
}
