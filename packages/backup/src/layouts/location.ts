/*
 * This file decides whether a cluster may write to an archive location, such as a bucket. A location that has
 * only backups in layout 1 changes to layout 2 only on request: no listing shows whether the writer is the
 * cluster that made those backups, or an upgraded copy of it.
 */
import { type ArchiveObject, type ClusterId, SmaltiError } from '@smalti/core';
import { clusterFolder, listEpochs, PLACEHOLDER_BODY } from '../ancestry/epoch-objects.ts';
import type { ArchiveClient } from '../archive/archive-client.ts';

const OLD_KEY_PATTERN = /^(?:v1|log)\/[0-9a-f]{32}\//;
/** Other keys under `v2/`, such as stored markers `awaiting-*`, do not show that a location has switched. */
const NEW_KEY_PATTERN = /^v2\/[0-9a-f]{32}\//;

/** The operator's request to switch a location to layout 2. */
export interface LayoutRequest {
  readonly isRequested: boolean;
  /** The setting that makes the request, as the operator writes it. Default: `--archive-layout 2`. */
  readonly layoutSetting?: string;
}

export async function listOldObjects(
  client: ArchiveClient,
  cluster: ClusterId,
  signal: AbortSignal,
): Promise<ArchiveObject[]> {
  return [
    ...(await client.list(`v1/${cluster}/`, signal)),
    ...(await client.list(`log/${cluster}/`, signal)),
  ];
}

/** Returns `error` if it is a failure of the store that a retry cannot mend, and throws it otherwise. */
export function requireRefusal(error: unknown): SmaltiError {
  if (!(error instanceof SmaltiError) || error.retryable) throw error;
  return error;
}

export function accessCheckKey(cluster: ClusterId): string {
  return `${clusterFolder(cluster)}access-check`;
}

/**
 * Returns an error that says why the cluster must not write to the location and what to do, or null if it
 * may.
 * @param cluster null for a node that belongs to no cluster yet.
 * @throws SmaltiError `ARCHIVE_FAILED` if the store fails or refuses everything, so that the answer is
 * unknown.
 */
export async function inspectLocation(
  client: ArchiveClient,
  cluster: ClusterId | null,
  { isRequested, layoutSetting = '--archive-layout 2' }: LayoutRequest,
  signal: AbortSignal,
): Promise<SmaltiError | null> {
  const refuse = (text: string): SmaltiError =>
    new SmaltiError('ARCHIVE_FAILED', `the archive ${client.location} ${text}`, { outcome: 'not-applied' });
  const classify = async (): Promise<'own' | 'open' | 'old'> => {
    if (cluster !== null && (await listEpochs(client, cluster, signal)).epochs.length > 0) return 'own';
    if (isRequested || (await client.hasKey('v2/', NEW_KEY_PATTERN, signal))) return 'open';
    return (await hasOldObjects(client, '', signal)) ? 'old' : 'open';
  };
  let state = await classify().catch(requireRefusal);
  if (state instanceof SmaltiError) {
    if (cluster === null) throw state;
    // Expired credentials fail here too. Those that cover only layout 1 pass, and the refusal then repeats.
    await hasOldObjects(client, `${cluster}/`, signal);
    state = await classify().catch(requireRefusal);
  }
  if (state instanceof SmaltiError)
    return refuse(
      `cannot be checked for backups in layout 1 (${state.message}): let the nodes list all of it, and give them the same permissions under v2/ as under v1/`,
    );
  if (state === 'old')
    return refuse(
      `has backups in layout 1, which this release reads but does not write: give the nodes a new archive location, or switch this one with ${layoutSetting}. Do not switch it from a copy of the cluster that uses it` +
        (cluster === null
          ? '. If the cluster has lost its data, first get that back with smalti restore'
          : ''),
    );
  if (state === 'own' || cluster === null || !(await hasOldObjects(client, `${cluster}/`, signal)))
    return null;
  // The switch cannot be undone, so it must not end backups that work. Credentials can be limited to the
  // cluster's folder, but a key in it switches the location, so only a request puts the probe there.
  const key = isRequested ? accessCheckKey(cluster) : `v2/access-check-${cluster}`;
  const refusal = await probe(client, key, signal).then(() => null, requireRefusal);
  return (
    refusal &&
    refuse(
      `refuses objects under v2/ (${refusal.message}): give the nodes the same permissions under ${clusterFolder(cluster)} as under v1/`,
    )
  );
}

/** @param folder the folder of one cluster, or an empty string for all clusters. */
async function hasOldObjects(client: ArchiveClient, folder: string, signal: AbortSignal): Promise<boolean> {
  return (
    (await client.hasKey(`v1/${folder}`, OLD_KEY_PATTERN, signal)) ||
    (await client.hasKey(`log/${folder}`, OLD_KEY_PATTERN, signal))
  );
}

/** Writes and reads an object. Backups need no right to delete, so the object may stay. */
async function probe(client: ArchiveClient, key: string, signal: AbortSignal): Promise<void> {
  await client.put(key, PLACEHOLDER_BODY, signal);
  await client.has(key, signal).finally(() => client.delete(key, signal).catch(() => {}));
}
