/*
 * This file computes which states a restore can reach in a history, which is one unbranched sequence of a
 * cluster's archived checkpoints and log segments. An archive has two layouts, and a history can have objects
 * in each. `HistoryPart` is the common view of its objects in one layout.
 *
 * A state can be restored if it is a checkpoint, or if segments lead to it from a checkpoint without a gap.
 */
import { SmaltiError } from '@smalti/core';
import {
  type ArchivedCheckpoint,
  byIndex,
  type Generation,
  type LogPoint,
  totalBytes,
} from '../archive/layout.ts';
import { endOf, type Segment } from '../archive/log-layout.ts';

/** A part of a history in which every index and every time can be restored. Times are calendar times. */
export interface RestorableRange {
  readonly from: LogPoint;
  readonly to: LogPoint;
  /** The size of the range's segments in the archive. */
  readonly logBytes: number;
}

/**
 * A contiguous log consists of segments without a gap, and the checkpoints from which a restore can replay
 * them. The segments are in ascending order, and can overlap.
 */
export interface ContiguousLog {
  readonly checkpoints: readonly ArchivedCheckpoint[];
  readonly segments: readonly Segment[];
}

/** A part consists of the checkpoints and log segments that one history has in one layout. */
export interface HistoryPart {
  /** All generations of the cluster in this layout. */
  readonly generations: readonly Generation[];
  /** In ascending order of log index and then of generation. */
  readonly checkpoints: readonly ArchivedCheckpoint[];
  /** In ascending order of their first index. They can overlap. */
  readonly segments: readonly Segment[];
  /** Returns the index and the calendar time of a checkpoint. */
  pointOf(checkpoint: ArchivedCheckpoint): LogPoint;
  /**
   * Splits the log at its gaps, and returns each piece with those of `checkpoints` from which it can be
   * replayed.
   * @param storage `warm` leaves out the segments in cold storage, which cannot be read at once.
   */
  contiguousLogs(checkpoints: readonly ArchivedCheckpoint[], storage: 'warm' | 'any'): ContiguousLog[];
  /** Returns true if a segment after `index` was uploaded once, and is now missing. */
  hasLostSegmentAfter(index: number): boolean;
}

/**
 * This range has the objects that restore it: a single checkpoint, or a contiguous log from its first
 * checkpoint on. It may overlap other ranges.
 */
type UnmergedRange = ContiguousLog & Pick<RestorableRange, 'from' | 'to'>;

/** A search by calendar time returns the log index of the state at that time. */
export interface StateAtTime {
  readonly index: number;
  /** The states after which the clock jumped over that time. */
  readonly skipped: readonly LogPoint[];
}

/**
 * Returns the index and the calendar time of the last entry or checkpoint. The parts must not all be empty.
 */
export function endOfParts(parts: readonly HistoryPart[]): LogPoint {
  return parts
    .flatMap((part) => [...part.checkpoints.map((each) => part.pointOf(each)), ...part.segments.map(endOf)])
    .reduce((a, b) => (b.index >= a.index ? b : a));
}

/** Returns the group time of the last entry or checkpoint. */
export function lastGroupTimeOf({ checkpoints, segments }: HistoryPart): number {
  return segments.reduce((max, { lastTime }) => Math.max(max, lastTime), checkpoints.at(-1)?.time ?? 0);
}

/** Returns one range for each of `checkpoints`, and one for each contiguous log that continues from them. */
export function unmergedRanges(
  part: HistoryPart,
  checkpoints: readonly ArchivedCheckpoint[],
  storage: 'warm' | 'any',
): UnmergedRange[] {
  const ranges: UnmergedRange[] = checkpoints.map((each) => {
    const point = part.pointOf(each);
    return { from: point, to: point, checkpoints: [each], segments: [] };
  });
  for (const log of part.contiguousLogs(checkpoints, storage)) {
    const [first] = log.checkpoints;
    if (first === undefined) continue;
    const segments = log.segments.filter(({ last }) => last > first.index);
    const lastSegment = segments.at(-1);
    if (lastSegment !== undefined)
      ranges.push({ ...log, from: part.pointOf(first), to: endOf(lastSegment), segments });
  }
  return ranges;
}

/** Merges the ranges that overlap, and returns the result in ascending order. */
export function mergeRanges(unmerged: readonly UnmergedRange[]): RestorableRange[] {
  const ranges: RestorableRange[] = [];
  for (const { from, to, segments } of unmerged.toSorted((a, b) => byIndex(a.from, b.from))) {
    const last = ranges.at(-1);
    if (last === undefined || from.index > /* mark: range-end */ last.to.index)
      ranges.push({ from, to, logBytes: totalBytes(segments) });
    else if (to.index > last.to.index) {
      const added = totalBytes(segments.filter((each) => each.last > last.to.index));
      ranges[ranges.length - 1] = { from: last.from, to, logBytes: last.logBytes + added };
    }
  }
  return ranges;
}

/** Returns the error for a time that may mean each of several states. */
export function ambiguousTimeError(time: number, meant: readonly LogPoint[]): SmaltiError {
  const points = [...new Map(meant.map((each) => [each.index, each])).values()].sort(byIndex);
  const message = `${new Date(time).toISOString()} is ambiguous, because the cluster's clock was set back: select one of the indexes ${points.map(({ index }) => index).join(', ')}`;
  return new SmaltiError('BAD_OPTION', message, { details: { points } });
}
