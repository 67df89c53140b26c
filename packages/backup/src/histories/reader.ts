import type { ClusterId } from '@smalti/core';
import { datedLogOf, type JoinedHistory, surveyEpochs } from '../ancestry/survey.ts';
import { findCrossings, selectState } from '../ancestry/time-search.ts';
import type { ArchiveClient } from '../archive/archive-client.ts';
import type { StateAtTime } from '../download/history-part.ts';
import { addOldParts, type JoinedSurvey } from '../legacy/old-parts.ts';

/** Lists the cluster's objects in both layouts, and groups them into histories. */
export async function surveyCluster(
  client: ArchiveClient,
  cluster: ClusterId,
  signal: AbortSignal,
): Promise<JoinedSurvey> {
  // Layout 1 is listed second, because its log names a checkpoint before that gets a bridge.
  return await addOldParts(client, cluster, await surveyEpochs(client, cluster, signal), signal);
}

/**
 * Returns the state at a calendar time, or null if the archive lacks that moment.
 * @throws SmaltiError `BAD_OPTION` if the time is ambiguous; `ARCHIVE_FAILED`, `STORAGE_CORRUPT`.
 */
export async function findStateAt(
  client: ArchiveClient,
  history: JoinedHistory,
  time: number,
  signal: AbortSignal,
): Promise<StateAtTime | null> {
  if (history.findStateAt !== undefined) return await history.findStateAt(time, signal);
  return selectState(await findCrossings(datedLogOf(client, history, signal), time), time);
}
