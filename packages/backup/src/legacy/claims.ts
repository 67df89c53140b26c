/*
 * This file decides which of a cluster's objects in archive layout 1 can belong to one history. A copy of a
 * data directory has the same cluster id, and can reach the same terms and indexes, so only the content of
 * the objects tells histories apart.
 *
 * A *state* is a checkpoint, or the end of a log segment. A *claim* is a set of states that belong to one
 * history: a chain of segments (a *path*) with its checkpoints, a leader's list of its checkpoints (a
 * *record*), or a sequence of checkpoints that no record lists. A claim's *tip* is its last state. Two claims
 * *conflict*, and so belong to different histories, in these cases:
 *
 * - Group time falls as the index rises, or one index has two times or two different checkpoints.
 * - A path passes the index of the other claim's checkpoint, but no segment ends there.
 * - A record lists a state of the other claim as *foreign*, which means part of another history.
 * - Their objects were read, and have different entries or a falling term (see `comparisons.ts`).
 */
import type { ClusterId } from '@smalti/core';
import type { ArchiveClient } from '../archive/archive-client.ts';
import {
  type ArchivedCheckpoint,
  byIndex,
  type Generation,
  type LogPoint,
  listGenerations,
} from '../archive/layout.ts';
import { listSegments, type Segment, shortName } from '../archive/log-layout.ts';
import { type Comparison, compareAcrossGaps, compareOverlaps } from './comparisons.ts';
import { type HistoryRecord, readRecords } from './history-record.ts';
import { buildPaths, checkpointsOn, endsOf, type SegmentPath } from './paths.ts';

/** A checkpoint or the end of a segment, with its short name or id. */
export interface NamedPoint extends LogPoint {
  readonly name: string;
}

/** The name of a state, and its index. */
type StateReference = Pick<NamedPoint, 'index' | 'name'>;

/** Everything that an archive holds of one cluster. */
export interface ClusterListing {
  readonly generations: readonly Generation[];
  /** The checkpoints of all generations, in ascending order of log index and then of generation. */
  readonly checkpoints: readonly ArchivedCheckpoint[];
  readonly segments: readonly Segment[];
  readonly paths: readonly SegmentPath[];
  readonly comparisons: readonly Comparison[];
  readonly recordKeys: readonly string[];
  readonly records: readonly HistoryRecord[];
}

/**
 * Lists the manifests first. A writer stores its record before its manifest, so the records then cover every
 * listed manifest.
 */
export async function listCluster(
  client: ArchiveClient,
  cluster: ClusterId,
  signal: AbortSignal,
): Promise<ClusterListing> {
  const generations = await listGenerations(client, 1, cluster, signal);
  const segments = await listSegments(client, 1, cluster, signal);
  const { keys: recordKeys, records } = await readRecords(client, cluster, signal);
  const checkpoints = generations.flatMap((each) => each.checkpoints).sort(byIndex);
  const paths = buildPaths(segments);
  const comparisons = [
    ...(await compareOverlaps(client, segments, paths, signal)),
    ...(await compareAcrossGaps(client, paths, checkpoints, signal)),
  ];
  return { generations, checkpoints, segments, paths, comparisons, recordKeys, records };
}

/** The evidence from which a {@link Claim} is made. */
interface Evidence {
  readonly checkpoints: readonly NamedPoint[];
  readonly entries?: readonly LogPoint[];
  readonly path?: SegmentPath;
  readonly record?: HistoryRecord;
  /** The segments and checkpoints that were read, and belong to another history than the path. */
  readonly rivals?: readonly string[];
}

/** States that are known to belong to one history. */
export class Claim {
  readonly path: SegmentPath | null;
  readonly record: HistoryRecord | null;
  /** The checkpoints and the ends of the segments, in ascending order. */
  readonly states: readonly NamedPoint[];
  readonly names: ReadonlySet<string>;
  /**
   * The states, and the checkpoints and the parent that the path names although the archive may lack them.
   */
  readonly mentions: readonly StateReference[];
  readonly #foreignNames: readonly string[];
  readonly #stateIndexes: ReadonlySet<number>;
  readonly #checkpointNames: ReadonlyMap<number, string>;
  readonly #points: readonly LogPoint[];

  constructor({ checkpoints, entries = [], path, record, rivals = [] }: Evidence) {
    const ends = (path ?? []).map(({ last, lastTime, id }) => ({ index: last, time: lastTime, name: id }));
    const starts = (path ?? []).map(({ first, firstTime }) => ({
      index: first,
      time: firstTime,
    }));
    const parents = (path ?? []).slice(0, 1).map(({ first, parent }) => ({ index: first - 1, name: parent }));
    this.path = path ?? null;
    this.record = record ?? null;
    this.states = [...checkpoints, ...ends].sort(byIndex);
    this.names = new Set(this.states.map(({ name }) => name));
    this.mentions = [...this.states, ...parents, ...(path ?? []).flatMap(({ agreed }) => agreed ?? [])];
    this.#foreignNames = [...(record?.foreign ?? []), ...rivals];
    this.#stateIndexes = new Set(this.states.map(({ index }) => index));
    this.#checkpointNames = new Map(checkpoints.toSorted(byIndex).map(({ index, name }) => [index, name]));
    this.#points = [...this.states, ...starts, ...entries].sort(byIndex);
  }

  get tip(): NamedPoint {
    return this.states.at(-1) as NamedPoint;
  }

  /**
   * Returns an index at which the histories of the two claims certainly differ, or null if they can be one
   * history.
   */
  forkWith(other: Claim): number | null {
    // Each change of leader can leave a short branch on a long path, so the common segments are not compared.
    const from = lastCommonIndex(this.path ?? [], other.path ?? []) + 1;
    const countOf = (claim: Claim): number => claim.#points.length - claim.#positionOf(from);
    const [small, large] = countOf(this) < countOf(other) ? [this, other] : [other, this];
    const points = small.#points.slice(small.#positionOf(from));
    const isContradicted =
      points.some((point) => !large.#fitsTimeOrder(point)) ||
      this.#excludes(other, from) ||
      other.#excludes(this, from);
    const forks = [...this.#foreignStatesAmong(other), ...other.#foreignStatesAmong(this)].map(
      ({ index }) => index,
    );
    if (isContradicted) forks.push(...[this, other].map((each) => (each.#points.at(-1) as LogPoint).index));
    return forks.length === 0 ? null : Math.min(...forks);
  }

  /**
   * Returns those of `others` that this record names as foreign, but that can share all its checkpoints. A
   * copy writes such a record when it uploads a checkpoint from before the fork. Having that checkpoint does
   * not put a history on the copy's side.
   */
  laterRivalsAmong(others: readonly Claim[]): Claim[] {
    if (!this.record?.foreign.length) return [];
    return others.filter((other) => (this.forkWith(other) ?? 0) > this.tip.index);
  }

  #foreignStatesAmong({ states, names }: Claim): NamedPoint[] {
    const named = new Set(this.#foreignNames.filter((name) => names.has(name)));
    return named.size === 0 ? [] : states.filter(({ name }) => named.has(name));
  }

  #excludes(other: Claim, from: number): boolean {
    const ends = this.path && endsOf(this.path);
    for (const [index, name] of other.#checkpointNames) {
      if (index < from) continue;
      if (index > (this.#points.at(-1) as LogPoint).index) break;
      if ((this.#checkpointNames.get(index) ?? name) !== name) return true;
      // A segment ends at every checkpoint marker.
      const isPassed = ends !== null && ends.head.first <= index && index <= ends.tip.last;
      if (isPassed && !this.#stateIndexes.has(index)) return true;
    }
    return false;
  }

  #fitsTimeOrder(point: LogPoint): boolean {
    const at = this.#positionOf(point.index);
    const [before, after] = [this.#points[at - 1], this.#points[at]];
    return (
      (before === undefined || precedes(before, point)) && (after === undefined || precedes(point, after))
    );
  }

  /** Returns the position of the first point whose index is at least `index`. */
  #positionOf(index: number): number {
    let [low, high] = [0, this.#points.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#points[middle] as LogPoint).index < index) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/**
 * Collects the claims of one history (`members`), and tracks the claims that are *excluded* from it. A claim
 * is excluded if it conflicts with a member, or shares a state from after the fork with an excluded claim.
 */
export class Lineage {
  readonly members: Claim[] = [];
  readonly #claims: readonly Claim[];
  readonly #excludedClaims = new Set<Claim>();
  /** The names of the states that are known to lie outside this history. */
  readonly #outsideNames = new Set<string>();

  constructor(claims: readonly Claim[], first: Claim) {
    this.#claims = claims;
    this.add(first);
  }

  add(member: Claim): void {
    this.members.push(member);
    for (const claim of this.#claims) {
      const fork = claim === member ? null : claim.forkWith(member);
      if (fork !== null) this.#exclude(claim, fork);
    }
  }

  excludes(claim: Claim): boolean {
    return this.#excludedClaims.has(claim);
  }

  /**
   * Returns those of the `open` claims that may belong to another history, although they conflict with no
   * member: they conflict with each other, or have a state that only `foreign` or disputed claims have.
   */
  disputedAmong(open: readonly Claim[], foreign: readonly Claim[]): Set<Claim> {
    const others = [...new Set([...foreign, ...conflictingAmong(open)])];
    const vouched = new Set(this.members.flatMap(({ mentions }) => mentions.map(({ name }) => name)));
    // Up to a state that a member has, any claim is the past of this history.
    const unvouchedOf = ({ mentions }: Claim): string[] => {
      const common = mentions.reduce(
        (last, { index, name }) => (vouched.has(name) ? Math.max(last, index) : last),
        0,
      );
      return mentions.flatMap(({ index, name }) => (index > common ? [name] : []));
    };
    const unvouched = open.map((claim) => ({ claim, names: unvouchedOf(claim) }));
    for (const other of others) {
      const suspect = new Set(unvouchedOf(other));
      for (const { claim, names } of unvouched) {
        if (!others.includes(claim) && names.some((name) => suspect.has(name))) others.push(claim);
      }
    }
    return new Set(open.filter((each) => others.includes(each)));
  }

  /**
   * Rules out a claim's states from an index on. A claim that shares one of them follows, although it may
   * conflict with nothing itself.
   */
  #exclude(excluded: Claim, from: number): void {
    this.#excludedClaims.add(excluded);
    const added = excluded.states.filter(({ index, name }) => index >= from && !this.#outsideNames.has(name));
    for (const { name } of added) this.#outsideNames.add(name);
    for (const claim of this.#claims) {
      const shared = added.find(({ name }) => claim.names.has(name));
      if (shared !== undefined) this.#exclude(claim, shared.index);
    }
  }
}

/** Returns the claims that conflict with another of `claims`. */
export function conflictingAmong(claims: readonly Claim[]): Claim[] {
  return claims.filter((claim) => claims.some((each) => each !== claim && each.forkWith(claim) !== null));
}

/** Returns the claims of a listing, in descending order of their last index. */
export function buildClaims({ checkpoints, paths, comparisons, records }: ClusterListing): Claim[] {
  const claims = records.map((record) => new Claim({ checkpoints: record.checkpoints, record }));
  // Release 0.3.0 writes no records. Its checkpoints form one sequence, unless a fork shows.
  const sequences: NamedPoint[][] = [];
  for (const point of checkpoints.map(pointOf)) {
    if (claims.some(({ names }) => names.has(point.name))) continue;
    const continues = (last: NamedPoint): boolean =>
      precedes(last, point) && (last.index < point.index || last.name === point.name);
    const sequence = sequences.find((each) => continues(each.at(-1) as NamedPoint));
    if (sequence === undefined) sequences.push([point]);
    else sequence.push(point);
  }
  for (const sequence of sequences) claims.push(new Claim({ checkpoints: sequence }));
  const differing = comparisons.filter(({ differs }) => differs);
  for (const path of paths) {
    const rivals = differing.flatMap(({ ids }) =>
      path.some(({ id }) => ids.includes(id)) ? ids.filter((id) => !path.some((each) => each.id === id)) : [],
    );
    claims.push(new Claim({ checkpoints: checkpointsOn(path, checkpoints).map(pointOf), path, rivals }));
  }
  return claims.sort((a, b) => byIndex(b.tip, a.tip));
}

export function pointOf(checkpoint: Pick<ArchivedCheckpoint, 'index' | 'time' | 'root'>): NamedPoint {
  return { index: checkpoint.index, time: checkpoint.time, name: shortName(checkpoint) };
}

/** Returns the last index of the segments with which both paths begin, or 0. */
function lastCommonIndex(a: SegmentPath, b: SegmentPath): number {
  let [low, high] = [0, Math.min(a.length, b.length)];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (a[middle] === b[middle]) low = middle + 1;
    else high = middle;
  }
  return a[low - 1]?.last ?? 0;
}

/**
 * Within one history, group time never falls as the log index rises. `a` must not have a higher index than
 * `b`.
 */
function precedes(a: LogPoint, b: LogPoint): boolean {
  return a.index === b.index ? a.time === b.time : a.time <= b.time;
}
