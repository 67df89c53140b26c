import type { Configuration, Member, MemberKey } from '@smalti/core';
import type { MemberChange } from '../engine/membership/membership.ts';

/** A leader's view of one member. */
export interface MemberView {
  readonly key: MemberKey;
  readonly member: Member;
  readonly role: 'voter' | 'learner';
  /**
   * How long the member has not responded, in milliseconds; 0 while it responds. It is counted from this
   * leader's election at the earliest.
   */
  readonly silentMs: number;
  /**
   * How long the member has reported that it is stalled, in milliseconds; 0 if it is not stalled. It is
   * counted from this leader's election at the earliest, whether or not the member is silent.
   */
  readonly stalledMs?: number;
  /** The number of committed entries that the member lacks. */
  readonly lag: number;
  /**
   * How long the member has been responding and keeping up with the log, in milliseconds; 0 if it is not. A
   * member keeps up while it has every entry that was committed `electionMinMs` ago.
   */
  readonly closeMs: number;
  /**
   * True if the member has reported reaching its memory limit. If it were a voter, it would block writes that
   * grow the state.
   */
  readonly full?: boolean;
  /**
   * True if the member's data directory does not outlive its process. Such a member is unlikely to return
   * once it stops responding.
   */
  readonly ephemeral?: boolean;
  /**
   * True if the member is not responding because it stopped cleanly, or is loading its state after such a
   * stop.
   */
  readonly departed?: boolean;
  /** True if the member has announced that it is about to stop. */
  readonly leaving?: boolean;
  /** True if this leader has made the member a learner at an operator's request. */
  readonly demoted?: boolean;
}

/** The input of a membership policy. */
export interface MembershipView {
  readonly self: MemberKey;
  readonly configuration: Configuration;
  /** All members except the leader, which is a voter. */
  readonly others: readonly MemberView[];
  /** The number of voters that the group aims for, if one is set. */
  readonly targetVoters?: number;
  /** True if the leader itself is about to stop. */
  readonly leaving?: boolean;
  /** True if the leader itself is ephemeral. */
  readonly ephemeral?: boolean;
}

/**
 * Decides on automatic membership changes. The leader calls the policy periodically while no change is in
 * progress. The returned changes are applied atomically, and are refused like any other changes if they are
 * risky. The decision must depend only on the argument of `decide`.
 *
 * @example
 * ```ts
 * import type { MembershipPolicy } from '@smalti/raft';
 *
 * // Every learner that keeps up may vote, and no voter is ever demoted.
 * export const everybodyVotes: MembershipPolicy = {
 *   decide({ others }) {
 *     const ready = others.filter(
 *       ({ role, member, closeMs }) => role === 'learner' && member.preference !== 'observer' && closeMs > 5_000,
 *     );
 *     return ready.length === 0 ? null : ready.map(({ key }) => ({ type: 'promote', node: key }));
 *   },
 * };
 * ```
 */
export interface MembershipPolicy {
  /** Returns the changes to make now, or null to make none. */
  decide(view: MembershipView): readonly MemberChange[] | null;
  /**
   * True if the policy promotes learners in place of lost voters, as {@link autopilot} does. A closing voter
   * then hands its vote to a learner, `when.safe()` waits for promotions, and a group that has the maximum
   * number of members evicts a silent learner to admit a new one. Default false.
   */
  readonly replacesVoters?: boolean;
}
