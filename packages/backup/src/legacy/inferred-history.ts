/*
 * This file groups a cluster's objects in archive layout 1 into histories. That layout does not record which
 * copy of the cluster wrote an object, so the histories are inferred from these facts:
 *
 * - A *state* is a checkpoint, or the end of a log segment.
 * - A *path* is a chain of segments, each of which names the one before.
 * - A *record* is an object in which a leader lists its own checkpoints, and states of other histories.
 * - A *claim* is a set of states that belong to one history: a path with its checkpoints, a record, or a
 *   sequence of checkpoints that no record lists. Its *tip* is its last state.
 *
 * Two claims *conflict* if one log cannot contain both: for example, one index has two different checkpoints,
 * or group time falls as the index rises (`claims.ts` lists all cases). A claim joins a history unless
 * a conflict shows that it may belong elsewhere: see `buildHistory`. Several histories can share a claim.
 */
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

/** Presents one inferred history, which consists of `claims`, to restores and listings. */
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
    // A checkpoint has the same calendar offset in every history. All records are searched, because the one
    // that lists the checkpoint may belong to another history.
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
      checkpoints: checkpointsOn(path, checkpoints),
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
  // Each claim that is in no history yet starts one. Records get the first turn, because only a record has a
  // leader's own list of the states of other histories.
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
 * Returns the claims that form one history with `first`, which are called its *members*. A claim is
 * *excluded* if it conflicts with a member, or shares a state from after the fork with an excluded claim. A
 * claim that is neither a member nor excluded is *open*. Open claims join in two passes:
 *
 * 1. A claim joins if a shared state links it: it has the history's last state, or a member has its tip.
 * 2. The remaining claims join unless they are *disputed*, which means that they may belong to another
 *    history. So if two of them conflict with each other, neither joins.
 */
function buildHistory(first: Claim, claims: readonly Claim[]): Claim[] {
  const lineage = new Lineage(claims, first);
  const { members } = lineage;
  const openClaims = () => claims.filter((each) => !members.includes(each) && !lineage.excludes(each));
  // A copy can write a record that ends before the fork, and lists the original's later states as another
  // history's. If that record joins, it excludes the claims with those states, although they may be this
  // history's past. These *rivals* stay excluded, but an open claim that conflicts with one is disputed.
  const rivals: Claim[] = [];
  for (let { tip } = first; ;) {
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
  // A leader that could not tell which of two histories it continues lists only their common past, and then
  // its own checkpoints. Its record conflicts with neither history, but belongs to one at most. So if any
  // claim is excluded, an open record is *unrelated* if it ends after the members, and shares no state with
  // them beyond `commonEnd`. That is the index of the last state that members and excluded claims share.
  const end = Math.max(...members.map(({ tip }) => tip.index));
  const isAmong = (some: readonly Claim[], name: string): boolean =>
    some.some(({ names }) => names.has(name));
  const common = members.flatMap(({ states }) => states).filter(({ name }) => isAmong(excluded, name));
  const commonEnd = common.reduce((last, { index }) => Math.max(last, index), 0);
  const isUnrelated = ({ record, states, tip }: Claim): boolean =>
    record !== null &&
    tip.index > end &&
    !states.some(({ index, name }) => index > commonEnd && isAmong(members, name));
  const unrelated = excluded.length === 0 ? [] : open.filter(isUnrelated);
  const conflicting = conflictingAmong(open.concat(rivals));
  // An open claim is disputed if it is conflicting or unrelated. It is also disputed if it names a state that
  // an excluded or disputed claim names too, after the last state that each shares with the members.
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
