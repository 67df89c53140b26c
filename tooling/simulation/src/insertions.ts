/** Text that is put into a source around a part of it, or before it if nothing ends it. */
export interface Insertion {
  readonly start: number;
  readonly opening: string;
  readonly end: number;
  readonly closing: string;
}

/**
 * The source with all of them in it.
 *
 * @param insertions of two that begin at one place the outer one comes first.
 */
export function withInsertions(source: string, insertions: readonly Insertion[]): string {
  // Of two that end at one place the inner one has to end first, and whatever ends there does before anything begins.
  const closings = insertions.map(({ end, closing }) => ({ at: end, text: closing })).reverse();
  const openings = insertions.map(({ start, opening }) => ({ at: start, text: opening }));
  let at = 0;
  let result = '';
  for (const insertion of [...closings, ...openings].sort((a, b) => a.at - b.at)) {
    result += source.slice(at, insertion.at) + insertion.text;
    at = insertion.at;
  }
  return result + source.slice(at);
}
