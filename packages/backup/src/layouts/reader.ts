/*
 * This file lists everything that an archive holds of one cluster, groups the objects into histories, and
 * finds the state of a history at a calendar time.
 *
 * A history that began in layout 1 ("old") and went on in layout 2 ("current") is presented as one. The two
 * parts are joined only if a *bridge* proves that they belong together. A bridge is an object of layout 2
 * that names a checkpoint which the log of layout 1 names too.
 */
import { type ClusterId, SmaltiError } from '@smalti/core';
import { EpochHistory } from '../ancestry/epoch-history.ts';
import { type Bridge, type EpochListing, listEpochs, listObjects } from '../ancestry/epoch-objects.ts';
import { findHistories, objectsOf } from '../ancestry/lines.ts';
import { type Crossings, findCrossings, selectState } from '../ancestry/time-search.ts';
import type { ArchiveClient } from '../archive/archive-client.ts';
import { byIndex, type LogPoint } from '../archive/layout.ts';
import type { Segment } from '../archive/log-layout.ts';
import { readSegment } from '../archive/segment.ts';
import { endOfParts, type HistoryPart, lastGroupTimeOf, type StateAtTime } from '../download/history-part.ts';
import type { ClusterListing } from '../legacy/claims.ts';
import { type InferredHistory, listInferredHistories } from '../legacy/inferred-history.ts';

/** One history, with its part in layout 2, in layout 1, or in both. */
export interface JoinedHistory {
  readonly current?: EpochHistory;
  /** Beside `current`, this part has only the objects that are known to be of the same history. */
  readonly old?: InferredHistory;
  /** The history of layout 1 that goes on after `current` has left that layout. */
  readonly late?: InferredHistory | undefined;
}

/** A history of layout 1. */
export interface OldHistory {
  readonly history: InferredHistory;
  /** The histories of layout 2 that continue this one, as their bridges show. */
  readonly heirs: readonly EpochHistory[];
  /**
   * The bridges on it that belong to no heir. They would make it a history's past once its rivals are
   * deleted.
   */
  readonly strayBridges: readonly Bridge[];
  /** True if an heir has recorded the end of layout 1, and this history has no later object. */
  readonly hasEnded: boolean;
}

/** Everything that an archive holds of one cluster. */
export interface ClusterSurvey extends Omit<EpochListing, 'epochs'> {
  /** The histories that have a checkpoint. */
  readonly histories: readonly JoinedHistory[];
  /** The segments that belong to none of them. */
  readonly orphans: readonly Segment[];
  /** The histories of layout 2, also those without a checkpoint. */
  readonly current: readonly EpochHistory[];
  readonly old: readonly OldHistory[];
  readonly oldListing: Pick<ClusterListing, 'generations' | 'segments' | 'recordKeys'>;
}

export async function surveyCluster(
  client: ArchiveClient,
  cluster: ClusterId,
  signal: AbortSignal,
): Promise<ClusterSurvey> {
  // Layout 1 is listed second, because its log names a checkpoint before that gets a bridge.
  const listing = await listObjects(client, cluster, signal);
  const { epochs, probes, answers } = await listEpochs(client, cluster, signal);
  const inferred = await listInferredHistories(client, cluster, signal);
  const lines = findHistories(epochs, [...objectsOf(listing), ...answers]);
  const current = lines.map((line) => new EpochHistory(listing, line, lines));
  const ancestors = new Map(current.map((each) => [each, findAncestors(each, inferred.histories)]));
  const old = inferred.histories.map((history): OldHistory => {
    const heirs = current.filter((each) => ancestors.get(each)?.includes(history));
    const end = { index: endOfParts([history]).index, time: lastGroupTimeOf(history) };
    const strayBridges = current.flatMap((each) => (heirs.includes(each) ? [] : bridgesOn(history, each)));
    return { history, heirs, strayBridges, hasEnded: heirs.some((each) => precedesEnd(end, each)) };
  });
  const joined = current
    .map((each) => join(each, old))
    .filter((each) => partsOf(each).some(({ checkpoints }) => checkpoints.length > 0));
  const separate = old.filter(
    ({ history, hasEnded, heirs }) =>
      !joined.some(
        (each) => each.old === history || each.late === history || (hasEnded && heirs.includes(each.current)),
      ),
  );
  const histories: JoinedHistory[] = [...joined, ...separate.map(({ history }) => ({ old: history }))];
  if (joined.length > 0) histories.sort((a, b) => byIndex(endOfParts(partsOf(b)), endOfParts(partsOf(a))));
  const used = new Set(
    [...joined.map((each) => each.current), ...inferred.histories].flatMap(({ segments }) => segments),
  );
  const orphans = [...new Set(inferred.listing.paths.flat()), ...listing.segments].filter(
    (each) => !used.has(each),
  );
  return { histories, orphans, current, old, oldListing: inferred.listing, probes, answers };
}

export function partsOf({ old, current }: JoinedHistory): HistoryPart[] {
  return [old, current].filter((part) => part !== undefined);
}

/** Returns true if an entry with this index and group time was written before the history left layout 1. */
export function precedesEnd({ index, time }: LogPoint, { ends }: EpochHistory): boolean {
  return ends.some((end) => index <= end.index && time <= end.time);
}

/**
 * Returns the state at a calendar time, or null if the archive lacks that moment. The rules of layout 1 apply
 * up to the first epoch.
 * @throws SmaltiError `BAD_OPTION` if the time is ambiguous; `ARCHIVE_FAILED`, `STORAGE_CORRUPT`.
 */
export async function findStateAt(
  client: ArchiveClient,
  history: JoinedHistory,
  time: number,
  signal: AbortSignal,
): Promise<StateAtTime | null> {
  const { current, old } = history;
  // After an unfinished handover, an older release may have continued the old log without recording epochs.
  if (current === undefined || (old !== undefined && endOfParts([old]).index > current.line.tip.index))
    return (await old?.timeline(client, signal).momentAt(time)) ?? null;
  const past = old?.upTo((bridgesOn(old, current)[0] as Bridge).index);
  const starts = current.line.epochs.map((each) => ({ index: each.first, time: each.time - each.leadMs }));
  const pastEnd = past?.checkpoints.length ? [endOfParts([past]), ...starts].sort(byIndex)[0] : undefined;
  const parts = partsOf(history);
  const log = {
    firstIndex: pastEnd?.index ?? 0,
    epochs: current.line.epochs,
    segments: parts.flatMap(({ segments }) => segments),
    checkpoints: parts.flatMap((part) => part.checkpoints.map((each) => part.pointOf(each))),
    read: (segment: Segment) => readSegment(client, segment, signal),
  };
  const later = await findCrossings(log, time);
  if (past === undefined || pastEnd === undefined) return selectState(later, time);
  const { showings, jumps } = await findOldCrossings(past.timeline(client, signal), pastEnd, time);
  return selectState(
    { ...later, showings: [...showings, ...later.showings], jumps: [...jumps, ...later.jumps] },
    time,
  );
}

/** Returns the crossings of a time before `end`, which is at most the timeline's last point. */
async function findOldCrossings(
  timeline: ReturnType<InferredHistory['timeline']>,
  end: LogPoint,
  time: number,
): Promise<Crossings> {
  const isOld = ({ index }: LogPoint): boolean => index < end.index;
  const passes = (await timeline.passesOf(time)).filter(({ before }) => isOld(before));
  // The timeline cannot decide on a later time, because it would take its own end for the end of the archive.
  if (time >= end.time) {
    return {
      showings: passes.flatMap(({ before, isShown, damage }) =>
        isShown ? [{ point: before, isExact: damage === undefined }] : [],
      ),
      jumps: passes.flatMap(({ before, isShown }) => (isShown ? [] : [before])),
    };
  }
  try {
    const state = await timeline.momentAt(time);
    const chosen = state === null ? passes.at(-1) : passes.find(({ before }) => before.index === state.index);
    return {
      showings: chosen ? [{ point: chosen.before, isExact: state !== null }] : [],
      jumps: state?.skipped.filter(isOld) ?? [],
    };
  } catch (error) {
    const points =
      error instanceof SmaltiError ? (error.details.points as LogPoint[] | undefined) : undefined;
    if (points === undefined) throw error;
    return {
      showings: points
        .filter(isOld)
        .map((point) => ({ point, isExact: false, damage: error as SmaltiError })),
      jumps: [],
    };
  }
}

/**
 * Returns the old histories that are the past of `current`. After a gap, the old log with a bridge can fit
 * several histories with different pasts. Only a further bridge decides between those. Without one, none is
 * returned.
 */
function findAncestors(current: EpochHistory, histories: readonly InferredHistory[]): InferredHistory[] {
  const candidates = histories.flatMap((history) => {
    const bridges = bridgesOn(history, current);
    const last = bridges.at(-1);
    return last === undefined ? [] : [{ history, index: last.index, count: bridges.length }];
  });
  const [best] = candidates.toSorted((a, b) => b.index - a.index || b.count - a.count);
  if (best === undefined) return [];
  const agreeing = candidates.filter(
    ({ history, index }) =>
      history === best.history || haveSameObjects(history.upTo(index), best.history.upTo(index)),
  );
  const isDisputed = candidates.some(
    (each) => !agreeing.includes(each) && each.index === best.index && each.count === best.count,
  );
  return isDisputed ? [] : agreeing.map(({ history }) => history);
}

function haveSameObjects(a: HistoryPart, b: HistoryPart): boolean {
  const own = new Set([...a.checkpoints, ...a.segments]);
  const other = [...b.checkpoints, ...b.segments];
  return other.length === own.size && other.every((each) => own.has(each));
}

/**
 * A bridge proves that both layouts have the same entries up to its checkpoint. The old log serves beyond
 * that only during a handover, when it may be the only copy, and only if no second history could have written
 * it.
 */
function join(
  current: EpochHistory,
  all: readonly OldHistory[],
): JoinedHistory & { readonly current: EpochHistory } {
  const matching = all.filter(({ heirs }) => heirs.includes(current));
  const lastBridgeOn = ({ history }: OldHistory): number =>
    (bridgesOn(history, current).at(-1) as Bridge).index;
  const [best] = matching.toSorted((a, b) => lastBridgeOn(b) - lastBridgeOn(a));
  if (best === undefined) return { current };
  const isHandingOver = current.ends.length === 0;
  if (isHandingOver && matching.length === 1 && best.heirs.length === 1)
    return { current, old: best.history };
  const late = isHandingOver ? undefined : matching.find(({ hasEnded }) => !hasEnded)?.history;
  return { current, old: best.history.upTo(lastBridgeOn(best)), late };
}

function bridgesOn(old: InferredHistory, { bridges }: EpochHistory): Bridge[] {
  return bridges.filter(({ name }) => old.namesCheckpoint(name));
}
