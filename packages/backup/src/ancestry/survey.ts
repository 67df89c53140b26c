/*
 * This file lists what an archive holds of one cluster in layout 2, and groups the objects into histories.
 * The reader of layout 1 then adds its parts to that *survey*, in the fields that are optional here.
 */
import type { ClusterId } from '@smalti/core';
import type { ArchiveClient } from '../archive/archive-client.ts';
import type { LogPoint } from '../archive/layout.ts';
import type { Segment } from '../archive/log-layout.ts';
import { readSegment } from '../archive/segment.ts';
import type { HistoryPart, StateAtTime } from '../download/history-part.ts';
import { EpochHistory } from './epoch-history.ts';
import { type EpochListing, listEpochs, listObjects } from './epoch-objects.ts';
import { findHistories, objectsOf } from './lines.ts';
import type { DatedLog } from './time-search.ts';

/** One history, with its part in layout 2 ("current"), in layout 1 ("old"), or in both. */
export interface JoinedHistory {
  readonly current?: EpochHistory;
  /** Beside `current`, this part has only the objects that are known to be of the same history. */
  readonly old?: HistoryPart & Pick<EpochHistory, 'name' | 'isNamed'>;
  /** The history of layout 1 that goes on after `current` has left that layout. */
  readonly late?: JoinedHistory | undefined;
  /** The states that were written in layout 1 after that, and that no checkpoint makes restorable. */
  readonly lateOrphans?: readonly LogPoint[];
  /** The states that a record of layout 1, or the marker of its end, names. */
  readonly announced?: readonly LogPoint[];
  /** Replaces the search for a calendar time, in a history that has an old part. */
  findStateAt?(time: number, signal: AbortSignal): Promise<StateAtTime | null>;
}

/** Everything that an archive holds of one cluster. */
export interface ClusterSurvey extends Omit<EpochListing, 'epochs'> {
  /** The histories that have a checkpoint. */
  readonly histories: readonly JoinedHistory[];
  /** The segments that belong to none of them. */
  readonly orphans: readonly Segment[];
  /** The histories of layout 2, also those without a checkpoint. */
  readonly current: readonly EpochHistory[];
}

export async function surveyEpochs(
  client: ArchiveClient,
  cluster: ClusterId,
  signal: AbortSignal,
): Promise<ClusterSurvey> {
  const listing = await listObjects(client, cluster, signal);
  const { epochs, probes, answers } = await listEpochs(client, cluster, signal);
  const lines = findHistories(epochs, [...objectsOf(listing), ...answers]);
  const current = lines.map((line) => new EpochHistory(listing, line, lines));
  const restorable = current.filter(({ checkpoints }) => checkpoints.length > 0);
  const used = new Set(restorable.flatMap(({ segments }) => segments));
  const orphans = listing.segments.filter((each) => !used.has(each));
  return { histories: restorable.map((each) => ({ current: each })), orphans, current, probes, answers };
}

export function partsOf({ old, current }: JoinedHistory): HistoryPart[] {
  return [old, current].filter((part) => part !== undefined);
}

/** Returns the objects of a history in the form that the search for a time reads. */
export function datedLogOf(client: ArchiveClient, history: JoinedHistory, signal: AbortSignal): DatedLog {
  const parts = partsOf(history);
  return {
    firstIndex: 0,
    epochs: history.current?.line.epochs ?? [],
    segments: parts.flatMap(({ segments }) => segments),
    checkpoints: parts.flatMap((part) => part.checkpoints.map((each) => part.pointOf(each))),
    read: (segment) => readSegment(client, segment, signal),
  };
}
