import type { Index, MemberKey, Timer } from '@smalti/core';
import { keyOf, memberId, membersOf } from '@smalti/core/internal';
import type { AuditCallback } from '../api/admin-operations.ts';
import type { MembershipPolicy, MemberView } from '../api/membership-policy.ts';
import type { GroupContext } from '../context/context.ts';
import { type ChangeRefusal, type MemberChange, matchesKeyOrId } from '../engine/membership/membership.ts';
import { isVoter } from '../engine/state/quorum.ts';
import type { EngineView, PeerView } from '../engine/view.ts';
import { describeChanges } from './run-audited.ts';

/** The factor by which checks slow down while the membership is stable. */
const STABLE_INTERVAL_FACTOR = 5;

/**
 * The number of check intervals after which the leader warns of a silent durable voter that no ephemeral
 * learner has replaced.
 */
const UNREPLACED_WARNING_INTERVALS = 70;

/** Facts about the members that the engine does not track. */
export interface MemberFacts {
  /** Returns true if the member has reported reaching its memory limit. */
  isFull(key: MemberKey): boolean;
  isStalled(key: MemberKey): boolean;
  isLeaving(key: MemberKey): boolean;
  /**
   * Returns true if the member's process is ephemeral. For a member that has not been connected, the
   * configuration decides.
   */
  isEphemeral(key: MemberKey): boolean;
  /** Returns true if the member's last connection ended because the member stopped cleanly. */
  hasDeparted(key: MemberKey): boolean;
  /** Like `hasDeparted`, but it also holds while the returning member loads its state. */
  isAbsenceAnnounced(key: MemberKey): boolean;
  /** Returns true if this node, as the leader, made the member a learner at an operator's request. */
  isDemoted(key: MemberKey): boolean;
  /** Returns the number of voters that the group aims for, or null. */
  targetVoters(): number | null;
}

/** Returns true if a follower responds, is not stalled, and keeps up with the log. */
export function isCaughtUp(peer: PeerView | null): boolean {
  return peer?.responsive === true && !peer.stalled && peer.keepsUp;
}

/** Returns true if the changes demote or remove this member. */
export function takesVote(changes: readonly MemberChange[], key: MemberKey): boolean {
  return changes.some(
    (each) =>
      (each.type === 'remove' || each.type === 'demote') && matchesKeyOrId(key, memberId(key), each.node),
  );
}

/** Periodically runs the membership policy on the leader, and makes the changes that it returns. */
export class PolicyRunner {
  readonly #context: Pick<GroupContext, 'self' | 'platform' | 'consensus' | 'note' | 'actionDrain'>;
  readonly #policy: MembershipPolicy;
  readonly #intervalMs: number;
  readonly #facts: MemberFacts;
  readonly #audit: AuditCallback;
  /** The time since which each member has been silent, stalled, and caught up. */
  readonly #silentSince = new Map<MemberKey, number>();
  readonly #stalledSince = new Map<MemberKey, number>();
  readonly #caughtUpSince = new Map<MemberKey, number>();
  /** The silent voters of which this node has warned. */
  #warnedSilentVoters: readonly MemberKey[] = [];
  #timer: Timer | null = null;
  #lastRefusal = '';

  constructor(
    context: Pick<GroupContext, 'self' | 'platform' | 'consensus' | 'note' | 'actionDrain'>,
    policy: MembershipPolicy,
    everyMs: number,
    facts: MemberFacts,
    audit: AuditCallback,
  ) {
    this.#context = context;
    this.#policy = policy;
    this.#intervalMs = everyMs;
    this.#facts = facts;
    this.#audit = audit;
  }

  /** Starts or stops the checks when this node gains or loses leadership. */
  onLeadershipChanged(leads: boolean): void {
    if (!leads) {
      this.#timer?.cancel();
      this.#timer = null;
      this.#lastRefusal = '';
      this.#silentSince.clear();
      this.#stalledSince.clear();
      this.#caughtUpSince.clear();
    } else if (this.#timer === null) this.#armTimer();
  }

  /**
   * Runs the next check at once. Called when a peer connection ends, so that the member's silence counts from
   * that moment.
   */
  checkNow(): void {
    if (this.#timer === null) return;
    this.#timer.cancel();
    this.#armTimer(0);
  }

  #armTimer(afterMs = this.#intervalMs): void {
    this.#timer = this.#context.platform.clock.setTimer(afterMs, () => {
      const { view } = this.#context.consensus;
      if (view === null || view.role !== 'leader') {
        this.#armTimer();
        return;
      }
      const others = this.#otherMemberViews(view);
      // Check less often if all members respond and none awaits promotion, because a node may have many
      // groups to check.
      const isSettled = others.every(({ role, member, silentMs, stalledMs }) => {
        return silentMs === 0 && stalledMs === 0 && (role === 'voter' || member.preference === 'observer');
      });
      this.#armTimer(isSettled ? STABLE_INTERVAL_FACTOR * this.#intervalMs : this.#intervalMs);
      this.#runPolicy(view, others);
      if (this.#policy.replacesVoters) this.#warnOfUnreplaced(others);
    });
  }

  #runPolicy(view: EngineView, others: readonly MemberView[]): void {
    if (view.changing || view.transferTo !== null) return;
    const targetVoters = this.#facts.targetVoters();
    const wanted = this.#policy.decide({
      self: this.#context.self,
      configuration: view.configuration,
      others,
      leaving: this.#facts.isLeaving(this.#context.self),
      ephemeral: this.#facts.isEphemeral(this.#context.self),
      ...(targetVoters === null ? {} : { targetVoters }),
    });
    if (wanted === null || wanted.length === 0) return;
    const description = describeChanges(wanted);
    const { self, actionDrain } = this.#context;
    // A change that keeps being refused must not keep actions from starting.
    if (
      actionDrain &&
      description !== this.#lastRefusal &&
      takesVote(wanted, self) &&
      actionDrain.mustDelayHandover(true)
    ) {
      // The drain lapses unless it is asked for as often as a membership request is repeated.
      this.#timer?.cancel();
      this.#armTimer(this.#intervalMs / 4);
      return;
    }
    const answer = this.#startChange(view, wanted);
    if (typeof answer === 'number') {
      this.#context.note('info', `changing the members: ${description}`);
      this.#audit?.({ order: 'members', detail: description, by: 'the policy of the leader', error: null });
    } else if (description !== this.#lastRefusal)
      this.#context.note('info', `could not change the members (${description}): ${answer.text}`);
    this.#lastRefusal = typeof answer === 'number' ? '' : description;
  }

  /**
   * Warns once for each outage of a durable voter that keeps its vote although an ephemeral learner is ready.
   */
  #warnOfUnreplaced(others: readonly MemberView[]): void {
    const warned = this.#warnedSilentVoters;
    const silent = others.filter(
      ({ role, ephemeral, silentMs }) =>
        role === 'voter' && !ephemeral && silentMs >= UNREPLACED_WARNING_INTERVALS * this.#intervalMs,
    );
    const hasReserve = others.some(
      ({ role, ephemeral, closeMs }) => role === 'learner' && ephemeral && closeMs > 0,
    );
    this.#warnedSilentVoters = silent
      .map(({ key }) => key)
      .filter((key) => hasReserve || warned.includes(key));
    for (const id of this.#warnedSilentVoters.filter((key) => !warned.includes(key)).map(memberId)) {
      const text = `the durable voter ${id} is unreachable, and keeps its vote: start it, add a durable member, or run smalti remove ${id} so that an ephemeral learner can vote`;
      this.#context.note('warn', text);
    }
  }

  #startChange(view: EngineView, changes: readonly MemberChange[]): ChangeRefusal | Index {
    const { consensus } = this.#context;
    const answer = consensus.change(changes, false);
    // A sole voter cannot transfer leadership first, so it commits its own replacement. This refusal comes
    // after all checks for risks.
    const needsForce =
      typeof answer !== 'number' &&
      answer.reason === 'no-successor' &&
      view.configuration.voters.length === 1;
    return needsForce ? consensus.change(changes, true) : answer;
  }

  #otherMemberViews(view: EngineView): MemberView[] {
    const now = this.#context.platform.clock.now();
    const others: MemberView[] = [];
    const members = new Set(membersOf(view.configuration).map(keyOf));
    for (const since of [this.#silentSince, this.#stalledSince, this.#caughtUpSince]) {
      for (const key of since.keys()) if (!members.has(key)) since.delete(key);
    }
    for (const member of membersOf(view.configuration)) {
      const key = keyOf(member);
      if (key === this.#context.self) continue;
      const peer = view.peerOf(key);
      const lag = Math.max(0, view.commit - (peer?.match ?? 0));
      const isResponsive = peer?.responsive === true;
      const isClose = isCaughtUp(peer);
      const role = isVoter(view.configuration, key) ? 'voter' : 'learner';
      const silentMs = trackDurationMs(this.#silentSince, key, !isResponsive, now);
      const closeMs = trackDurationMs(this.#caughtUpSince, key, isClose, now);
      others.push({
        key,
        member,
        role,
        silentMs,
        stalledMs: trackDurationMs(this.#stalledSince, key, this.#facts.isStalled(key), now),
        lag,
        closeMs,
        full: this.#facts.isFull(key),
        ephemeral: this.#facts.isEphemeral(key),
        departed: this.#facts.isAbsenceAnnounced(key),
        leaving: this.#facts.isLeaving(key),
        demoted: this.#facts.isDemoted(key),
      });
    }
    return others;
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }
}

/** Returns how long a condition has held, or 0 if it does not hold. */
function trackDurationMs(since: Map<MemberKey, number>, key: MemberKey, holds: boolean, now: number): number {
  if (!holds) {
    since.delete(key);
    return 0;
  }
  const begun = since.get(key) ?? now;
  since.set(key, begun);
  // Return at least 1, because 0 means that the condition does not hold.
  return Math.max(1, now - begun);
}
