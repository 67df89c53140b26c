/*
 * This file plans and runs `smalti forget`, which deletes the backups that retention never touches: an
 * abandoned history of a cluster, or its objects in layout 1 after the switch to layout 2.
 *
 * It deletes no object that another history may need, and refuses a history that is still written. To detect
 * a writer, it stores a *probe* object, which every running leader answers.
 */
import { type ArchiveObject, type ClusterId, SmaltiError, toHex } from '@smalti/core';
import type { EpochHistory } from '../ancestry/epoch-history.ts';
import {
  accessCheckKey,
  clusterFolder,
  epochKey,
  listEpochs,
  PLACEHOLDER_BODY,
  probeKey,
  readLabels,
} from '../ancestry/epoch-objects.ts';
import { type Placed, startOf } from '../ancestry/lines.ts';
import { checkpointSteps, indexAndPackKeys, refusal, type Selection } from '../ancestry/selection.ts';
import { type ClusterSurvey, partsOf } from '../ancestry/survey.ts';
import { type ArchiveClient, forEachConcurrently, sleep } from '../archive/archive-client.ts';
import { manifestKey, oldFolders } from '../archive/layout.ts';
import { segmentKey } from '../archive/log-layout.ts';
import {
  type HistoryPart,
  mergeRanges,
  type RestorableRange,
  unmergedRanges,
} from '../download/history-part.ts';
import type { JoinedSurvey } from '../legacy/old-parts.ts';
import { selectOldObjects } from '../legacy/old-selection.ts';
import { surveyCluster } from './reader.ts';

/** A leader checks for probes once a minute, so it has two chances to answer within this time. */
const PROBE_WAIT_MS = 150_000;
const PROBE_POLL_MS = 10_000;

type ForgetTarget = { readonly history: string } | 'old-layout';

/** The objects that `run` deletes. */
export interface ForgetPlan {
  readonly keys: readonly string[];
  readonly bytes: number;
  /** The size of the target's objects that stay, because another history may need them. */
  readonly sharedBytes: number;
  /** The ranges that the target can restore now. */
  readonly ranges: readonly RestorableRange[];
  /** The consequences that the target's name does not suggest. */
  readonly warnings: readonly string[];
  /**
   * Deletes those of `keys` that still belong to the target alone. For a history in layout 2, it first waits
   * 150 seconds for a writer.
   * @param isStopped true if the operator knows that the history's cluster has stopped. That replaces the
   * wait in a store that refuses writes, in which no leader could answer.
   * @throws SmaltiError `BAD_OPTION` if the history is still written; `ARCHIVE_FAILED`.
   */
  run(signal: AbortSignal, isStopped?: boolean): Promise<void>;
}

/**
 * @throws SmaltiError `BAD_OPTION` if the archive lacks the target or still needs all its objects;
 * `ARCHIVE_FAILED`.
 */
export async function planForget(
  client: ArchiveClient,
  cluster: ClusterId,
  target: ForgetTarget,
  signal: AbortSignal,
): Promise<ForgetPlan> {
  const survey = await surveyCluster(client, cluster, signal);
  const planned = await select(client, cluster, survey, target, signal);
  const keys = new Set(planned.steps.flat());
  if (keys.size === 0) {
    const reason = `nothing can be deleted, because other histories may need every object of ${describe(target)}`;
    throw refusal(client, [reason, ...explainMissingEpochs(survey, planned)].join('. '));
  }
  let listed: readonly ArchiveObject[] = [];
  for (const folder of [...oldFolders(cluster), clusterFolder(cluster)])
    listed = listed.concat(await client.list(folder, signal));
  const sizeOf = (some: ReadonlySet<string>): number =>
    listed.reduce((sum, { key, bytes }) => sum + (some.has(key) ? bytes : 0), 0);
  const deleteSelected = async ({ steps }: Selection, stop: AbortSignal): Promise<void> => {
    for (const step of steps)
      await forEachConcurrently(
        step.filter((key) => keys.has(key)),
        (key) => client.delete(key, stop),
      );
  };
  return {
    keys: [...keys],
    bytes: sizeOf(keys),
    sharedBytes: sizeOf(new Set(planned.parts.flatMap(keysOf).filter((key) => !keys.has(key)))),
    ranges: mergeRanges(planned.parts.flatMap((part) => unmergedRanges(part, part.checkpoints, 'warm'))),
    warnings: await findWarnings(client, cluster, survey, planned, signal),
    async run(stop, isStopped = false) {
      const { current } = planned;
      if (current !== undefined)
        return await whenUnwritten(client, cluster, current, isStopped, stop, (history) =>
          deleteSelected(selectCurrent(cluster, history), stop),
        );
      const selection = await select(
        client,
        cluster,
        await surveyCluster(client, cluster, stop),
        target,
        stop,
      );
      selection.requireUnwritten?.();
      await deleteSelected(selection, stop);
    },
  };
}

/**
 * The archive cannot tell a lost epoch from one that a leader has pruned, so both protect all earlier
 * objects. Returns the sentences that explain this, if it applies to the target.
 */
function explainMissingEpochs(survey: ClusterSurvey, { current }: Selection): string[] {
  const cutOff = survey.current.find(({ line }) => current?.line.isCutOffFrom(line));
  if (cutOff === undefined) return [];
  return [
    `History ${cutOff.name} lacks the epoch before index ${cutOff.line.firstIndex}, so any earlier object may be its past`,
    'Keep both histories, and select one with --history when you restore; or give the cluster a new --archive location, and delete this one when you no longer need its backups',
  ];
}

/**
 * The archive cannot tell a stopped original from its copy's past, so the operator must see whose backups a
 * plan deletes.
 */
async function findWarnings(
  client: ArchiveClient,
  cluster: ClusterId,
  { histories, old }: JoinedSurvey,
  { current, steps }: Selection,
  signal: AbortSignal,
): Promise<string[]> {
  const keys = new Set(steps.flat());
  const warnings: string[] = [];
  const checkpoints = histories.flatMap(partsOf).flatMap((part) => part.checkpoints);
  if (checkpoints.length > 0 && checkpoints.every((each) => keys.has(manifestKey(each))))
    warnings.push(`no backup of cluster ${cluster} will remain`);
  if (current === undefined) return warnings;
  const ids = new Set([
    ...current.checkpoints.filter((each) => keys.has(manifestKey(each))).map(({ epoch }) => epoch),
    ...current.segments.filter((each) => keys.has(segmentKey(each))).map(({ parent }) => parent),
  ]);
  const epochs = current.line.epochs.filter(({ id }) => ids.has(id));
  if (epochs.some(({ id }) => id !== current.line.tip.epoch)) {
    const hosts = new Set<string>();
    await forEachConcurrently(epochs, async (epoch) => {
      const labels = await readLabels(client, cluster, [epoch], signal);
      if (labels !== null) hosts.add(labels.host);
    });
    warnings.push(
      `this deletes backups that were written by ${[...hosts].sort().join(', ') || 'unknown hosts'}. If history ${current.name} is a copy, and its original has archived nothing since the copy was made, they include the original's backups: start the original first, and wait until smalti verify --list shows both histories`,
    );
  }
  for (const { history, heirs } of old)
    if (heirs.length === 1 && heirs[0] === current)
      warnings.push(
        `its backups in layout 1 will remain as history ${history.name}, which needs a second smalti forget`,
      );
  return warnings;
}

/**
 * Asks the running leaders for their positions. Unless one of them writes the history, this calls `work` with
 * a new listing of it.
 */
async function whenUnwritten(
  client: ArchiveClient,
  cluster: ClusterId,
  { name, line }: EpochHistory,
  isStopped: boolean,
  signal: AbortSignal,
  work: (history: EpochHistory) => Promise<void>,
): Promise<void> {
  const { clock, random } = client.ports;
  const probe = probeKey(cluster, toHex(random.bytes(8)));
  const written = () =>
    refusal(
      client,
      `history ${name} is still written; stop its cluster, or give that another --archive location`,
    );
  const hasAnswered = ({ answers }: Pick<ClusterSurvey, 'answers'>): boolean =>
    answers.some(
      (each) => each.key.startsWith(probe) && (each.epoch === line.tip.epoch || line.contains(each)),
    );
  /** Returns false if the store refuses the write, which only a stopped cluster makes harmless. */
  const tryPut = async (key: string): Promise<boolean> => {
    try {
      await client.put(key, PLACEHOLDER_BODY, signal);
      return true;
    } catch (error) {
      if (!(error instanceof SmaltiError)) throw error;
      if (isStopped) return false;
      const message = `${error.message}. A running leader cannot show itself in a store that refuses writes: make sure that the cluster of history ${name} has stopped, and add --stopped`;
      throw new SmaltiError(error.code, message, { cause: error });
    }
  };
  let isDone = false;
  const isProbing = await tryPut(probe);
  try {
    for (let waitedMs = 0; isProbing && waitedMs < PROBE_WAIT_MS; waitedMs += PROBE_POLL_MS) {
      await sleep(clock, PROBE_POLL_MS, signal);
      if (hasAnswered(await listEpochs(client, cluster, signal))) throw written();
    }
    // The probe may have taken the last space, and left none for an answer.
    if (isProbing) await tryPut(accessCheckKey(cluster));
    // An interrupted run may have left this key too.
    await client.delete(accessCheckKey(cluster), signal);
    const survey = await surveyCluster(client, cluster, signal);
    if (isProbing && !survey.probes.includes(probe))
      throw refusal(client, `${probe} was deleted while it waited for an answer; run the command again`);
    const unchanged = survey.current.find(
      ({ line: { tip } }) => tip.epoch === line.tip.epoch && tip.index <= line.tip.index,
    );
    if (unchanged === undefined || hasAnswered(survey)) throw written();
    await work(unchanged);
    isDone = true;
  } finally {
    // A finished run also removes the probes of interrupted ones. Their answers would keep the history in the
    // listing.
    const { probes, answers } = await listEpochs(client, cluster, signal);
    for (const key of [...probes, ...answers.map((each) => each.key)])
      if (isDone || key.startsWith(probe)) await client.delete(key, signal);
  }
}

async function select(
  client: ArchiveClient,
  cluster: ClusterId,
  survey: JoinedSurvey,
  target: ForgetTarget,
  signal: AbortSignal,
): Promise<Selection> {
  const name = target === 'old-layout' ? null : target.history;
  // An earlier epoch's name is not accepted. Once its history is deleted, it would select the one that has
  // branched from it.
  const current = survey.current.find((each) => each.name === name);
  if (current !== undefined) return selectCurrent(cluster, current, survey.answers);
  const old = await selectOldObjects(client, cluster, survey, name, signal);
  if (old !== null) return old;
  const separate = survey.histories.flatMap(
    (each) => (each.current === undefined ? each : each.late)?.old ?? [],
  );
  const names = [...survey.current, ...separate].map((each) => each.name);
  throw refusal(
    client,
    `${name} is not the present name of a history of cluster ${cluster}; the archive has ${names.join(', ') || 'none'}`,
  );
}

function selectCurrent(
  cluster: ClusterId,
  current: EpochHistory,
  answers: ClusterSurvey['answers'] = [],
): Selection {
  const { line, others, generations, checkpoints, segments, bridges, ends } = current;
  const isExclusive = (object: Placed): boolean => line.hasExclusively(object, others);
  const steps = [
    segments.filter(isExclusive).map(segmentKey),
    ...checkpointSteps(generations, checkpoints.filter(isExclusive), others.length > 0),
    [...bridges, ...ends, ...answers].filter(isExclusive).map(({ key }) => key),
    // The last epoch names the history, so it goes last.
    ...line.epochs.filter((each) => isExclusive(startOf(each))).map((each) => [epochKey(cluster, each)]),
  ];
  return { parts: [current], steps, current };
}

function keysOf({ generations, checkpoints, segments }: HistoryPart): string[] {
  const used = generations.filter(({ generation }) =>
    checkpoints.some((each) => each.generation === generation),
  );
  return [...checkpoints.map(manifestKey), ...segments.map(segmentKey), ...indexAndPackKeys(used).flat()];
}

function describe(target: ForgetTarget): string {
  return target === 'old-layout' ? 'layout 1' : `history ${target.history}`;
}
