import { type ClusterId, type Entry, SmaltiError } from '@smalti/core';
import { type ClusterOrigin, type EpochLabels, readLabels } from '../ancestry/epoch-objects.ts';
import { type ClusterSurvey, type JoinedHistory, partsOf } from '../ancestry/survey.ts';
import { type ArchiveClient, forEachConcurrently } from '../archive/archive-client.ts';
import {
  type ArchivedCheckpoint,
  byIndex,
  type LogPoint,
  layoutOf,
  listCheckpoints,
} from '../archive/layout.ts';
import { endOf, parseSegments, type Segment } from '../archive/log-layout.ts';
import { readManifestObject } from '../archive/objects.ts';
import {
  endOfParts,
  type HistoryPart,
  lastGroupTimeOf,
  mergeRanges,
  type RestorableRange,
  unmergedRanges,
} from '../download/history-part.ts';
import { RestorePoint, readInOrder } from '../download/restore-point.ts';
import { UsablePacks } from '../download/usable-packs.ts';
import { isSizeDrop } from '../upload/retention.ts';
import { findNewerStates, type NewerState } from './newer-states.ts';
import { findStateAt, surveyCluster } from './reader.ts';

/**
 * The state to restore: the state after the entry at `index`, or the state at the calendar time `time`. Null
 * selects the newest restorable state.
 */
export type RestoreTarget = { readonly index: number } | { readonly time: number } | null;

/** Consecutive entries. The calendar time of each entry is its group time minus `leadMs`. */
export interface DatedEntries {
  readonly entries: readonly Entry[];
  readonly leadMs: number;
}

const newerStateFinders = new WeakMap<ArchivedHistory, (index: number) => NewerState[]>();

/** See {@link findNewerStates}. It uses the listing from which the history comes. */
export function newerStatesOf(history: ArchivedHistory, index: number): NewerState[] {
  return newerStateFinders.get(history)?.(index) ?? [];
}

/**
 * One history of a cluster in an archive: an unbranched sequence of checkpoints and log entries. A cluster
 * has several histories if its data directories were copied or rolled back.
 */
export class ArchivedHistory {
  /** Eight hex digits that select this history. */
  readonly name: string;
  /** The host of the last leader that wrote this history, or null if the archive does not record it. */
  readonly host: string | null;
  /**
   * Identifies the cluster and the log index from which this cluster was restored or recovered. It is null if
   * the archive records no origin, for example because the cluster began empty, or because the archive uses
   * layout 1.
   */
  readonly origin: ClusterOrigin | null;
  /**
   * The point at which this history branched off another one: the last index that both share, and the
   * calendar time of this history's next entry. Null if this history is not a branch.
   */
  readonly branchedAt: LogPoint | null;
  /**
   * The history that an older release went on writing in [layout 1](docs/reference/backups.md#layouts) after
   * the archive had switched to layout 2; null if there is none.
   */
  readonly lateOld: ArchivedHistory | null;
  /**
   * The checkpoints of this history, in ascending order of log index and then of
   * [generation](docs/reference/backups.md#retention).
   */
  readonly checkpoints: readonly ArchivedCheckpoint[];
  readonly #client: ArchiveClient;
  readonly #joined: JoinedHistory;
  readonly #parts: readonly HistoryPart[];
  /** In ascending order of their first index. They can overlap. */
  readonly #segments: readonly Segment[];
  /** The cluster's segments that belong to no history with a checkpoint. */
  readonly #orphans: readonly Segment[];

  private constructor(
    client: ArchiveClient,
    joined: JoinedHistory,
    survey: ClusterSurvey,
    labels: EpochLabels | null,
  ) {
    const { current, old, late } = joined;
    this.#client = client;
    this.#joined = joined;
    this.#orphans = survey.orphans;
    this.#parts = partsOf(joined);
    this.#segments = this.#parts.flatMap(({ segments }) => segments).sort((a, b) => a.first - b.first);
    this.checkpoints = this.#parts.flatMap(({ checkpoints }) => checkpoints).sort(byIndex);
    this.name = (current ?? old)?.name ?? '';
    this.host = labels?.host || null;
    this.origin = labels?.origin ?? null;
    this.branchedAt = current?.branchedAt ?? null;
    this.lateOld = late === undefined ? null : new ArchivedHistory(client, late, survey, null);
    newerStateFinders.set(this, (index) => findNewerStates(survey, joined, index));
  }

  /**
   * Lists those histories of a cluster that have a checkpoint. The history with the highest index comes
   * first.
   * @throws SmaltiError `ARCHIVE_FAILED`.
   */
  static async list(
    client: ArchiveClient,
    cluster: ClusterId,
    signal: AbortSignal,
  ): Promise<ArchivedHistory[]> {
    const survey = await surveyCluster(client, cluster, signal);
    const listed: ArchivedHistory[] = [];
    for (const each of survey.histories) {
      const labels = await readLabels(client, cluster, each.current?.line.epochs ?? [], signal);
      listed.push(new ArchivedHistory(client, each, survey, labels));
    }
    return listed;
  }

  /**
   * Returns the position of the newest archived entry whose time is later than that of `end`, and whose
   * history has no checkpoint. Returns null if there is none.
   * @param scope with `cluster`, only this cluster's logs are searched. With `archive`, so are the logs of
   * clusters that have no checkpoint.
   * @throws SmaltiError `ARCHIVE_FAILED`.
   */
  async newerLogWithoutCheckpoint(
    scope: 'cluster' | 'archive',
    signal: AbortSignal,
  ): Promise<(LogPoint & { readonly cluster: ClusterId }) | null> {
    const client = this.#client;
    const logs = [this.#orphans];
    if (scope === 'archive') {
      const restorable = new Set((await listCheckpoints(client, signal)).map(({ cluster }) => cluster));
      for (const prefix of ['log/', 'v2/'])
        logs.push(
          parseSegments(await client.list(prefix, signal)).filter(({ cluster }) => !restorable.has(cluster)),
        );
    }
    // Indexes do not compare across histories: a cluster that was rolled back has newer entries at lower
    // ones.
    const ends = logs.flat().map((each) => ({ ...endOf(each), cluster: each.cluster }));
    const newest = ends.sort((a, b) => a.time - b.time).at(-1);
    return newest !== undefined && newest.time > this.end.time ? newest : null;
  }

  /** Returns true if `name` selects this history. A name stays valid while the cluster goes on writing. */
  isNamed(name: string): boolean {
    const { current, old, late } = this.#joined;
    return current?.isNamed(name) === true || (late === undefined && old?.isNamed(name) === true);
  }

  /**
   * The index and calendar time of this history's last archived entry or checkpoint. The state at that point
   * cannot be restored if entries that lead to it are missing.
   */
  get end(): LogPoint {
    return endOfParts(this.#parts);
  }

  /** The group time of `end`. */
  get lastGroupTime(): number {
    return Math.max(...this.#parts.map(lastGroupTimeOf));
  }

  /**
   * Returns true if a segment (an object that holds log entries) after `index` was lost. A gap does not count
   * as a loss if the log resumes at a checkpoint whose upload never finished.
   */
  hasLostSegmentAfter(index: number): boolean {
    return this.#parts.some((part) => part.hasLostSegmentAfter(index));
  }

  /** Returns the index and the calendar time of a checkpoint. */
  pointOf(checkpoint: ArchivedCheckpoint): LogPoint {
    return (
      this.#partOf(checkpoint)?.pointOf(checkpoint) ?? { index: checkpoint.index, time: checkpoint.time }
    );
  }

  /**
   * Reads the manifests, and returns the size of each usable checkpoint. A checkpoint is usable if none of
   * its objects is lost or in cold storage.
   */
  async wholeCheckpoints(signal: AbortSignal): Promise<ReadonlyMap<ArchivedCheckpoint, number>> {
    const sizes = new Map<ArchivedCheckpoint, number>();
    const lackingPacks = new Map<ArchivedCheckpoint, number>();
    const generationOf = (checkpoint: ArchivedCheckpoint) =>
      this.#partOf(checkpoint)?.generations.find(({ generation }) => generation === checkpoint.generation);
    await forEachConcurrently(this.checkpoints, async (checkpoint) => {
      const listed = generationOf(checkpoint);
      const object = await readManifestObject(this.#client, checkpoint, signal).catch((error) => {
        if (!(error instanceof SmaltiError) || error.retryable) throw error;
        return null;
      });
      const isReadable = (id: string) =>
        listed?.packs.has(id) && listed.indexes.has(id) && !listed.cold.has(id);
      if (object?.packs.every(isReadable)) sizes.set(checkpoint, object.manifest.bytes);
      else if (object !== null) lackingPacks.set(checkpoint, object.manifest.bytes);
    });
    for (const listed of this.#parts.flatMap(({ generations }) => generations)) {
      const usable = new UsablePacks(this.#client, listed, signal);
      for (const [checkpoint, bytes] of lackingPacks) {
        if (generationOf(checkpoint) === listed && (await usable.hasTree(checkpoint.root)))
          sizes.set(checkpoint, bytes);
      }
    }
    return sizes;
  }

  /**
   * Returns the pairs of consecutive checkpoints, among those in `sizes`, in which the second is over 25%
   * smaller than the first.
   */
  drops(
    sizes: ReadonlyMap<ArchivedCheckpoint, number>,
  ): (readonly [ArchivedCheckpoint, ArchivedCheckpoint])[] {
    const sized = this.checkpoints.filter((each) => sizes.has(each));
    return sized.flatMap((after, i) => {
      const before = sized[i - 1];
      return before && isSizeDrop(sizes.get(before) ?? 0, sizes.get(after) ?? 0)
        ? [[before, after] as const]
        : [];
    });
  }

  /**
   * Reads the archived entries after the first checkpoint, once each and in ascending order. It skips
   * segments in cold storage.
   * @param damaged receives the error of each segment that is missing or corrupt, or that the store refuses
   * to return.
   * @throws SmaltiError `ARCHIVE_FAILED`.
   */
  async *log(signal: AbortSignal, damaged: (error: SmaltiError) => void): AsyncGenerator<DatedEntries, void> {
    let last = this.checkpoints[0]?.index ?? 0;
    const segments = this.#segments.filter((each) => each.last > last && !each.isCold);
    for await (const { segment, result } of readInOrder(this.#client, segments, signal)) {
      if (result.status === 'fulfilled') {
        yield { entries: result.value.filter(({ index }) => index > last), leadMs: segment.leadMs };
        last = Math.max(last, segment.last);
      } else if (result.reason instanceof SmaltiError && !result.reason.retryable) damaged(result.reason);
      else throw result.reason;
    }
  }

  /**
   * Returns the ranges that can be restored from these checkpoints without cold storage, in ascending order.
   */
  ranges(checkpoints = this.checkpoints): RestorableRange[] {
    return mergeRanges(this.#unmergedRanges(checkpoints, 'warm'));
  }

  /**
   * Finds the checkpoint, among the given ones, and the log entries from which the wanted state can be
   * restored. Returns null if the state lies outside all restorable ranges.
   * @throws SmaltiError `ARCHIVE_FAILED`, `STORAGE_CORRUPT`; `BAD_OPTION` if the cluster's clock was set
   * back, so that the target's time matches several states. `details.points` lists those states.
   */
  async find(
    target: RestoreTarget,
    signal: AbortSignal,
    checkpoints = this.checkpoints,
  ): Promise<RestorePoint | null> {
    const stretches = this.#unmergedRanges(checkpoints, 'any').sort((a, b) => byIndex(b.to, a.to));
    const wanted = target ?? stretches[0]?.to;
    const moment =
      wanted &&
      ('index' in wanted
        ? { ...wanted, skipped: [] }
        : await findStateAt(this.#client, this.#joined, wanted.time, signal));
    if (moment == null) return null;
    const { index } = moment;
    const candidates = stretches
      .filter(({ from, to }) => from.index <= index && index <= to.index)
      .map(({ checkpoints, segments }) => ({
        start: checkpoints.findLast((each) => each.index <= index),
        segments,
      }));
    // Of two copies of a checkpoint, the one in the higher generation comes last.
    const order = (start?: ArchivedCheckpoint): number =>
      this.checkpoints.indexOf(start as ArchivedCheckpoint);
    const best = candidates.sort((a, b) => order(a.start) - order(b.start)).at(-1);
    if (best?.start === undefined) return null;
    const { start } = best;
    const later = best.segments.filter(({ last }) => last > start.index);
    const segments = later.filter((_, i) => (later[i - 1]?.last ?? start.index) < index);
    const skips = this.#segments.filter(({ hasSkip, last }) => hasSkip && last > start.index);
    const point = new RestorePoint(this.#client, start, this.pointOf(start), index, segments, skips);
    point.skipped = moment.skipped;
    return point;
  }

  #partOf(checkpoint: ArchivedCheckpoint): HistoryPart | undefined {
    return layoutOf(checkpoint) === 1 ? this.#joined.old : this.#joined.current;
  }

  /** Each range lies in one layout, so that new objects never need old ones. */
  #unmergedRanges(checkpoints: readonly ArchivedCheckpoint[], storage: 'warm' | 'any') {
    return this.#parts.flatMap((part) =>
      unmergedRanges(
        part,
        checkpoints.filter((each) => this.#partOf(each) === part),
        storage,
      ),
    );
  }
}

/** A cluster in an archive, and the calendar time of its last archived entry or checkpoint. */
export interface ArchivedCluster {
  readonly cluster: ClusterId;
  readonly time: number;
  /**
   * The hosts that last wrote the cluster's histories, without duplicates. This field and `origin` are absent
   * if the archive records neither.
   */
  readonly hosts?: readonly string[];
  /**
   * Identifies the cluster and the log index from which this cluster was restored or recovered. It is null if
   * the archive records no origin, for example because the cluster began empty, or because the archive uses
   * layout 1.
   */
  readonly origin?: ClusterOrigin | null;
}

/**
 * Lists the clusters that have a checkpoint. They are ordered by the time of their last archived entry or
 * checkpoint, with the newest last. Entries count too, because a restored cluster begins with an old
 * checkpoint.
 * @throws SmaltiError `ARCHIVE_FAILED`, `STORAGE_VERSION`.
 */
export async function listClusters(client: ArchiveClient, signal: AbortSignal): Promise<ArchivedCluster[]> {
  const clusters: ArchivedCluster[] = [];
  for (const cluster of new Set((await listCheckpoints(client, signal)).map((each) => each.cluster))) {
    const histories = await ArchivedHistory.list(client, cluster, signal);
    const time = Math.max(0, ...histories.flatMap(({ end, lateOld }) => [end.time, lateOld?.end.time ?? 0]));
    const hosts = [...new Set(histories.flatMap(({ host }) => host ?? []))];
    const origin = histories.find((each) => each.origin !== null)?.origin ?? null;
    clusters.push({ cluster, time, ...((hosts.length > 0 || origin !== null) && { hosts, origin }) });
  }
  return clusters.sort((a, b) => a.time - b.time);
}
