import type { ChunkName, Index, MemberKey } from '@smalti/core';
import type { CheckpointReport } from '@smalti/wire/internal';
import type { GroupContext } from '../context/context.ts';
import { type EntryName, sameEntry } from '../formats/skip.ts';

function isSameReport(a: CheckpointReport | null, b: CheckpointReport): boolean {
  return (
    a !== null &&
    a.cut?.marker === b.cut?.marker &&
    a.cut?.root === b.cut?.root &&
    a.format === b.format &&
    a.convertTo === b.convertTo &&
    a.machine === b.machine &&
    a.wanted === b.wanted &&
    a.requested === b.requested &&
    a.gaveUp === b.gaveUp &&
    (a.progress === undefined) === (b.progress === undefined) &&
    isSameFailure(a.failed, b.failed)
  );
}

function isSameFailure(a: EntryName | null, b: EntryName | null): boolean {
  return a === null || b === null ? a === b : sameEntry(a, b);
}

/** A member's report, and whether it arrived over the current bond (peer connection). */
interface ReceivedReport {
  readonly report: CheckpointReport;
  isCurrent: boolean;
}

/**
 * The reports that members send to their leader: the supported checkpoint format, the computed root hash, the
 * supported machine version and any state machine failure.
 *
 * A report describes a state, not an event. It is sent in each new term, on each new connection, on every
 * change, and repeatedly while a checkpoint awaits its outcome, so a lost message does no harm. Further
 * progress alone does not count as a change; the next repeated report carries the progress.
 */
export class MemberReports {
  /**
   * The highest `requested` index of any report. It outlasts the report, because a member may stop right
   * after its request.
   */
  requestedIndex = 0;
  /** The highest machine version in any report so far. */
  highestMachineVersion = 0;
  readonly #context: Pick<GroupContext, 'consensus' | 'send' | 'wake'>;
  readonly #intervalMs: number;
  #lastRecipient: MemberKey | null = null;
  #lastSent: CheckpointReport | null = null;
  #sentTerm = 0;
  #nextSendAt = 0;
  /** Leader only: the reports received in the current term, including its own. */
  readonly #receivedReports = new Map<MemberKey, ReceivedReport>();
  #receivedTerm = 0;

  /** @param everyMs the interval at which a report is repeated, in milliseconds. */
  constructor(context: Pick<GroupContext, 'consensus' | 'send' | 'wake'>, everyMs: number) {
    this.#context = context;
    this.#intervalMs = everyMs;
  }

  /** Handles a new connection to the member. */
  bonded(member: MemberKey): void {
    if (member === this.#lastRecipient) this.#lastSent = null;
    this.unbonded(member);
  }

  /**
   * Marks the member's report as outdated, because the member may reconnect running a different version of
   * the program.
   */
  unbonded(member: MemberKey): void {
    const received = this.#receivedReports.get(member);
    if (received !== undefined) received.isCurrent = false;
    this.#context.wake();
  }

  /**
   * Sends the report to the leader if necessary.
   * @returns the milliseconds until it must be sent again.
   */
  sendIfDue(now: number, report: CheckpointReport): number {
    const { leader, term } = this.#context.consensus;
    // A leader that is re-elected has dropped the reports of its previous term.
    if (leader !== this.#lastRecipient || term !== this.#sentTerm) this.#lastSent = null;
    this.#lastRecipient = leader;
    this.#sentTerm = term;
    if (leader === null) return Number.POSITIVE_INFINITY;
    const lasts =
      report.cut !== null || report.wanted > 0 || (report.progress ?? report.gaveUp) !== undefined;
    if (isSameReport(this.#lastSent, report) && (!lasts || now < this.#nextSendAt)) {
      return lasts ? this.#nextSendAt - now : Number.POSITIVE_INFINITY;
    }
    const isSent = this.#context.send(leader, { type: 'checkpoint-report', ...report });
    this.#lastSent = isSent ? report : null;
    this.#nextSendAt = now + this.#intervalMs;
    return isSent && !lasts ? Number.POSITIVE_INFINITY : this.#intervalMs;
  }

  /** Receives a member's report, which is ignored unless this node leads. */
  received(from: MemberKey, report: CheckpointReport): void {
    if (!this.#context.consensus.leads) return;
    this.store(from, report);
    this.#context.wake();
  }

  /** Leader only: stores the latest report of a member, or of this node. */
  store(from: MemberKey, report: CheckpointReport): void {
    this.#forgetOtherTerms();
    this.#receivedReports.set(from, { report, isCurrent: true });
    this.requestedIndex = Math.max(this.requestedIndex, report.requested ?? 0);
    this.highestMachineVersion = Math.max(this.highestMachineVersion, report.machine);
  }

  /** Drops a member's report. */
  forget(member: MemberKey): void {
    this.#receivedReports.delete(member);
  }

  /** Returns a member's latest report. */
  get(member: MemberKey): CheckpointReport | null {
    this.#forgetOtherTerms();
    return this.#receivedReports.get(member)?.report ?? null;
  }

  /**
   * Returns a member's latest report if it arrived over the current connection. An older report may come from
   * a different version of the program.
   */
  getCurrent(member: MemberKey): CheckpointReport | null {
    this.#forgetOtherTerms();
    const received = this.#receivedReports.get(member);
    return received?.isCurrent === true ? received.report : null;
  }

  /** Returns the root hashes reported for the checkpoint at index `marker`. */
  rootsAt(marker: Index): ReadonlyMap<MemberKey, ChunkName> {
    this.#forgetOtherTerms();
    const roots = new Map<MemberKey, ChunkName>();
    for (const [key, { report }] of this.#receivedReports) {
      if (report.cut?.marker === marker) roots.set(key, report.cut.root);
    }
    return roots;
  }

  /** The highest index for which a member has requested a checkpoint. */
  get wantedIndex(): Index {
    this.#forgetOtherTerms();
    let wanted = 0 as Index;
    for (const { report } of this.#receivedReports.values())
      if (report.wanted > wanted) wanted = report.wanted;
    return wanted;
  }

  /** True if a member has reported that it uses paging. */
  get hasPagedMember(): boolean {
    this.#forgetOtherTerms();
    for (const { report } of this.#receivedReports.values()) if (report.convertTo !== undefined) return true;
    return false;
  }

  /** Drops the reports of earlier terms, which may be outdated. Members send them again. */
  #forgetOtherTerms(): void {
    const { term } = this.#context.consensus;
    if (this.#receivedTerm !== term) this.#receivedReports.clear();
    this.#receivedTerm = term;
  }
}
