import { type ClusterId, type Entry, EntryKind, SmaltiError } from '@smalti/core';
import type { ClusterOrigin } from '@smalti/core/internal';
import { type ArchiveClient, forEachConcurrently } from '../archive/archive-client.ts';
import { type ArchivedCheckpoint, listCheckpoints, totalBytes } from '../archive/layout.ts';
import {
  checkpointsOn,
  endsOf,
  listLoggedClusters,
  listSegments,
  type Segment,
  type SegmentPath,
  shortName,
} from '../archive/log-layout.ts';
import { readManifestObject } from '../archive/objects.ts';
import { readSegment } from '../archive/segment.ts';
import {
  buildClaims,
  byIndex,
  type Claim,
  type ClusterListing,
  conflictingAmong,
  Lineage,
  type LogPoint,
  listCluster,
} from '../history/claims.ts';
import { isSizeDrop } from '../history/retention.ts';
import { Timeline } from '../history/timeline.ts';
import { UsablePacks } from './usable-packs.ts';

/** How many segments are fetched at once. */
const SEGMENTS_PER_BATCH = 8;

/** A part of a history in which every index and every time can be restored. Times are calendar times. */
export interface RestorableRange {
  readonly from: LogPoint;
  readonly to: LogPoint;
  /** The size of the range's segments in the archive. */
  readonly logBytes: number;
}

/** The state to restore: the one after an entry, or the one at a calendar time. Null selects the newest. */
export type RestoreTarget = { readonly index: number } | { readonly time: number } | null;

/** Consecutive entries. The calendar time of each is its stamp minus `leadMs`. */
export interface DatedEntries {
  readonly entries: readonly Entry[];
  readonly leadMs: number;
}

/** A checkpoint, or the checkpoints on a path with its segments from the first of them on. */
interface RestorableSpan extends RestorableRange {
  readonly checkpoints: readonly ArchivedCheckpoint[];
  readonly segments: readonly Segment[];
}

/** One history of a cluster in an archive. There are several if data directories were copied or rolled back. */
export class ArchivedHistory {
  /** Eight hex digits that select this history. */
  readonly name: string;
  readonly host: string | null = null;
  readonly origin: ClusterOrigin | null = null;
  readonly branchedAt: LogPoint | null = null;
  readonly lateOld: ArchivedHistory | null = null;
  /** In ascending order of log index and then of generation. */
  readonly checkpoints: readonly ArchivedCheckpoint[];
  readonly #client: ArchiveClient;
  readonly #listing: ClusterListing;
  readonly #paths: readonly SegmentPath[];
  /** The names of the states that no other history has, in ascending order. */
  readonly #exclusiveStates: readonly string[];
  readonly #clockLeads: ReadonlyMap<string, number>;
  /** The last segments of the cluster's paths that belong to no history with a checkpoint. */
  #orphanedTips: readonly Segment[] = [];

  private constructor(client: ArchiveClient, listing: ClusterListing, claims: Claim[], others: Claim[]) {
    const states = claims.flatMap(({ states }) => states).sort(byIndex);
    const own = new Set(states.map(({ name }) => name));
    this.#client = client;
    this.#listing = listing;
    this.checkpoints = listing.checkpoints.filter((each) => own.has(shortName(each)));
    this.#paths = claims.flatMap(({ path }) => (path === null ? [] : [path]));
    this.#exclusiveStates = [...own].filter((name) => !others.some(({ names }) => names.has(name)));
    this.name = (this.#exclusiveStates[0] ?? states.at(-1)?.name ?? '').slice(0, 8);
    // A root has the same lead in every history, and the record that has it may be part of another history than the checkpoint's path.
    const recorded = listing.records.flatMap(({ checkpoints }) => checkpoints);
    this.#clockLeads = new Map(recorded.map(({ name, leadMs }) => [name, leadMs]));
  }

  /**
   * Lists the histories of a cluster that have a checkpoint, the one with the highest index first.
   * @throws SmaltiError `ARCHIVE_FAILED`.
   */
  static async list(
    client: ArchiveClient,
    cluster: ClusterId,
    signal: AbortSignal,
  ): Promise<ArchivedHistory[]> {
    const listing = await listCluster(client, cluster, signal);
    // Records come first, because only they can name the states of another history.
    const claims = buildClaims(listing).sort((a, b) => Number(a.record === null) - Number(b.record === null));
    const groups: Claim[][] = [];
    for (const first of claims) {
      if (!groups.some((group) => group.includes(first))) groups.push(buildHistory(first, claims));
    }
    const othersOf = (group: Claim[]): Claim[] => groups.filter((each) => each !== group).flat();
    const histories = groups
      .map((group) => new ArchivedHistory(client, listing, group, othersOf(group)))
      .filter(({ checkpoints }) => checkpoints.length > 0);
    const known = new Set(histories.flatMap((each) => each.#paths));
    const orphans = listing.paths.filter((path) => !known.has(path)).map((path) => endsOf(path).tip);
    for (const each of histories) each.#orphanedTips = orphans;
    return histories;
  }

  /**
   * Returns the newest archived entry that is later than `end`, and whose history has no checkpoint. Returns null if there is none.
   * @param scope with `archive`, the logs of clusters without a checkpoint count too.
   * @throws SmaltiError `ARCHIVE_FAILED`.
   */
  async newerLogWithoutCheckpoint(
    scope: 'cluster' | 'archive',
    signal: AbortSignal,
  ): Promise<(LogPoint & { readonly cluster: ClusterId }) | null> {
    const client = this.#client;
    const logs = [this.#orphanedTips];
    if (scope === 'archive') {
      const restorable = new Set((await listCheckpoints(client, signal)).map(({ cluster }) => cluster));
      for (const cluster of await listLoggedClusters(client, signal))
        if (!restorable.has(cluster)) logs.push(await listSegments(client, cluster, signal));
    }
    // Indexes do not compare across histories: a cluster that was rolled back has newer entries at lower ones.
    const ends = logs.flat().map((each) => ({ ...endOf(each), cluster: each.cluster }));
    const newest = ends.sort((a, b) => a.time - b.time).at(-1);
    return newest !== undefined && newest.time > this.end.time ? newest : null;
  }

  /** Returns true if `name` selects this history. A name stays valid while the cluster goes on writing. */
  isNamed(name: string): boolean {
    return name === this.name || this.#exclusiveStates.some((each) => each.slice(0, 8) === name);
  }

  /** The last archived entry or checkpoint. It cannot be restored if entries before it are missing. */
  get end(): LogPoint {
    const ends = this.#paths.map((path) => endOf(endsOf(path).tip));
    return [...this.checkpoints.map((each) => this.pointOf(each)), ...ends].sort(byIndex).at(-1) as LogPoint;
  }

  /** The group time of `end`. */
  get lastGroupTime(): number {
    const times = this.#paths.map((path) => endsOf(path).tip.lastTime);
    return Math.max(...times, this.checkpoints.at(-1)?.time ?? 0);
  }

  /** Returns true if a segment after `index` was lost. The entries after a checkpoint whose upload never finished do not count. */
  hasLostSegmentAfter(index: number): boolean {
    return this.#paths.some((path) => {
      const { head } = endsOf(path);
      return head.first > index + 1 && !path.some(({ agreed }) => agreed?.name === head.parent);
    });
  }

  /** Returns the index and the calendar time of a checkpoint. */
  pointOf(checkpoint: ArchivedCheckpoint): LogPoint {
    return {
      index: checkpoint.index,
      time: checkpoint.time - (this.#clockLeads.get(shortName(checkpoint)) ?? 0),
    };
  }

  /** Reads the manifests, and returns the size of each checkpoint that needs no object that is lost or in cold storage. */
  async wholeCheckpoints(signal: AbortSignal): Promise<ReadonlyMap<ArchivedCheckpoint, number>> {
    const sizes = new Map<ArchivedCheckpoint, number>();
    const lackingPacks = new Map<ArchivedCheckpoint, number>();
    const generations = new Map(this.#listing.generations.map((each) => [each.generation, each]));
    await forEachConcurrently(this.checkpoints, async (checkpoint) => {
      const listed = generations.get(checkpoint.generation);
      const object = await readManifestObject(this.#client, checkpoint, signal).catch((error) => {
        if (!(error instanceof SmaltiError) || error.retryable) throw error;
        return null;
      });
      const isReadable = (id: string) =>
        listed?.packs.has(id) && listed.indexes.has(id) && !listed.cold.has(id);
      if (object?.packs.every(isReadable)) sizes.set(checkpoint, object.manifest.bytes);
      else if (object !== null) lackingPacks.set(checkpoint, object.manifest.bytes);
    });
    for (const listed of generations.values()) {
      const usable = new UsablePacks(this.#client, listed, signal);
      for (const [checkpoint, bytes] of lackingPacks) {
        if (checkpoint.generation === listed.generation && (await usable.hasTree(checkpoint.root)))
          sizes.set(checkpoint, bytes);
      }
    }
    return sizes;
  }

  /** Returns the pairs of consecutive checkpoints of which the second has lost a quarter of the size or more. */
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
   * Reads the archived entries after the first checkpoint, once each and in ascending order. It skips segments in cold storage.
   * @param damaged receives the error of each segment that is missing or corrupt, or that the store refuses to return.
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

  /** Returns the ranges that can be restored from these checkpoints without cold storage, in ascending order. */
  ranges(checkpoints = this.checkpoints): RestorableRange[] {
    const ranges: RestorableRange[] = [];
    const stretches = this.#restorableSpans(checkpoints, this.#paths.flatMap(splitAtColdSegments));
    for (const { from, to, segments } of stretches.sort((a, b) => byIndex(a.from, b.from))) {
      const last = ranges.at(-1);
      if (last === undefined || from.index > /* mark: range-end */ last.to.index)
        ranges.push({ from, to, logBytes: totalBytes(segments) });
      else if (to.index > last.to.index) {
        const added = totalBytes(segments.filter((each) => each.last > last.to.index));
        ranges[ranges.length - 1] = { from: last.from, to, logBytes: last.logBytes + added };
      }
    }
    return ranges;
  }

  /**
   * Finds the way to a state from one of these checkpoints. Returns null if the state lies in no range.
   * @throws SmaltiError `ARCHIVE_FAILED`, `STORAGE_CORRUPT`; `BAD_OPTION` if the cluster's clock was set back, and a time may mean each of
   * the states in `details.points`.
   */
  async find(
    target: RestoreTarget,
    signal: AbortSignal,
    checkpoints = this.checkpoints,
  ): Promise<RestorePoint | null> {
    const stretches = this.#restorableSpans(checkpoints).sort((a, b) => byIndex(b.to, a.to));
    const wanted = target ?? stretches[0]?.to;
    const moment =
      wanted &&
      ('index' in wanted ? { ...wanted, skipped: [] } : await this.#timeline(signal).momentAt(wanted.time));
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
    const segments = best.segments.filter(({ first, last }) => last > start.index && first <= index);
    const skips = this.#segments.filter(({ hasSkip, last }) => hasSkip && last > start.index);
    const point = new RestorePoint(this.#client, start, this.pointOf(start), index, segments, skips);
    point.skipped = moment.skipped;
    return point;
  }

  #timeline(signal: AbortSignal): Timeline {
    const checkpoints = this.checkpoints.map((each) => ({
      ...each,
      leadMs: each.time - this.pointOf(each).time,
    }));
    return new Timeline(this.#segments, checkpoints, (segment) => readSegment(this.#client, segment, signal));
  }

  /** The segments of all paths, in ascending order of their first index. They can overlap. */
  get #segments(): Segment[] {
    return [...new Set(this.#paths.flat())].sort((a, b) => a.first - b.first);
  }

  #restorableSpans(checkpoints: readonly ArchivedCheckpoint[], paths = this.#paths): RestorableSpan[] {
    const stretches: RestorableSpan[] = checkpoints.map((each) => {
      const point = this.pointOf(each);
      return { from: point, to: point, logBytes: 0, checkpoints: [each], segments: [] };
    });
    for (const path of paths) {
      const starts = /* mark: path-checkpoints */ checkpointsOn(path, checkpoints);
      const [first] = starts;
      if (first === undefined) continue;
      const segments = path.filter(({ last }) => last > first.index);
      const [from, to] = [this.pointOf(first), endOf(endsOf(path).tip)];
      stretches.push({ from, to, logBytes: totalBytes(segments), checkpoints: starts, segments });
    }
    return stretches;
  }
}

/** A cluster in an archive, and the calendar time of its last archived entry or checkpoint. */
export interface ArchivedCluster {
  readonly cluster: ClusterId;
  readonly time: number;
  readonly hosts?: readonly string[];
  readonly origin?: ClusterOrigin | null;
}

/**
 * Lists the clusters that have a checkpoint, the one with the newest backup last. Checkpoints alone would not show that order, because a
 * restored cluster begins with an old one.
 * @throws SmaltiError `ARCHIVE_FAILED`, `STORAGE_VERSION`.
 */
export async function listClusters(client: ArchiveClient, signal: AbortSignal): Promise<ArchivedCluster[]> {
  const clusters: ArchivedCluster[] = [];
  for (const cluster of new Set((await listCheckpoints(client, signal)).map((each) => each.cluster))) {
    const histories = await ArchivedHistory.list(client, cluster, signal);
    clusters.push({ cluster, time: Math.max(0, ...histories.map(({ end }) => end.time)) });
  }
  return clusters.sort((a, b) => a.time - b.time);
}

/** A state in an archive: a checkpoint, and the entries that lead from it to `index`. */
export class RestorePoint {
  /** The checkpoint from which the restore starts. */
  readonly checkpoint: ArchivedCheckpoint;
  /** The log index of the last entry that the restored state includes. */
  readonly index: number;
  /** The calendar time of the checkpoint, or of the last entry that `entries` has yielded. */
  time: number;
  /** For a point that a time has selected: the earlier states at which the clock seems to have jumped over that time. */
  skipped: readonly LogPoint[] = [];
  readonly #client: ArchiveClient;
  readonly #segments: readonly Segment[];
  readonly #skipSegments: readonly Segment[];

  /** Use {@link ArchivedHistory.find}. */
  constructor(
    client: ArchiveClient,
    checkpoint: ArchivedCheckpoint,
    start: LogPoint,
    index: number,
    segments: readonly Segment[],
    skipSegments: readonly Segment[],
  ) {
    this.#client = client;
    this.checkpoint = checkpoint;
    this.time = start.time;
    this.index = index;
    this.#segments = segments;
    this.#skipSegments = skipSegments;
  }

  /** The size of the segments to read. */
  get logBytes(): number {
    return totalBytes(this.#segments);
  }

  /**
   * Returns the skip entries after the checkpoint, also those after `index`.
   * @throws SmaltiError `ARCHIVE_FAILED`; `STORAGE_CORRUPT`, whose `details.segment` is the first index that cannot be read.
   */
  async skips(signal: AbortSignal): Promise<readonly Entry[]> {
    const skips = new Map<number, Entry>();
    for (const segment of this.index > this.checkpoint.index ? this.#skipSegments : []) {
      const entries = await readSegment(this.#client, segment, signal).catch((error) => {
        // Damage after the point must not prevent its restore. The new node then stops at the command, and the operator skips it again.
        if (segment.first > this.index && error instanceof SmaltiError && !error.retryable) return [];
        throw error;
      });
      for (const entry of entries) if (entry.kind === EntryKind.skip) skips.set(entry.index, entry);
    }
    return [...skips.values()].sort(byIndex);
  }

  /** Yields the verified entries after the checkpoint, in order. It throws as `skips` does. */
  async *entries(
    signal: AbortSignal,
    progress = (_bytes: number): void => {},
  ): AsyncGenerator<readonly Entry[], void> {
    let bytes = 0;
    for await (const { segment, result } of readInOrder(this.#client, this.#segments, signal)) {
      if (result.status === 'rejected') throw result.reason;
      const entries = result.value.filter(
        ({ index }) => index > this.checkpoint.index && index <= this.index,
      );
      this.time = (entries.at(-1) as Entry).stamp - segment.leadMs;
      yield entries;
      bytes += segment.bytes;
      progress(bytes);
    }
  }
}

/** Reads segments a few at a time, and yields the result for each in their order. */
async function* readInOrder(client: ArchiveClient, segments: readonly Segment[], signal: AbortSignal) {
  for (let at = 0; at < segments.length; at += SEGMENTS_PER_BATCH) {
    const batch = segments.slice(at, at + SEGMENTS_PER_BATCH);
    const results = await Promise.allSettled(batch.map((each) => readSegment(client, each, signal)));
    for (const [i, result] of results.entries()) yield { segment: batch[i] as Segment, result };
  }
}

/** Returns the claims that form one history with `first`. Of two that conflict, neither joins unless a shared state proves its place. */
function buildHistory(first: Claim, claims: readonly Claim[]): Claim[] {
  const lineage = new Lineage(claims, first);
  const { members } = lineage;
  const openClaims = () => claims.filter((each) => !members.includes(each) && !lineage.excludes(each));
  // A record of the common past rules these out, but they may still be this history's past.
  const rivals: Claim[] = [];
  for (let { tip } = first; ; ) {
    const linked = openClaims().find(
      (each) => each.names.has(tip.name) || members.some(({ names }) => names.has(each.tip.name)),
    );
    if (linked === undefined) break;
    if (linked.tip.index <= tip.index) rivals.push(...linked.laterRivalsAmong(openClaims()));
    lineage.add(linked);
    if (linked.tip.index > tip.index) ({ tip } = linked);
  }
  const open = openClaims();
  const excluded = claims.filter((each) => lineage.excludes(each));
  // A leader that could not tell which history it continues records only their common past. Its later states then fit both, and belong to one at most.
  const end = Math.max(...members.map(({ tip }) => tip.index));
  const isAmong = (some: readonly Claim[], name: string): boolean =>
    some.some(({ names }) => names.has(name));
  const common = members.flatMap(({ states }) => states).filter(({ name }) => isAmong(excluded, name));
  const commonEnd = /* mark: common-end */ common.reduce((last, { index }) => Math.max(last, index), 0);
  const isUnrelated = ({ record, states, tip }: Claim): boolean =>
    record !== null &&
    tip.index > end &&
    !states.some(({ index, name }) => index > commonEnd && isAmong(members, name));
  const unrelated = excluded.length === 0 ? [] : open.filter(isUnrelated);
  const conflicting = conflictingAmong(open.concat(/* mark: reader-doubts-record */ rivals));
  const disputed = lineage.disputedAmong(open, [...excluded, ...conflicting, ...unrelated]);
  for (const claim of open) if (!disputed.has(claim) && !lineage.excludes(claim)) lineage.add(claim);
  return members;
}

function endOf({ last, lastTime, leadMs }: Segment): LogPoint {
  return { index: last, time: lastTime - leadMs };
}

/** Splits a path at its segments in cold storage. */
function splitAtColdSegments(path: SegmentPath): SegmentPath[] {
  const runs: Segment[][] = [[]];
  for (const segment of path) {
    if (segment.isCold) runs.push([]);
    else runs.at(-1)?.push(segment);
  }
  return runs.filter(({ length }) => length > 0);
}
