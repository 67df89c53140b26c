/*
 * This file reads objects of archive layout 1 to find the forks between histories that the keys alone do not
 * show. It compares the last segment of a *path*, which is a chain of log segments, with an overlapping
 * segment or with the next checkpoint after a gap. The two belong to different histories if their entries
 * differ, or if the term falls across the gap.
 */
import { compareBytes, SmaltiError } from '@smalti/core';
import { type ArchiveClient, forEachConcurrently } from '../archive/archive-client.ts';
import type { ArchivedCheckpoint } from '../archive/layout.ts';
import { type Segment, shortName } from '../archive/log-layout.ts';
import { readManifestObject } from '../archive/objects.ts';
import { readSegment } from '../archive/segment.ts';
import { endsOf, type SegmentPath } from './paths.ts';

/**
 * Only the newest overlaps and gaps are read. By the time of the older ones, checkpoints and records show a
 * fork.
 */
const MAX_COMPARISONS = 16;

/** The result of reading the last segment of a path, and another segment or a checkpoint. */
export interface Comparison {
  /** The id of a segment, or the short name of a checkpoint, for each of the two. */
  readonly ids: readonly [string, string];
  /** True if the two belong to different histories. */
  readonly differs: boolean;
}

/**
 * Compares the end of each path with the segments of other paths that cover it. Keys do not show a fork in
 * the middle of a segment: after a change of leader, one history also has overlapping segments. A segment
 * that cannot be read proves nothing, and is left out.
 *
 * @param paths in descending order of their last index.
 */
export async function compareOverlaps(
  client: ArchiveClient,
  segments: readonly Segment[],
  paths: readonly SegmentPath[],
  signal: AbortSignal,
): Promise<Comparison[]> {
  const comparisons: Comparison[] = [];
  const read = (segment: Segment) => readSegment(client, segment, signal).catch(nullIfUnreadable);
  const pairs = paths.flatMap((path) => {
    const { tip } = endsOf(path);
    const others = segments.filter(
      ({ id, first, last }) => id !== tip.id && first <= tip.last && tip.last <= last,
    );
    return others.map((other) => [tip, other] as const);
  });
  await forEachConcurrently(pairs.slice(0, MAX_COMPARISONS), async ([tip, other]) => {
    const ids = [tip.id, other.id] as const;
    const [ofTip, ofOther] = [await read(tip), await read(other)];
    if (ofTip === null || ofOther === null) return;
    const differs = ofTip.some(
      ({ index, frame }) => compareBytes(frame, ofOther[index - other.first]?.frame ?? frame) !== 0,
    );
    comparisons.push({ ids, differs });
  });
  return comparisons;
}

/**
 * Compares the end of each path before a gap with the next checkpoint. Terms never fall within one history,
 * but a copy of a data directory begins a new term, which the original need not have reached. An object that
 * cannot be read proves nothing, and is left out.
 *
 * @param paths in descending order of their last index.
 * @param checkpoints in ascending order.
 */
export async function compareAcrossGaps(
  client: ArchiveClient,
  paths: readonly SegmentPath[],
  checkpoints: readonly ArchivedCheckpoint[],
  signal: AbortSignal,
): Promise<Comparison[]> {
  const comparisons: Comparison[] = [];
  const ends = paths.map(endsOf);
  const pairs = ends.flatMap(({ tip }) => {
    const isContinued = ends.some((other) => other.head.first <= tip.last && tip.last < other.tip.last);
    const next = checkpoints.find(({ index }) => index > tip.last);
    return isContinued || next === undefined ? [] : [[tip, next] as const];
  });
  await forEachConcurrently(pairs.slice(0, MAX_COMPARISONS), async ([tip, next]) => {
    const ids = [tip.id, shortName(next)] as const;
    const last = (await readSegment(client, tip, signal).catch(nullIfUnreadable))?.at(-1);
    const object = await readManifestObject(client, next, signal).catch(nullIfUnreadable);
    if (last !== undefined && object !== null)
      comparisons.push({
        ids,
        differs: last.term > object.manifest.anchor.term,
      });
  });
  return comparisons;
}

function nullIfUnreadable(error: unknown): null {
  if (!(error instanceof SmaltiError) || error.retryable) throw error;
  return null;
}
