/*
 * These checks decide whether a cluster may start to write layout 2 to an archive location, such as a bucket.
 * Releases up to 0.6.0 refuse the whole location once it has one key of layout 2. So a cluster does not
 * switch by itself while another cluster, or a copy of this one, may still write layout 1 there. Its
 * credentials must also allow the keys of layout 2.
 */
import { type ArchiveObject, type ClusterId, type Entry, SmaltiError } from '@smalti/core';
import { clusterFolder, PLACEHOLDER_BODY } from '../ancestry/epoch-objects.ts';
import type { ArchiveClient } from '../archive/archive-client.ts';
import { endOfParts, lastGroupTimeOf } from '../download/history-part.ts';
import type { LogSource } from '../upload/segment-upload.ts';
import { surveyCluster } from './reader.ts';

const CLUSTER_FOLDER_PATTERN = /^(v1|v2|log)\/([0-9a-f]{32})\//;
/** A writer of layout 1 counts as running for at least this long after its last object. */
const MIN_ACTIVE_MS = 25 * 3_600_000;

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

/**
 * Throws unless `error` is a refusal that spares the cluster's folders of layout 1. Such narrow credentials
 * must not stop its backups.
 */
export async function requireOldAccess(
  client: ArchiveClient,
  cluster: ClusterId,
  error: unknown,
  signal: AbortSignal,
): Promise<void> {
  requireRefusal(error);
  await listOldObjects(client, cluster, signal);
}

/**
 * Lists the cluster's folder, and writes and reads an object under `v2/`. Returns the store's refusal or
 * null. Backups need no right to delete, so that object may stay.
 * @param isRequested true if the operator has given up the older releases. Only then does the object lie in
 * the cluster's folder, to which credentials can be limited. Those releases ignore it outside that folder.
 */
export async function findRefusalOfNewLayout(
  client: ArchiveClient,
  cluster: ClusterId,
  isRequested: boolean,
  signal: AbortSignal,
): Promise<SmaltiError | null> {
  const key = isRequested ? `${clusterFolder(cluster)}access-check` : `v2/access-check-${cluster}`;
  try {
    await client.list(clusterFolder(cluster), signal);
    await client.put(key, PLACEHOLDER_BODY, signal);
    await client.has(key, signal).finally(() => client.delete(key, signal).catch(() => {}));
    return null;
  } catch (error) {
    return requireRefusal(error);
  }
}

/**
 * Describes another writer that may still use layout 1 in this location. Returns null if the location is open
 * to layout 2.
 * @param everyMs the longest time between two uploads of a running cluster.
 */
export async function findOtherWriter(
  client: ArchiveClient,
  source: LogSource,
  everyMs: number,
  signal: AbortSignal,
): Promise<string | null> {
  let objects: ArchiveObject[];
  try {
    objects = [...(await client.list('v', signal)), ...(await client.list('log/', signal))];
  } catch (error) {
    await requireOldAccess(client, source.cluster, error, signal);
    return `other clusters may use this location, which cannot be listed (${(error as Error).message})`;
  }
  const storedAt = new Map<string, number>();
  for (const object of objects) {
    const [, folder, cluster] = CLUSTER_FOLDER_PATTERN.exec(object.key) ?? [];
    if (folder === 'v2') return null;
    if (cluster !== undefined)
      storedAt.set(cluster, Math.max(storedAt.get(cluster) ?? 0, object.storedAt ?? 0));
  }
  // Without timestamps, or without objects of its own, this cluster counts every other one as active.
  const activeMs = Math.max(MIN_ACTIVE_MS, 2 * everyMs);
  const since = (storedAt.get(source.cluster) ?? 0) - activeMs;
  const [other] = [...storedAt].find(([cluster, time]) => cluster !== source.cluster && time >= since) ?? [];
  if (other !== undefined) return `cluster ${other} also uses this location`;
  try {
    const hasCopy = storedAt.has(source.cluster) && (await hasActiveCopy(client, source, activeMs, signal));
    return hasCopy ? 'a copy of this cluster also uses this location' : null;
  } catch (error) {
    return `a copy of this cluster may use this location, which cannot be read (${requireRefusal(error).message})`;
  }
}

/**
 * Returns true if layout 1 has a recent history that is not this node's, as when an upgrade is rehearsed on a
 * copy of a volume.
 */
async function hasActiveCopy(
  client: ArchiveClient,
  { cluster, log }: LogSource,
  activeMs: number,
  signal: AbortSignal,
): Promise<boolean> {
  const { old } = await surveyCluster(client, cluster, signal);
  const since = client.ports.clock.wallNow() - activeMs;
  const [recent, second] = old
    .map(({ history }) => history)
    .filter((each) => endOfParts([each]).time >= since);
  if (recent === undefined || second !== undefined) return second !== undefined;
  const [{ index }, time] = [endOfParts([recent]), lastGroupTimeOf(recent)];
  const entry = await readFirstFrom(log, index);
  if (entry === undefined) return index > log.commit;
  return entry.index === index ? entry.stamp !== time : entry.stamp < time;
}

/**
 * Returns the first committed entry from `index` on that the log still has, even if a compaction overtakes
 * the read.
 */
async function readFirstFrom(log: LogSource['log'], index: number): Promise<Entry | undefined> {
  const first = Math.max(index, log.base + 1);
  const [entry] = await log.read(first, 1);
  return entry === undefined && first <= log.base ? readFirstFrom(log, index) : entry;
}
