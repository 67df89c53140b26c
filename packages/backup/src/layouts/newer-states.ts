/*
 * This file finds the evidence that a cluster has had a newer state than the newest one that a history can
 * restore. Within a history, a higher index is newer. Across histories, a later calendar time is, because a
 * cluster that was rolled back has newer entries at lower indexes.
 */
import type { EpochHistory } from '../ancestry/epoch-history.ts';
import type { ArchivedEpoch } from '../ancestry/epoch-objects.ts';
import { byIndex, type LogPoint } from '../archive/layout.ts';
import { endOf } from '../archive/log-layout.ts';
import { endOfParts, lastGroupTimeOf } from '../download/history-part.ts';
import { type ClusterSurvey, type JoinedHistory, partsOf, precedesEnd } from './reader.ts';

/** A state that the archive shows, with its index and calendar time. */
export interface NewerState extends LogPoint {
  /**
   * Why the history does not restore that state:
   *
   * - `lost-segment`, `lost-epoch`: an object that leads there has disappeared.
   * - `unfinished`: an object that leads there may never have been uploaded.
   * - `late`: an older release has written the state in layout 1, after the switch to layout 2.
   * - `elsewhere`: the state belongs to another history, which has no checkpoint.
   */
  readonly cause: 'lost-segment' | 'lost-epoch' | 'unfinished' | 'late' | 'elsewhere';
}

/**
 * Returns the states that are newer than the one at `index`, the last one for each cause. Another
 * history with a checkpoint counts only if it may continue this one behind a lost epoch.
 * @param index the last index that the history can restore.
 */
export function findNewerStates(survey: ClusterSurvey, history: JoinedHistory, index: number): NewerState[] {
  const end = endOfParts(partsOf(history));
  const hasLostSegment = partsOf(history).some((part) => part.hasLostSegmentAfter(index));
  const inLog = end.index > index ? [end] : [];
  const late = history.late === undefined ? [] : [endOfParts([history.late])];
  const withCause = (cause: NewerState['cause'], points: readonly LogPoint[]): NewerState[] =>
    points
      .toSorted((a, b) => b.time - a.time)
      .slice(0, 1)
      .map((point) => ({ ...point, cause }));
  return [
    ...withCause('late', /* mark: late-objects */ late),
    ...withCause('lost-segment', hasLostSegment ? inLog : []),
    ...withCause(
      /* mark: lost-epoch-cause */ 'lost-epoch',
      /* mark: behind-lost-epoch */ findContinuations(survey, history),
    ),
    ...withCause('elsewhere', findInOtherHistories(survey, history, index)),
    ...withCause('unfinished', hasLostSegment ? [] : inLog),
    ...withCause('unfinished', end.index > index ? [] : /* mark: announced-states */ findAnnounced(history)),
  ];
}

/** Returns the ends of the histories that a lost epoch may have cut off from this one. */
function findContinuations(survey: ClusterSurvey, history: JoinedHistory): LogPoint[] {
  const parts = partsOf(history);
  const [{ index }, time] = [endOfParts(parts), Math.max(...parts.map(lastGroupTimeOf))];
  return cutOffFrom(survey, history)
    .filter(({ line, checkpoints, segments }) =>
      [
        ...line.epochs.map(({ first, time }) => ({ index: first, time })),
        ...checkpoints,
        ...segments.map(({ first, firstTime }) => ({ index: first, time: firstTime })),
      ].every((each) => each.index > index && each.time >= time),
    )
    .map(lastPointOf);
}

function findInOtherHistories(survey: ClusterSurvey, history: JoinedHistory, index: number): LogPoint[] {
  const { current } = history;
  const { time } = endOfParts(partsOf(history));
  const unlisted = survey.current.filter((each) => !survey.histories.some((one) => one.current === each));
  // A rolled-back release continues layout 1, whatever its clock shows.
  const lateSegments = survey.orphans.filter(
    ({ layout, last, lastTime }) =>
      layout === 1 &&
      current?.ends.some((end) => lastTime >= end.time) &&
      !precedesEnd({ index: last, time: lastTime }, current),
  );
  const behindLostEpoch = cutOffFrom(survey, history).filter((each) => unlisted.includes(each));
  return [
    ...lateSegments.map(endOf),
    ...behindLostEpoch.map(lastPointOf).filter((each) => each.index > index),
    ...[...survey.orphans.map(endOf), ...unlisted.map(lastPointOf)].filter((each) => each.time > time),
  ];
}

/**
 * An epoch, the end of layout 1 and a history record each name an index, and can precede the log that leads
 * there. Returns those beyond the history's end. Epochs do not count if only their first entries are missing,
 * which hold no write.
 */
function findAnnounced(history: JoinedHistory): LogPoint[] {
  const end = endOfParts(partsOf(history));
  if (history.current === undefined) {
    const indexes = (history.old?.recordKeys ?? []).map((key) => Number(/(\d+)-\w+$/.exec(key)?.[1]));
    // The key of a record has no time.
    return indexes.filter((index) => index > end.index).map((index) => ({ index, time: end.time }));
  }
  const { line, ends } = history.current;
  const later = line.epochs.filter(({ first }) => first > end.index);
  const last = later.at(-1);
  const oldEnds = ends
    .filter(({ index }) => index > end.index)
    .map(({ index, time }) => ({ index, time: time - (line.epochAt(index)?.leadMs ?? 0) }));
  return last !== undefined && last.first > end.index + later.length
    ? [startDateOf(last), ...oldEnds]
    : oldEnds;
}

/** Returns the histories whose ancestry breaks off before it meets this one, and that have a backup. */
function cutOffFrom({ current: all }: ClusterSurvey, { current }: JoinedHistory): EpochHistory[] {
  return all.filter(
    ({ line, checkpoints, segments }) =>
      (current?.line.isCutOffFrom(line) ?? line.lostEpoch !== null) &&
      checkpoints.length + segments.length > 0,
  );
}

/** An answer to `smalti forget` has no date, so a history with nothing else lies before all others. */
function lastPointOf(history: EpochHistory): LogPoint {
  const { line, checkpoints, segments } = history;
  const points = [
    ...line.epochs.slice(-1).map(startDateOf),
    ...checkpoints.map((each) => history.pointOf(each)),
    ...segments.map(endOf),
  ];
  return points.sort(byIndex).at(-1) ?? { index: 0, time: 0 };
}

function startDateOf({ first, time, leadMs }: ArchivedEpoch): LogPoint {
  return { index: first, time: time - leadMs };
}
