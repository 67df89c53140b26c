/* This file selects the objects of layout 1 that `smalti forget` deletes. */
import { type ClusterId, SmaltiError } from '@smalti/core';
import type { EpochHistory } from '../ancestry/epoch-history.ts';
import { checkpointSteps, refusal, type Selection } from '../ancestry/selection.ts';
import type { ArchiveClient } from '../archive/archive-client.ts';
import { type LogPoint, manifestKey, oldFolders } from '../archive/layout.ts';
import { type Segment, segmentKey } from '../archive/log-layout.ts';
import { CheckpointDownload } from '../download/checkpoint-download.ts';
import { endOfParts, type HistoryPart } from '../download/history-part.ts';
import { DAY_MS } from '../upload/retention.ts';
import { type JoinedSurvey, type OldHistory, precedesEnd } from './old-parts.ts';

/**
 * An idle writer of layout 1 shows itself only once per `--archive-every`. The archive does not record that
 * setting, whose maximum is seven days.
 */
const MIN_OLD_SILENCE_DAYS = 8;

/**
 * Selects a history that lies in layout 1 alone. Returns null if none has this name.
 * @param name null selects the objects that layout 2 has replaced.
 * @throws SmaltiError `BAD_OPTION` if layout 2 replaces no objects.
 */
export async function selectOldObjects(
  client: ArchiveClient,
  cluster: ClusterId,
  survey: JoinedSurvey,
  name: string | null,
  signal: AbortSignal,
): Promise<Selection | null> {
  if (name === null) return await selectOldLayout(client, cluster, survey, signal);
  const old = survey.old.find(
    ({ history }) =>
      history.isNamed(name) &&
      survey.histories.some((each) => (each.current === undefined ? each : each.late)?.old === history),
  );
  if (old === undefined) return null;
  return {
    ...selectOldHistory(survey, old),
    requireUnwritten: () => requireSilence(client, old.history, name),
  };
}

/** A writer of layout 1 answers no probe, so its history must have had no upload for days. */
function requireSilence(client: ArchiveClient, history: HistoryPart, name: string): void {
  const uploadTimes = new Map(history.generations.flatMap(({ storedAt }) => [...storedAt]));
  if (uploadTimes.size === 0)
    throw refusal(
      client,
      `history ${name} may still be written, because the store has no timestamps that would show an idle cluster; stop its cluster, and delete the keys that --json lists without --yes`,
    );
  const writtenAt = history.checkpoints.reduce(
    (last, each) => Math.max(last, uploadTimes.get(manifestKey(each)) ?? 0),
    endOfParts([history]).time,
  );
  if (client.ports.clock.wallNow() - writtenAt < MIN_OLD_SILENCE_DAYS * DAY_MS)
    throw refusal(
      client,
      `history ${name} may still be written: its last upload was at ${new Date(writtenAt).toISOString()}; stop its cluster, and run the command ${MIN_OLD_SILENCE_DAYS} days later`,
    );
}

/** If histories of layout 2 descend from the target, their past stays. */
function selectOldHistory({ old }: JoinedSurvey, { history, heirs, strayBridges }: OldHistory): Selection {
  const others = old.map((each) => each.history).filter((each) => each !== history);
  const shared = new Set(
    others.flatMap((each) => [...each.checkpoints, ...each.segments, ...each.recordKeys]),
  );
  const isInherited = (point: LogPoint): boolean =>
    heirs.some((each) => each.ends.length === 0 || precedesEnd(point, each));
  const checkpoints = history.checkpoints.filter((each) => !shared.has(each) && !isInherited(each));
  const segments = history.segments.filter((each) => !shared.has(each) && !isInherited(lastEntryOf(each)));
  const usedBridges = new Set(old.flatMap((each) => each.heirs).flatMap(({ bridges }) => bridges));
  return {
    parts: [history],
    steps: [
      strayBridges.filter((each) => !usedBridges.has(each)).map(({ key }) => key),
      // From the end, so that the rest stays one path.
      segments.map(segmentKey).reverse(),
      ...checkpointSteps(history.generations, checkpoints, others.length + heirs.length > 0),
      heirs.length > 0 ? [] : history.recordKeys.filter((key) => !shared.has(key)),
    ],
  };
}

async function selectOldLayout(
  client: ArchiveClient,
  cluster: ClusterId,
  survey: JoinedSurvey,
  signal: AbortSignal,
): Promise<Selection> {
  const { generations, segments, recordKeys } = survey.oldListing;
  if (generations.length + segments.length + recordKeys.length === 0)
    throw refusal(client, 'the cluster has no objects in layout 1');
  if (survey.current.every(({ ends }) => ends.length === 0))
    throw refusal(
      client,
      `layout 1 may still be needed, because the archive records no finished switch to layout 2; once you no longer need those backups, delete the folders ${oldFolders(cluster).join(' and ')} yourself`,
    );
  const independent: EpochHistory[] = [];
  for (const each of survey.current)
    if (each.ends.length > 0 && (await hasWholeCheckpoint(client, each, signal))) independent.push(each);
  if (independent.length === 0)
    throw refusal(
      client,
      'layout 1 is still needed, because layout 2 has no verified and whole checkpoint that replaces it; wait for the next backup',
    );
  const replaced = survey.old.filter(
    ({ hasEnded, heirs }) => hasEnded && heirs.every((each) => independent.includes(each)),
  );
  const spared = survey.old.filter((each) => !replaced.includes(each)).map(({ history }) => history);
  if (replaced.length === 0 && spared.length > 0)
    throw refusal(
      client,
      `layout 1 has backups that layout 2 does not replace, in the histories ${spared.map(({ name }) => name).join(', ')}; restore them, or forget them with --history`,
    );
  const kept = new Set(spared.flatMap((each) => [...each.checkpoints, ...each.segments, ...each.recordKeys]));
  const isReplaced = (segment: Segment): boolean =>
    !kept.has(segment) && independent.some((each) => precedesEnd(lastEntryOf(segment), each));
  const checkpoints = generations.flatMap((each) => each.checkpoints).filter((each) => !kept.has(each));
  const strayBridges = survey.old
    .flatMap((each) => each.strayBridges)
    .filter(({ name }) => replaced.some(({ history }) => history.namesCheckpoint(name)));
  return {
    parts: replaced.map(({ history }) => history),
    // The log links the checkpoints to their heir, so it goes after them.
    steps: [
      strayBridges.map(({ key }) => key),
      ...checkpointSteps(generations, checkpoints, spared.length > 0),
      recordKeys.filter((key) => !kept.has(key)),
      segments.filter(isReplaced).map(segmentKey),
    ],
  };
}

async function hasWholeCheckpoint(
  client: ArchiveClient,
  { checkpoints }: EpochHistory,
  signal: AbortSignal,
): Promise<boolean> {
  const newest = checkpoints.at(-1);
  try {
    if (newest !== undefined) await CheckpointDownload.open(client, newest, signal);
    return newest !== undefined;
  } catch (error) {
    if (!(error instanceof SmaltiError) || error.retryable) throw error;
    return false;
  }
}

function lastEntryOf({ last, lastTime }: Segment): LogPoint {
  return { index: last, time: lastTime };
}
