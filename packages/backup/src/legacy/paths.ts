/*
 * This file links the log segments of layout 1 into chains, called *paths*, and finds the checkpoints from
 * which a restore can replay each path. A segment names its parent, which is the segment or checkpoint before
 * it. Two segments are linked only by that name, never by adjacent indexes alone, because a copy of the
 * cluster can have other entries at the same indexes.
 */
import type { ArchivedCheckpoint } from '../archive/layout.ts';
import { type Segment, shortName } from '../archive/log-layout.ts';

/** Consecutive segments, each the parent of the next. A path is never empty. */
export type SegmentPath = readonly Segment[];

/** Returns the longest path to each segment without children, in descending order of the last index. */
export function buildPaths(segments: readonly Segment[]): readonly SegmentPath[] {
  const byEnd = new Map(segments.map((each) => [`${each.last} ${each.id}`, each]));
  const parentOf = ({ first, parent }: Segment) => byEnd.get(`${first - 1} ${parent}`);
  const parents = new Set(segments.map(parentOf));
  const leaves = [...byEnd.values()].filter((each) => !parents.has(each)).sort((a, b) => b.last - a.last);
  return leaves.map((leaf) => {
    const path: Segment[] = [];
    for (let next: Segment | undefined = leaf; next !== undefined; next = parentOf(next)) path.push(next);
    return path.reverse();
  });
}

export function endsOf(path: SegmentPath): { readonly head: Segment; readonly tip: Segment } {
  return { head: path[0] as Segment, tip: path.at(-1) as Segment };
}

/** Returns the short names of the checkpoints that a path shows, whether or not the archive has them. */
export function checkpointNamesOn(path: SegmentPath): string[] {
  return [endsOf(path).head.parent, ...path.flatMap(({ agreed }) => agreed?.name ?? [])];
}

/** Returns the checkpoints from which a restore can follow the path to its end. */
export function checkpointsOn(
  path: SegmentPath,
  checkpoints: readonly ArchivedCheckpoint[],
): ArchivedCheckpoint[] {
  const { head } = endsOf(path);
  const named = new Set(path.map(({ agreed }) => agreed && `${agreed.index} ${agreed.name}`));
  named.add(`${head.first - 1} ${head.parent}`);
  return checkpoints.filter(
    (each) => each.index >= head.first - 1 && named.has(`${each.index} ${shortName(each)}`),
  );
}
