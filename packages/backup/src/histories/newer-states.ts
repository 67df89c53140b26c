/*
 * Before a restore, this file looks for evidence in the archive that the cluster had a newer state than the
 * one that can be restored, so that the restore can refuse or warn before it loses writes.
 *
 * A *history* is one unbranched sequence of checkpoints and log segments. An *epoch* object records one
 * period of leadership and names its parent. That chain, the `line`, decides to which history an object
 * belongs. An *orphan* is a log segment that belongs to no history with a checkpoint.
 *
 * Within a history, a higher index is newer. Across histories, a later calendar time is newer, because a
 * cluster that was rolled back writes its newer entries at lower indexes.
 */
import type { EpochHistory } from '../ancestry/epoch-history.ts';
import type { ArchivedEpoch } from '../ancestry/epoch-objects.ts';
import { type ClusterSurvey, type JoinedHistory, partsOf } from '../ancestry/survey.ts';
import { byIndex, type LogPoint } from '../archive/layout.ts';
import { endOf } from '../archive/log-layout.ts';
import { endOfParts, lastGroupTimeOf } from '../download/history-part.ts';

/** A state that the cluster once had, with its index and calendar time. */
export interface NewerState extends LogPoint {
  /**
   * The reason why the history cannot restore that state:
   *
   * - `lost-segment`, `lost-epoch`: a log segment or an epoch on the way to it was uploaded, and has
   *   disappeared.
   * - `unfinished`: an object on the way to it is missing, and may never have been uploaded.
   * - `late`: the state was written in layout 1, after the switch to layout 2.
   * - `elsewhere`: the state belongs to another history, which has no checkpoint.
   */
  readonly cause: 'lost-segment' | 'lost-epoch' | 'unfinished' | 'late' | 'elsewhere';
}

/**
 * Returns the states that are newer than the one at `index`, at most one for each cause. Other histories that
 * have a checkpoint can be restored themselves, so they count only if they may continue this one after a lost
 * epoch.
 * @param index the last index that the history can restore.
 */
export function findNewerStates(survey: ClusterSurvey, history: JoinedHistory, index: number): NewerState[] {
  const end = endOfParts(partsOf(history));
  const hasLostSegment = partsOf(history).some((part) => part.hasLostSegmentAfter(index));
  const unreachableEnd = end.index > index ? [end] : [];
  const late = history.late === undefined ? [] : [endOfParts(partsOf(history.late))];
  const newestOf = (cause: NewerState['cause'], points: readonly LogPoint[]): NewerState[] =>
    points
      .toSorted((a, b) => b.time - a.time)
      .slice(0, 1)
      .map((point) => ({ ...point, cause }));
  return [
    ...newestOf('late', late),
    ...newestOf('lost-segment', hasLostSegment ? unreachableEnd : []),
    ...newestOf(
      /* mark: lost-epoch-cause */ 'lost-epoch',
      /* mark: behind-lost-epoch */ findEndsAfterLostEpoch(survey, history),
    ),
    ...newestOf('elsewhere', findInOtherHistories(survey, history, index)),
    ...newestOf('unfinished', hasLostSegment ? [] : unreachableEnd),
    ...newestOf(
      'unfinished',
      end.index > index ? [] : /* mark: announced-states */ findReferencedStates(history),
    ),
  ];
}

/**
 * Returns the ends of the histories that may be the continuation of this one: a lost epoch hides their
 * origin, and all their objects follow this history's end, both by index and by time.
 */
function findEndsAfterLostEpoch(survey: ClusterSurvey, history: JoinedHistory): LogPoint[] {
  const parts = partsOf(history);
  const [{ index }, time] = [endOfParts(parts), Math.max(...parts.map(lastGroupTimeOf))];
  return findDisconnectedHistories(survey, history)
    .filter(({ line, checkpoints, segments }) =>
      [
        ...line.epochs.map(({ first, time }) => ({ index: first, time })),
        ...checkpoints,
        ...segments.map(({ first, firstTime }) => ({ index: first, time: firstTime })),
      ].every((each) => each.index > index && each.time >= time),
    )
    .map(lastPointOf);
}

/** Returns the newer states among the objects that no checkpoint makes restorable. */
function findInOtherHistories(survey: ClusterSurvey, history: JoinedHistory, index: number): LogPoint[] {
  const { time } = endOfParts(partsOf(history));
  const withoutCheckpoint = survey.current.filter(
    (each) => !survey.histories.some((one) => one.current === each),
  );
  const disconnected = findDisconnectedHistories(survey, history).filter((each) =>
    withoutCheckpoint.includes(each),
  );
  return [
    ...(history.lateOrphans ?? []),
    ...disconnected.map(lastPointOf).filter((each) => each.index > index),
    ...[...survey.orphans.map(endOf), ...withoutCheckpoint.map(lastPointOf)].filter(
      (each) => each.time > time,
    ),
  ];
}

/**
 * Returns the states beyond the history's end to which a metadata object refers. Such an object names a log
 * index, and can be uploaded before the log reaches it. Epochs do not count if only their first entries are
 * missing, because a leader's first entry holds no write.
 */
function findReferencedStates(history: JoinedHistory): LogPoint[] {
  const end = endOfParts(partsOf(history));
  const announced = history.announced?.filter(({ index }) => index > end.index) ?? [];
  const laterEpochs = history.current?.line.epochs.filter(({ first }) => first > end.index) ?? [];
  const last = laterEpochs.at(-1);
  return last !== undefined && last.first > end.index + laterEpochs.length
    ? [firstPointOf(last), ...announced]
    : announced;
}

/**
 * Returns the histories that have a checkpoint or a segment, and whose chain of epochs ends at a lost epoch
 * before it meets this history.
 */
function findDisconnectedHistories(
  { current: all }: ClusterSurvey,
  { current }: JoinedHistory,
): EpochHistory[] {
  return all.filter(
    ({ line, checkpoints, segments }) =>
      (current?.line.isCutOffFrom(line) ?? line.lostEpoch !== null) &&
      checkpoints.length + segments.length > 0,
  );
}

/**
 * Returns the last position that a history's objects show. A history may consist only of a leader's reply to
 * `smalti forget`, which has no date. It then gets index and time 0, and so is never newer.
 */
function lastPointOf(history: EpochHistory): LogPoint {
  const { line, checkpoints, segments } = history;
  const points = [
    ...line.epochs.slice(-1).map(firstPointOf),
    ...checkpoints.map((each) => history.pointOf(each)),
    ...segments.map(endOf),
  ];
  return points.sort(byIndex).at(-1) ?? { index: 0, time: 0 };
}

function firstPointOf({ first, time, leadMs }: ArchivedEpoch): LogPoint {
  return { index: first, time: time - leadMs };
}
