/* What a reader needs to know about a history, whichever layout holds it. */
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

/** Segments without a gap, in ascending order, and the checkpoints from which a restore can follow them. Segments can overlap. */
export interface LogRun {
  readonly checkpoints: readonly ArchivedCheckpoint[];
  readonly segments: readonly Segment[];
}

/** The objects that one history has in one layout. */
export interface HistoryPart {
  /** All generations of the cluster in this layout. */
  readonly generations: readonly Generation[];
  /** In ascending order of log index and then of generation. */
  readonly checkpoints: readonly ArchivedCheckpoint[];
  /** In ascending order of their first index. They can overlap. */
  readonly segments: readonly Segment[];
  /** Returns the index and the calendar time of a checkpoint. */
  pointOf(checkpoint: ArchivedCheckpoint): LogPoint;
  /** Returns the runs of the log, each with those of `checkpoints` that lie on it. */
  runs(checkpoints: readonly ArchivedCheckpoint[], storage: 'warm' | 'any'): LogRun[];
  hasLostSegmentAfter(index: number): boolean;
}

/** A checkpoint, or the checkpoints on a run with its segments from the first of them on. */
type RestorableSpan = LogRun & Pick<RestorableRange, 'from' | 'to'>;

/** The state at a time. */
export interface StateAtTime {
  readonly index: number;
  /** The states after which the clock jumped over that time. */
  readonly skipped: readonly LogPoint[];
}

/** Returns the index and the calendar time of the last entry or checkpoint. The parts must not all be empty. */
export function endOfParts(parts: readonly HistoryPart[]): LogPoint {
  return parts
    .flatMap((part) => [...part.checkpoints.map((each) => part.pointOf(each)), ...part.segments.map(endOf)])
    .reduce((a, b) => (b.index >= a.index ? b : a));
}

export function lastGroupTimeOf({ checkpoints, segments }: HistoryPart): number {
  return segments.reduce((max, { lastTime }) => Math.max(max, lastTime), checkpoints.at(-1)?.time ?? 0);
}

export function restorableSpans(
  part: HistoryPart,
  checkpoints: readonly ArchivedCheckpoint[],
  storage: 'warm' | 'any',
): RestorableSpan[] {
  const spans: RestorableSpan[] = checkpoints.map((each) => {
    const point = part.pointOf(each);
    return { from: point, to: point, checkpoints: [each], segments: [] };
  });
  for (const run of part.runs(checkpoints, storage)) {
    const [first] = run.checkpoints;
    if (first === undefined) continue;
    const segments = run.segments.filter(({ last }) => last > first.index);
    const tip = segments.at(-1);
    if (tip !== undefined) spans.push({ ...run, from: part.pointOf(first), to: endOf(tip), segments });
  }
  return spans;
}

/** Merges the spans that overlap, and returns the ranges in ascending order. */
export function mergeSpans(spans: readonly RestorableSpan[]): RestorableRange[] {
  const ranges: RestorableRange[] = [];
  for (const { from, to, segments } of spans.toSorted((a, b) => byIndex(a.from, b.from))) {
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
