import type { ClusterId } from '@smalti/core';
import type { ArchiveClient } from '../archive/archive-client.ts';
import { type ArchivedCheckpoint, byIndex, type Generation, type LogPoint } from '../archive/layout.ts';
import { type Segment, shortName } from '../archive/log-layout.ts';
import { readSegment } from '../archive/segment.ts';
import type { ContiguousLog, HistoryPart } from '../download/history-part.ts';
import {
  buildClaims,
  type Claim,
  type ClusterListing,
  conflictingAmong,
  Lineage,
  listCluster,
} from './claims.ts';
import { checkpointNamesOn, checkpointsOn, endsOf, type SegmentPath } from './paths.ts';
import { Timeline } from './timeline.ts';

/**
 * Presents one history of an archive in layout 1 to restores and listings. That layout does not record which
 * copy of a cluster wrote an object. Its histories are therefore inferred: objects that contradict each other
 * belong to different histories (see `claims.ts`).
 */
export class InferredHistory implements HistoryPart {
  readonly name: string;
  readonly generations: readonly Generation[];
  readonly checkpoints: readonly ArchivedCheckpoint[];
  readonly segments: readonly Segment[];
  readonly recordKeys: readonly string[];
  /** Returns this history without the objects after the checkpoint at `index`. */
  readonly upTo: (index: number) => InferredHistory;
  readonly #lastIndex: number;
  readonly #paths: readonly SegmentPath[];
  /** The names of the states that no other history has, in ascending order. */
  readonly #exclusiveStates: readonly string[];
  readonly #offsetsByCheckpoint: ReadonlyMap<string, number>;

  constructor(listing: ClusterListing, claims: Claim[], others: Claim[], lastIndex = Infinity) {
    const states = claims.flatMap(({ states }) => states).sort(byIndex);
    const own = new Set(states.map(({ name }) => name));
    this.#lastIndex = lastIndex;
    this.upTo = (index) => new InferredHistory(listing, claims, others, index);
    this.generations = listing.generations;
    this.recordKeys = claims.flatMap(({ record }) => record?.key ?? []);
    this.checkpoints = listing.checkpoints.filter(
      (each) => own.has(shortName(each)) && each.index <= lastIndex,
    );
    this.#paths = claims.flatMap(({ path }) => (path === null ? [] : [path]));
    this.segments = [...new Set(this.#paths.flat())]
      .filter(({ last }) => last <= lastIndex)
      .sort((a, b) => a.first - b.first);
    this.#exclusiveStates = [...own].filter((name) => !others.some(({ names }) => names.has(name)));
    this.name = (this.#exclusiveStates[0] ?? states.at(-1)?.name ?? '').slice(0, 8);
    // A root has the same calendar offset in every history, and the record that has it may be part of another
    // history than the checkpoint's path.
    const recorded = listing.records.flatMap(({ checkpoints }) => checkpoints);
    this.#offsetsByCheckpoint = new Map(recorded.map(({ name, leadMs }) => [name, leadMs]));
  }

  /** Returns true if `name` selects this history. A name stays valid while the cluster goes on writing. */
  isNamed(name: string): boolean {
    return name === this.name || this.#exclusiveStates.some((each) => each.slice(0, 8) === name);
  }

  /** Returns true if the log names the checkpoint with this short name. */
  namesCheckpoint(name: string): boolean {
    return this.#paths.some((path) => checkpointNamesOn(path).includes(name));
  }

  hasLostSegmentAfter(index: number): boolean {
    return this.#paths.some((path) => {
      const { head } = endsOf(path);
      return (
        head.first > index + 1 &&
        head.first <= this.#lastIndex &&
        !path.some(({ agreed }) => agreed?.name === head.parent)
      );
    });
  }

  /** Returns the index and the calendar time of a checkpoint. */
  pointOf(checkpoint: ArchivedCheckpoint): LogPoint {
    return {
      index: checkpoint.index,
      time: checkpoint.time - (this.#offsetsByCheckpoint.get(shortName(checkpoint)) ?? 0),
    };
  }

  contiguousLogs(checkpoints: readonly ArchivedCheckpoint[], storage: 'warm' | 'any'): ContiguousLog[] {
    return (storage === 'warm' ? this.#paths.flatMap(splitAtColdSegments) : this.#paths).map((path) => ({
      checkpoints: /* mark: path-checkpoints */ checkpointsOn(path, checkpoints),
      segments: path.filter(({ last }) => last <= this.#lastIndex),
    }));
  }

  timeline(client: ArchiveClient, signal: AbortSignal): Timeline {
    const checkpoints = this.checkpoints.map((each) => ({
      ...each,
      leadMs: each.time - this.pointOf(each).time,
    }));
    return new Timeline(this.segments, checkpoints, (segment) => readSegment(client, segment, signal));
  }
}

/** Lists a cluster's objects in layout 1, and the histories among them that have a checkpoint. */
export async function listInferredHistories(
  client: ArchiveClient,
  cluster: ClusterId,
  signal: AbortSignal,
): Promise<{ readonly listing: ClusterListing; readonly histories: readonly InferredHistory[] }> {
  const listing = await listCluster(client, cluster, signal);
  // Records come first, because only they can name the states of another history.
  const claims = buildClaims(listing).sort((a, b) => Number(a.record === null) - Number(b.record === null));
  const groups: Claim[][] = [];
  for (const first of claims) {
    if (!groups.some((group) => group.includes(first))) groups.push(buildHistory(first, claims));
  }
  const othersOf = (group: Claim[]): Claim[] => groups.filter((each) => each !== group).flat();
  const histories = groups
    .map((group) => new InferredHistory(listing, group, othersOf(group)))
    .filter(({ checkpoints }) => checkpoints.length > 0);
  return { listing, histories };
}

/**
 * Returns the claims that form one history with `first`. Of two that conflict, neither joins unless a shared
 * state proves its place.
 */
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
  // A leader that could not tell which history it continues records only their common past. Its later states
  // then fit both, and belong to one at most.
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

/** Splits a path at its segments in cold storage. */
function splitAtColdSegments(path: SegmentPath): SegmentPath[] {
  const runs: Segment[][] = [[]];
  for (const segment of path) {
    if (segment.isCold) runs.push([]);
    else runs.at(-1)?.push(segment);
  }
  return runs.filter(({ length }) => length > 0);
}
