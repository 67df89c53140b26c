/*
 * This file adds a cluster's objects in layout 1 to a survey of layout 2.
 *
 * A history that began in layout 1 ("old") and went on in layout 2 ("current") is presented as one. Releases
 * 0.7.0 to 0.9.0 recorded that *handover* with two kinds of object in layout 2. A *bridge* names a checkpoint
 * which the log of layout 1 names too, and so proves that the parts belong together. An *end* names the entry
 * after which the history wrote nothing in layout 1.
 */
import type { ClusterId } from '@smalti/core';
import type { EpochHistory } from '../ancestry/epoch-history.ts';
import type { Bridge } from '../ancestry/epoch-objects.ts';
import { type ClusterSurvey, type JoinedHistory, partsOf } from '../ancestry/survey.ts';
import type { ArchiveClient } from '../archive/archive-client.ts';
import { byIndex, type LogPoint } from '../archive/layout.ts';
import { endOf, type Segment } from '../archive/log-layout.ts';
import { endOfParts, type HistoryPart, lastGroupTimeOf } from '../download/history-part.ts';
import type { ClusterListing } from './claims.ts';
import { type InferredHistory, listInferredHistories } from './inferred-history.ts';
import { findOldStateAt } from './old-times.ts';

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

/** A survey of both layouts. */
export interface JoinedSurvey extends ClusterSurvey {
  readonly old: readonly OldHistory[];
  readonly oldListing: Pick<ClusterListing, 'generations' | 'segments' | 'recordKeys'>;
}

/** The parts of a {@link JoinedHistory}. */
interface Parts {
  readonly current?: EpochHistory;
  readonly old?: InferredHistory;
  readonly late?: InferredHistory | undefined;
}

export async function addOldParts(
  client: ArchiveClient,
  cluster: ClusterId,
  survey: ClusterSurvey,
  signal: AbortSignal,
): Promise<JoinedSurvey> {
  const { current } = survey;
  const inferred = await listInferredHistories(client, cluster, signal);
  const ancestors = new Map(current.map((each) => [each, findAncestors(each, inferred.histories)]));
  const old = inferred.histories.map((history): OldHistory => {
    const heirs = current.filter((each) => ancestors.get(each)?.includes(history));
    const end = { index: endOfParts([history]).index, time: lastGroupTimeOf(history) };
    const strayBridges = current.flatMap((each) => (heirs.includes(each) ? [] : bridgesOn(history, each)));
    return { history, heirs, strayBridges, hasEnded: heirs.some((each) => precedesEnd(end, each)) };
  });
  const joined = current
    .map((each) => join(each, old))
    .filter((each) => each.current.checkpoints.length > 0 || each.old?.checkpoints.length);
  const separate = old.filter(
    ({ history, hasEnded, heirs }) =>
      !joined.some(
        (each) => each.old === history || each.late === history || (hasEnded && heirs.includes(each.current)),
      ),
  );
  const used = new Set(
    [...joined.map((each) => each.current), ...inferred.histories].flatMap(({ segments }) => segments),
  );
  const orphans = [...new Set(inferred.listing.paths.flat()), ...survey.orphans].filter(
    (each) => !used.has(each),
  );
  const histories = [...joined, ...separate.map(({ history }) => ({ old: history }))].map((each) =>
    toHistory(client, each, orphans),
  );
  if (joined.length > 0) histories.sort((a, b) => byIndex(endOfParts(partsOf(b)), endOfParts(partsOf(a))));
  return { ...survey, histories, orphans, old, oldListing: inferred.listing };
}

/** Returns true if an entry with this index and group time was written before the history left layout 1. */
export function precedesEnd({ index, time }: LogPoint, { ends }: EpochHistory): boolean {
  return ends.some((end) => index <= end.index && time <= end.time);
}

function toHistory(client: ArchiveClient, parts: Parts, orphans: readonly Segment[]): JoinedHistory {
  const { current, old, late } = parts;
  // After a rollback to an older release, the cluster writes layout 1 again. Its segments past the switch are
  // newer, whatever their calendar time is.
  const lateOrphans = orphans.filter(
    ({ layout, last, lastTime }) =>
      layout === 1 &&
      current?.ends.some((end) => lastTime >= end.time) &&
      !precedesEnd({ index: last, time: lastTime }, current),
  );
  return {
    ...parts,
    late: late && toHistory(client, { old: late }, orphans),
    lateOrphans: lateOrphans.map(endOf),
    announced: findAnnouncedStates(parts),
    ...(old && { findStateAt: (time, signal) => findOldStateAt(client, { old, current }, time, signal) }),
  };
}

/** An end and a history record each name a log index, and can be uploaded before the log reaches it. */
function findAnnouncedStates({ current, old }: Parts): LogPoint[] {
  if (current !== undefined)
    return current.ends.map(({ index, time }) => ({
      index,
      time: time - (current.line.epochAt(index)?.leadMs ?? 0),
    }));
  if (old === undefined) return [];
  // The key of a record has no time.
  const { time } = endOfParts([old]);
  return old.recordKeys.map((key) => ({ index: Number(/(\d+)-\w+$/.exec(key)?.[1]), time }));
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
function join(current: EpochHistory, all: readonly OldHistory[]): Parts & { readonly current: EpochHistory } {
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
