/** An inclusive range of positions, such as log entries, snapshot items or parts of a file. */
export interface Span {
  readonly first: number;
  readonly last: number;
}

/** Returns the number of positions in the span, or 0 if `last` is below `first`. */
export function lengthOf(span: Span): number {
  return Math.max(0, span.last - span.first + 1);
}

/** Returns true if the span contains the position. */
export function holds(span: Span, position: number): boolean {
  return position >= span.first && position <= span.last;
}

/** Returns the overlap of two spans, or null if they do not overlap. */
export function intersect(a: Span, b: Span): Span | null {
  const first = Math.max(a.first, b.first);
  const last = Math.min(a.last, b.last);
  return first <= last ? { first, last } : null;
}

/**
 * Returns the disjoint ranges of `whole` that `covered` leaves out, in ascending order. The spans in
 * `covered` may overlap each other and extend beyond `whole`.
 */
export function holesOf(whole: Span, covered: Iterable<Span>): Span[] {
  const holes: Span[] = [];
  let first = whole.first;
  for (const span of [...covered].sort((a, b) => a.first - b.first)) {
    if (span.last < Math.max(first, span.first)) continue;
    if (span.first > whole.last) break;
    if (span.first > first) holes.push({ first, last: span.first - 1 });
    first = span.last + 1;
  }
  if (first <= whole.last) holes.push({ first, last: whole.last });
  return holes;
}
