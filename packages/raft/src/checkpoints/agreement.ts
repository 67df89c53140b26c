import {
  backoffMs,
  type ChunkName,
  type Configuration,
  EntryKind,
  type Index,
  type MemberKey,
  type Term,
} from '@smalti/core';
import type { EntryDraft } from '@smalti/core/internal';
import { type CheckpointOutcome, encodeOutcome } from '@smalti/core-internal';
import type { GroupContext } from '../context/context.ts';
import { encodeMarker } from '../cutting/marker.ts';
import { hasQuorum, quorumIsLost, votersOf } from '../engine/state/quorum.ts';
import type { MemberReports } from '../members/member-reports.ts';
import type { CheckpointsInLog, OpenMarker } from './checkpoints-in-log.ts';
import type { FormatChoice } from './format-choice.ts';
import { type MarkerRules, msUntilMarker } from './marker-policy.ts';

/** The settings by which a leader schedules and abandons checkpoints. */
export interface AgreementRules extends MarkerRules {
  readonly abandonMs: number;
}

type AgreementContext = Pick<GroupContext, 'consensus' | 'applied' | 'propose'>;

/** The delay before a refused proposal is retried. */
const RETRY_DELAY_MS = 100;
/**
 * The first pause after a checkpoint that failed on too many voters. It doubles with each further failure, up
 * to `abandonMs`.
 */
const FIRST_BACKOFF_MS = 1_000;

/**
 * The leader's side of checkpoint agreement: it writes checkpoint marker entries when they are due, counts
 * the members' reports and writes the outcome. It learns of an open marker (one without an outcome) from the
 * applied entries, so a change of leader loses nothing.
 */
export class Agreement {
  readonly #rules: AgreementRules;
  readonly #context: AgreementContext;
  /** Returns true if a skip entry after `index` skips a command at or before `index`. */
  readonly #skipsAcross: (index: Index) => boolean;
  /** Returns the size of the newest checkpoint, or 0. */
  readonly #checkpointBytes: () => number;
  readonly #checkpointsInLog: () => CheckpointsInLog;
  readonly #reports: MemberReports;
  readonly #formatChoice: Pick<FormatChoice, 'choose' | 'onProposed'>;
  /** Returns the table of epochs that precedes an outcome, if the group needs one. */
  readonly #draftTable: () => readonly EntryDraft[];
  /** The checkpoint marker or outcome entry that this leader has proposed and not yet applied. */
  #pendingEntry: { readonly index: Index; readonly term: Term } | null = null;
  /**
   * When this leader last saw progress on the checkpoint that awaits agreement, and the highest progress that
   * each voter has reported for it.
   */
  #lastProgress: {
    readonly index: Index;
    readonly term: Term;
    since: number;
    readonly progress: Map<MemberKey, number>;
  } | null = null;
  #markerWrittenAt: number | null = null;
  /**
   * The pause before the next checkpoint marker entry. It keeps a snapshot that always fails from being read
   * without a break.
   */
  #backoff: { readonly failures: number; readonly until: number } | null = null;

  constructor(
    rules: AgreementRules,
    checkpointsInLog: () => CheckpointsInLog,
    reports: MemberReports,
    context: AgreementContext,
    skipsAcross: (index: Index) => boolean,
    stateBytes: () => number,
    formatChoice: Pick<FormatChoice, 'choose' | 'onProposed'>,
    draftTable: () => readonly EntryDraft[],
  ) {
    this.#draftTable = draftTable;
    this.#formatChoice = formatChoice;
    this.#checkpointBytes = stateBytes;
    this.#rules = rules;
    this.#checkpointsInLog = checkpointsInLog;
    this.#reports = reports;
    this.#context = context;
    this.#skipsAcross = skipsAcross;
  }

  /** @returns the milliseconds until the next check is needed, unless an event comes first. */
  poll(now: number): number {
    const term = this.#context.consensus.term;
    const applied = this.#context.applied();
    // Once this leader has applied an entry of its own term, it has applied everything that earlier leaders
    // wrote.
    if (!this.#context.consensus.leads || applied.term !== term) return Number.POSITIVE_INFINITY;
    const written = this.#pendingEntry;
    if (written !== null && written.term === term && written.index > applied.index) {
      return Number.POSITIVE_INFINITY;
    }
    this.#pendingEntry = null;
    const { openMarker } = this.#checkpointsInLog();
    return openMarker === null ? this.#proposeMarkerIfDue(now) : this.#decideOutcome(openMarker, term, now);
  }

  #decideOutcome(open: OpenMarker, term: Term, now: number): number {
    const marker = open.at.index;
    // A skip entry after the checkpoint marker entry cancels a command before it. A replica that applied the
    // marker before it knew of the skip entry took a snapshot that includes the skipped command. Even if a
    // majority took such a snapshot, the other replicas must not be repaired to that state.
    if (this.#skipsAcross(marker)) return this.#proposeOutcome({ verdict: 'abandoned', marker });
    const roots = this.#reports.rootsAt(marker);
    const verdict = tallyReports(open.configuration, roots);
    if (verdict.type !== 'pending') this.#backoff = null;
    if (verdict.type === 'agreed')
      return this.#proposeOutcome({ verdict: 'agreed', marker, root: verdict.root });
    if (verdict.type === 'disputed') return this.#proposeOutcome({ verdict: 'disputed', marker });
    if (isEveryRootLost(open.configuration, roots, (key) => this.#reportsNoRoot(key, marker))) {
      const waitMs = this.#proposeOutcome({ verdict: 'abandoned', marker });
      const failures = this.#backoff?.failures ?? 0;
      const until = now + backoffMs(FIRST_BACKOFF_MS, failures, this.#rules.abandonMs);
      if (this.#pendingEntry !== null) this.#backoff = { failures: failures + 1, until };
      return waitMs;
    }
    if (this.#lastProgress?.index !== marker || this.#lastProgress.term !== term) {
      this.#lastProgress = { index: marker, term, since: now, progress: new Map() };
    }
    // Only a new maximum counts as progress. Otherwise a voter that restarts its work again and again would
    // keep the checkpoint open forever.
    for (const voter of votersOf(open.configuration)) {
      const progress = this.#reports.get(voter)?.progress ?? 0;
      if (progress <= (this.#lastProgress.progress.get(voter) ?? 0)) continue;
      this.#lastProgress.progress.set(voter, progress);
      this.#lastProgress.since = now;
    }
    const leftMs = this.#lastProgress.since + this.#rules.abandonMs - now;
    return leftMs > 0 ? leftMs : this.#proposeOutcome({ verdict: 'abandoned', marker });
  }

  /**
   * Returns true if the voter will report no root hash for the marker. A voter that has disconnected may
   * restart and succeed.
   */
  #reportsNoRoot(voter: MemberKey, marker: Index): boolean {
    const report = this.#reports.getCurrent(voter);
    return report !== null && (report.gaveUp === marker || report.format === 0);
  }

  #proposeOutcome(outcome: CheckpointOutcome): number {
    return this.#propose(...this.#draftTable(), { kind: EntryKind.outcome, payload: encodeOutcome(outcome) });
  }

  #proposeMarkerIfDue(now: number): number {
    if (this.#backoff !== null && now < this.#backoff.until) return this.#backoff.until - now;
    const { markerIndex, markerTime, lastChangeIndex, bytes, entries, configuration } =
      this.#checkpointsInLog();
    const chosen = this.#formatChoice.choose();
    const leftMs = msUntilMarker(this.#rules, {
      markerIndex,
      markerTime,
      lastChangeIndex,
      bytes,
      entries,
      stateBytes: this.#checkpointBytes,
      wanted: chosen.isStep === true ? ((markerIndex + 1) as Index) : this.#reports.wantedIndex,
      wroteAt: this.#markerWrittenAt,
      now,
      groupTime: this.#context.consensus.groupTime,
    });
    if (leftMs > 0 || configuration === null) return leftMs;
    const keepsCheckpoints = (key: MemberKey): boolean => (this.#reports.get(key)?.format ?? 0) > 0;
    // No checkpoint marker entry can be written now, but further reports from members may change that.
    if (!hasQuorum(configuration, keepsCheckpoints)) return Number.POSITIVE_INFINITY;
    const waitMs = this.#propose({
      kind: EntryKind.marker,
      payload: encodeMarker({ format: chosen.format }),
    });
    if (this.#pendingEntry === null) return waitMs;
    this.#markerWrittenAt = now;
    this.#formatChoice.onProposed(chosen);
    return waitMs;
  }

  #propose(...drafts: EntryDraft[]): number {
    const entry = this.#context.propose(drafts)?.at(-1);
    if (entry === undefined) return RETRY_DELAY_MS;
    this.#pendingEntry = { index: entry.index, term: entry.term };
    return Number.POSITIVE_INFINITY;
  }
}

/** The result of counting the reports for a checkpoint marker. */
export type Verdict =
  | { readonly type: 'agreed'; readonly root: ChunkName }
  /** No root hash can reach a majority, whatever the remaining voters report. */
  | { readonly type: 'disputed' }
  | { readonly type: 'pending' };

/**
 * Counts reports. A root hash is agreed once it is reported by a majority of the voters at the checkpoint
 * marker (of both sets in a joint configuration). The leader has no special weight: if its root hash differs,
 * the leader itself has diverged. Learners do not count.
 */
export function tallyReports(
  configuration: Configuration,
  reports: ReadonlyMap<MemberKey, ChunkName>,
): Verdict {
  for (const root of new Set(reports.values())) {
    if (hasQuorum(configuration, (key) => reports.get(key) === root)) return { type: 'agreed', root };
  }
  return isEveryRootLost(configuration, reports, () => false) ? { type: 'disputed' } : { type: 'pending' };
}

/** Returns true if no root hash can reach a majority without the voters that will report none. */
function isEveryRootLost(
  configuration: Configuration,
  reports: ReadonlyMap<MemberKey, ChunkName>,
  reportsNoRoot: (voter: MemberKey) => boolean,
): boolean {
  const isLost = (root: ChunkName | null): boolean =>
    quorumIsLost(configuration, (key) => {
      const reported = reports.get(key);
      return reported === undefined ? reportsNoRoot(key) : reported !== root;
    });
  // Null stands for a root hash that no voter has reported yet.
  return [null, ...new Set(reports.values())].every(isLost);
}
