/*
 * This file decides whether a cluster may write layout 2 to an archive location, such as a bucket. Releases
 * up to 0.6.0 refuse the whole location once it has one key of layout 2, and no listing shows whether one of
 * them still needs it. So a location that has keys of layout 1 changes its layout only on request.
 *
 * The exception is a group that began in an empty location while it awaited a member. Each of its leaders
 * stores a *marker* before it writes layout 1, under a key that the earlier releases ignore:
 *
 *   v2/awaiting-<cluster>-<term>   the leader of this term would have written layout 2
 *   v2/awaiting-<cluster>-old      the awaited member runs an older release, which voids the markers
 */
import { type ArchiveObject, type ClusterId, SmaltiError } from '@smalti/core';
import { clusterFolder, PLACEHOLDER_BODY } from '../ancestry/epoch-objects.ts';
import type { ArchiveClient } from '../archive/archive-client.ts';
import { groupByGeneration } from '../archive/layout.ts';
import { parseSegments } from '../archive/log-layout.ts';
import { readManifestObject } from '../archive/objects.ts';
import { readSegment } from '../archive/segment.ts';

const OLD_KEY_PATTERN = /^(?:v1|log)\/([0-9a-f]{32})\//;
const NEW_KEY_PATTERN = /^v2\/[0-9a-f]{32}\//;
const VOID_SUFFIX = 'old';

/** The result of listing a location, for one cluster. */
export interface LocationState {
  /** True if the location has epochs of this cluster. */
  readonly hasEpochs: boolean;
  /** Why the cluster must write layout 1 here, or null if it may write layout 2. */
  readonly obstacle: string | null;
  /** True if objects of layout 1 would become an obstacle unless a marker precedes them. */
  readonly needsMarker: boolean;
}

const OPEN: LocationState = { hasEpochs: false, obstacle: null, needsMarker: false };
const WITH_OLD_LAYOUT: LocationState = {
  ...OPEN,
  obstacle:
    'this location has backups in layout 1, which releases up to 0.6.0 can read; to use layout 2, give the nodes a new archive location',
};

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

/** One cluster's view of an archive location. */
export class Location {
  readonly #client: ArchiveClient;
  readonly #cluster: ClusterId;
  readonly #isRequested: boolean;
  #markedTerms: number[] = [];
  #hasOwnOldObjects: boolean | undefined;

  /** @param isRequested true if the operator asks for layout 2, and so gives up the older releases. */
  constructor(client: ArchiveClient, cluster: ClusterId, isRequested: boolean) {
    this.#client = client;
    this.#cluster = cluster;
    this.#isRequested = isRequested;
  }

  /**
   * Credentials that cover only the cluster's folders of layout 1 must not stop its backups. So a refused
   * listing is an obstacle if those folders can be listed, and the refusal then repeats.
   * @param hasEpochs lists the cluster's epochs, and returns true if there are any.
   * @throws SmaltiError `ARCHIVE_FAILED`.
   */
  async inspect(hasEpochs: () => Promise<boolean>, signal: AbortSignal): Promise<LocationState> {
    const list = async (): Promise<LocationState> => {
      if (await hasEpochs()) return { ...OPEN, hasEpochs: true };
      return this.#isRequested ? OPEN : await this.#inspectAllClusters(signal);
    };
    const first = await list().catch(requireRefusal);
    if (!(first instanceof SmaltiError)) return first;
    await listOldObjects(this.#client, this.#cluster, signal);
    const second = await list().catch(requireRefusal);
    if (!(second instanceof SmaltiError)) return second;
    const obstacle = `this location may have backups in layout 1, because it cannot be listed (${second.message}); let the nodes list all of it`;
    return { ...OPEN, obstacle };
  }

  /** Returns true if the cluster has objects of layout 1. The first answer is kept. */
  async hasOwnOldObjects(signal: AbortSignal): Promise<boolean> {
    this.#hasOwnOldObjects ??= (await listOldObjects(this.#client, this.#cluster, signal)).length > 0;
    return this.#hasOwnOldObjects;
  }

  /**
   * Writes and reads an object under `v2/`. Returns the store's refusal or null. Backups need no right to
   * delete, so that object may stay. It lies in the cluster's folder, to which credentials can be limited,
   * only on request, because the older releases ignore it outside that folder.
   */
  async findRefusalOfNewLayout(signal: AbortSignal): Promise<SmaltiError | null> {
    const [client, cluster] = [this.#client, this.#cluster];
    const key = this.#isRequested ? accessCheckKey(cluster) : `v2/access-check-${cluster}`;
    try {
      await client.list(clusterFolder(cluster), signal);
      await client.put(key, PLACEHOLDER_BODY, signal);
      await client.has(key, signal).finally(() => client.delete(key, signal).catch(() => {}));
      return null;
    } catch (error) {
      return requireRefusal(error);
    }
  }

  /** Stores the marker of a term. If the store refuses it, the cluster stays in layout 1. */
  async mark(term: number, signal: AbortSignal): Promise<void> {
    if (this.#markedTerms.includes(term)) return;
    await this.#client.put(this.#markerKey(term), PLACEHOLDER_BODY, signal).catch(requireRefusal);
    await this.removeMarkers(term, signal);
    this.#markedTerms.push(term);
  }

  /** Records that the awaited member runs an older release. */
  async voidMarkers(signal: AbortSignal): Promise<void> {
    if (this.#markedTerms.length === 0) return;
    await this.#client.put(this.#markerKey(VOID_SUFFIX), PLACEHOLDER_BODY, signal).catch(requireRefusal);
    await this.removeMarkers(Infinity, signal);
  }

  /** Deletes the known markers of the terms before `end`. One that stays does no harm. */
  async removeMarkers(end: number, signal: AbortSignal): Promise<void> {
    const earlier = this.#markedTerms.filter((term) => term < end);
    this.#markedTerms = this.#markedTerms.filter((term) => term >= end);
    for (const term of earlier) await this.#client.delete(this.#markerKey(term), signal).catch(() => {});
  }

  #markerKey(suffix: number | string): string {
    return `v2/awaiting-${this.#cluster}-${suffix}`;
  }

  /** Returns false if the cluster has no marker, or its markers are void. */
  async #listMarkers(signal: AbortSignal): Promise<boolean> {
    const prefix = this.#markerKey('');
    const suffixes = (await this.#client.list(prefix, signal)).map(({ key }) => key.slice(prefix.length));
    this.#markedTerms = suffixes.map(Number).filter(Number.isSafeInteger);
    return this.#markedTerms.length > 0 && !suffixes.includes(VOID_SUFFIX);
  }

  async #inspectAllClusters(signal: AbortSignal): Promise<LocationState> {
    const client = this.#client;
    if ((await client.list('v2/', signal)).some(({ key }) => NEW_KEY_PATTERN.test(key))) return OPEN;
    const own: ArchiveObject[] = [];
    for (const prefix of ['v1/', 'log/']) {
      for (const object of await client.list(prefix, signal)) {
        const [, cluster] = OLD_KEY_PATTERN.exec(object.key) ?? [];
        if (cluster === this.#cluster) own.push(object);
        else if (cluster !== undefined) return WITH_OLD_LAYOUT;
      }
      // A marker precedes its term's objects, so it is listed after them.
      const isUnmarked = own.length > 0 && !(await this.#listMarkers(signal));
      if (/* mark: unmarked-objects */ isUnmarked) return WITH_OLD_LAYOUT;
    }
    // A leader of an older release stores no marker, so its uploads have a higher term.
    const hasOlderLeader = (await readNewestTerm(client, own, signal)) > Math.max(0, ...this.#markedTerms);
    return /* mark: unmarked-term */ hasOlderLeader ? WITH_OLD_LAYOUT : { ...OPEN, needsMarker: true };
  }
}

/**
 * Returns the higher term of the newest segment and the newest checkpoint among the objects: 0 if there is
 * neither, and infinity if one cannot be read.
 */
async function readNewestTerm(
  client: ArchiveClient,
  objects: readonly ArchiveObject[],
  signal: AbortSignal,
): Promise<number> {
  const segment = parseSegments(objects)
    .sort((a, b) => a.lastTime - b.lastTime || a.last - b.last)
    .at(-1);
  const checkpoints = groupByGeneration(objects).flatMap((each) => each.checkpoints);
  const checkpoint = checkpoints.sort((a, b) => a.time - b.time || a.index - b.index).at(-1);
  try {
    const entry = segment && (await readSegment(client, segment, signal)).at(-1);
    const object = checkpoint && (await readManifestObject(client, checkpoint, signal));
    return object === null ? Infinity : Math.max(entry?.term ?? 0, object?.manifest.anchor.term ?? 0);
  } catch (error) {
    requireRefusal(error);
    return Infinity;
  }
}
