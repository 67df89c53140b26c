/** Text to insert before and after a range of source code. If there is no closing text, only the opening text is inserted. */
export interface Insertion {
  readonly start: number;
  readonly opening: string;
  readonly end: number;
  readonly closing: string;
}

/**
 * Returns the source with all insertions applied.
 *
 * @param insertions if two start at the same offset, the outer one must come first.
 */
export function withInsertions(source: string, insertions: readonly Insertion[]): string {
  // At the same offset, inner insertions close before outer ones, and all closings precede any opening.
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
