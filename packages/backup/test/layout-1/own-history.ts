import type { CommittedLog } from '@smalti/core';
import { type ArchivedCheckpoint, byIndex, type LogPoint } from '../../src/archive/layout.ts';
import { type Segment, shortName } from '../../src/archive/log-layout.ts';
import {
  buildClaims,
  Claim,
  type ClusterListing,
  conflictingAmong,
  Lineage,
  type NamedPoint,
  pointOf,
} from '../../src/legacy/claims.ts';
import { checkpointNamesOn, checkpointsOn, endsOf } from '../../src/legacy/paths.ts';

/** The facts by which an uploader recognizes its own history in an archive. */
export interface HistoryEvidence {
  readonly log: CommittedLog;
  /** Committed entries that the node remembers, although its log may have compacted them. */
  readonly remembered: readonly LogPoint[];
  /** Resolves once `log.commit` covers every entry that was committed before the call. */
  readBarrier(signal: AbortSignal): Promise<unknown>;
}

/**
 * Divides a cluster's objects in archive layout 1 into those of the uploader's history and the others, so
 * that retention deletes nothing that another history needs.
 *
 * It sorts *claims*, which are groups of checkpoints and log segments that belong to one history (see
 * `claims.ts`). A claim is *foreign* if it conflicts with this node's log or with a claim that the log
 * confirms, or if it reaches beyond a commit index that a quorum has confirmed. A claim is *undecided* if it
 * may belong to another history, and otherwise *adopted*. Only the objects of adopted claims may be deleted,
 * and only after the last checkpoint that a foreign or undecided claim shares.
 */
export class OwnHistory {
  readonly listing: ClusterListing;
  /** The claims of this history. */
  readonly adopted: readonly Claim[];
  /** The claims that certainly belong to another history. */
  readonly foreign: readonly Claim[];
  /** The index of the last checkpoint that another history may share, or 0. */
  readonly sharedIndex: number;
  readonly #ownNames: ReadonlySet<string>;
  readonly #otherNames: ReadonlySet<string>;
  readonly #undecided: readonly Claim[];
  readonly #forkNames: ReadonlySet<string>;

  /**
   * @param undecided claims that may be of this history, such as those that a successor of this leader has
   * made.
   */
  private constructor(listing: ClusterListing, adopted: Claim[], foreign: Claim[], undecided: Claim[]) {
    this.listing = listing;
    this.adopted = adopted;
    this.foreign = foreign;
    this.#undecided = undecided;
    this.#ownNames = new Set(adopted.flatMap(({ names }) => [...names]));
    this.#otherNames = new Set([...foreign, ...undecided].flatMap(({ names }) => [...names]));
    const shared = listing.checkpoints.filter(
      (each) => this.has(each) && this.#otherNames.has(shortName(each)),
    );
    this.sharedIndex = shared.at(-1)?.index ?? 0;
    this.#forkNames = new Set(namesAcrossFork(listing, this.sharedIndex));
  }

  /** @param uploaded the checkpoint that the caller is uploading. */
  static async of(
    listing: ClusterListing,
    uploaded: NamedPoint,
    evidence: HistoryEvidence | undefined,
    signal: AbortSignal,
  ): Promise<OwnHistory> {
    const claims = buildClaims(listing);
    const commitOf = (): number => Math.max(uploaded.index, evidence?.log.commit ?? 0);
    const isAhead = ({ tip }: Claim): boolean => tip.index > commitOf();
    const isCurrent =
      claims.some(isAhead) &&
      (await evidence?.readBarrier(signal).then(
        () => true,
        () => false,
      ));
    const ahead = new Set(claims.filter(isAhead));
    const checked: LogPoint[] = [];
    const base = evidence?.log.base ?? 0;
    const indexes = [...claims.map(({ tip }) => tip), ...listing.checkpoints].map(({ index }) => index);
    for (const index of new Set([base + 1, commitOf(), ...indexes.filter((each) => each > base)])) {
      const [entry] = (await evidence?.log.read(index, 1)) ?? [];
      if (entry !== undefined) checked.push({ index, time: entry.stamp });
    }
    const entries = [...checked, ...(evidence?.remembered ?? [])];
    const lineage = new Lineage(claims, new Claim({ checkpoints: [uploaded], entries }));
    const [foreign, undecided] = [[] as Claim[], [] as Claim[]];
    const isForeign = (claim: Claim): boolean =>
      lineage.excludes(claim) || (isCurrent === true && ahead.has(claim));
    const possible = claims.filter((each) => !isForeign(each));
    const confirm = (candidates: readonly Claim[]): void => {
      const confirmed = candidates.filter((each) => each.laterRivalsAmong(possible).length === 0);
      // Two histories can have the same time at one index.
      const tied = conflictingAmong(confirmed);
      for (const claim of confirmed) if (!tied.includes(claim) && !isForeign(claim)) lineage.add(claim);
    };
    const endsAtKnownEntry = ({ tip }: Claim): boolean =>
      [uploaded, ...entries].some(({ index }) => index === tip.index);
    confirm(possible.filter(endsAtKnownEntry));
    // The log may be compacted beyond the end of a record. A confirmed claim that has this checkpoint then
    // stands in for the log. A sequence of checkpoints without a record can mix two histories, so its end
    // proves nothing about the rest.
    const isContinuedRecord = ({ record, tip }: Claim): boolean =>
      record !== null && lineage.members.some(({ names }) => names.has(tip.name));
    confirm(possible.filter((each) => !endsAtKnownEntry(each) && isContinuedRecord(each)));
    const adopted = [...lineage.members];
    const open: Claim[] = [];
    for (const claim of claims.filter((each) => !adopted.includes(each)))
      (isForeign(claim) ? foreign : open).push(claim);
    // This node knows nothing about the open claims, and must not guess which of them are its past.
    const disputed = lineage.disputedAmong(open, [...foreign, ...ahead]);
    for (const claim of open) (disputed.has(claim) ? undecided : adopted).push(claim);
    // A copy may have replaced the record of the common past with its own. Up to a checkpoint of this
    // history, its claims are shared.
    const agreed = new Set(adopted.flatMap(({ path }) => (path === null ? [] : checkpointNamesOn(path))));
    const isOwn = ({ index, time, name }: NamedPoint): boolean =>
      agreed.has(name) ||
      adopted.some(({ names }) => names.has(name)) ||
      entries.some((each) => each.index === index && each.time === time);
    // A record precedes its manifest. If a shared checkpoint were named as foreign meanwhile, this history
    // would contradict itself.
    const recorded = foreign.flatMap(({ record }) => record?.checkpoints ?? []);
    const known = new Set(
      [...listing.checkpoints.map(pointOf), ...recorded].filter(isOwn).map(({ name }) => name),
    );
    for (const { states } of foreign) {
      const past = states.slice(0, states.findLastIndex(({ name }) => known.has(name)) + 1);
      if (past.length > 0) adopted.push(new Claim({ checkpoints: past }));
    }
    return new OwnHistory(listing, adopted, foreign, undecided);
  }

  has(checkpoint: ArchivedCheckpoint): boolean {
    return this.#ownNames.has(shortName(checkpoint));
  }

  /**
   * Returns true if the checkpoint belongs to this history and to no other, and is not needed to tell them
   * apart.
   */
  mayDelete(checkpoint: ArchivedCheckpoint): boolean {
    return (
      this.has(checkpoint) &&
      !this.#forkNames.has(shortName(checkpoint)) &&
      checkpoint.index > this.sharedIndex
    );
  }

  /** The segments that belong to this history and to no other, in ascending order. */
  get deletableSegments(): Segment[] {
    const { paths, checkpoints, segments } = this.listing;
    // Either history may have written a path whose last archived checkpoint is shared, even if it fits into a
    // gap of this one.
    const ambiguous = paths.filter((path) => {
      const newest = checkpointsOn(path, checkpoints).at(-1);
      return newest !== undefined && newest.index <= this.sharedIndex;
    });
    const kept = new Set([...this.#otherNames, ...this.#forkNames, ...ambiguous.flat().map(({ id }) => id)]);
    return segments.filter(
      ({ id, last }) => this.#ownNames.has(id) && !kept.has(id) && last > this.sharedIndex,
    );
  }

  /**
   * The names that this history's record lists as foreign: the ends of the foreign claims, now and at earlier
   * uploads.
   */
  get foreignNames(): string[] {
    const earlier = this.adopted.flatMap(({ record }) => record?.foreign ?? []);
    const ends = this.foreign.map(({ tip }) => tip).filter((tip) => !this.#precedesOwnState(tip));
    const names = new Set([...earlier, ...ends.map(({ name }) => name)]);
    return [...names].filter((name) => this.#otherNames.has(name) && !this.#ownNames.has(name));
  }

  /** The newest state of another history, or null. */
  get foreignTip(): NamedPoint | null {
    return (
      this.foreign
        .map(({ tip }) => tip)
        .sort((a, b) => a.time - b.time || byIndex(a, b))
        .at(-1) ?? null
    );
  }

  /**
   * Returns true if an undecided record or path leads from `state` to a state of this history. A copy's
   * record can end at a shared checkpoint, and a deposed leader that named it as foreign would contradict its
   * successor.
   */
  #precedesOwnState(state: NamedPoint): boolean {
    return this.#undecided.some(
      ({ record, path, mentions }) =>
        (record !== null || path !== null) &&
        mentions.some(({ name }) => name === state.name) &&
        mentions.some(({ index, name }) => index > state.index && this.#ownNames.has(name)),
    );
  }
}

/**
 * Returns the name of the first unshared checkpoint on each path from a shared one, and those of the segments
 * up to its outcome. Only that checkpoint shows who wrote the entries before it. Without it, any of them that
 * remain could fit the other history too.
 */
function namesAcrossFork({ paths, checkpoints }: ClusterListing, sharedIndex: number): string[] {
  return paths.flatMap((path) => {
    if (endsOf(path).head.first > sharedIndex + 1) return [];
    const first = checkpointsOn(path, checkpoints).find(({ index }) => index > sharedIndex);
    if (first === undefined) return [];
    const name = shortName(first);
    const outcome = path.findIndex(({ agreed }) => agreed?.name === name);
    return [name, ...path.slice(0, outcome + 1).map(({ id }) => id)];
  });
}
