import { type MemberKey, SmaltiError } from '@smalti/core';
import { keyOf } from '@smalti/core/internal';
import type { MembershipPolicy, MembershipView, MemberView } from '../api/membership-policy.ts';
import type { MemberChange } from '../engine/membership/membership.ts';

/** Options for {@link autopilot}. */
export interface AutopilotOptions {
  /**
   * The maximum number of voters. Nodes beyond this number stay learners. An even number is refused with
   * `BAD_OPTION`. The group's target number of voters overrides this option. Default 5.
   */
  readonly maxVoters?: number;
  /** How long a learner must keep up before it is promoted, in milliseconds. Default 2,000. */
  readonly promoteAfterMs?: number;
  /**
   * How long a voter must be silent or stalled before a learner replaces it, in milliseconds. Default 60,000.
   */
  readonly replaceAfterMs?: number;
  /** How long an observer must be silent before it is removed, in milliseconds. Default one hour. */
  readonly forgetAfterMs?: number;
}

/**
 * The default membership policy:
 *
 * - Learners that keep up are promoted, as long as the number of voters stays odd and every voter responds.
 *   If the only voter is [ephemeral](docs/reference/members.md#durable-and-ephemeral-members), an ephemeral
 *   learner is also promoted as a second voter.
 * - A silent (unresponsive) voter swaps roles with a learner: after `promoteAfterMs` if the voter is
 *   ephemeral or stopped cleanly, else after `replaceAfterMs`.
 * - Durable members outrank ephemeral ones: they are promoted first, and keep their votes during a restart. A
 *   durable learner takes over the vote of an ephemeral voter.
 * - Silent voters are demoted while the group has more voters than its target. An ephemeral voter that
 *   stopped cleanly is demoted even if the group then has fewer voters than its target.
 * - A node that lost its disk replaces its old incarnation once it has caught up.
 * - Observers and ephemeral learners are removed if they stay silent.
 * - A [stalled](docs/reference/members.md#stalled-members) member is never promoted or removed. A voter that
 *   has been stalled for `replaceAfterMs` is treated as if it had been silent for that long.
 *
 * @throws SmaltiError `BAD_OPTION` if `maxVoters` is even, because one voter fewer tolerates as many
 * failures.
 */
export function autopilot(options: AutopilotOptions = {}): MembershipPolicy {
  const settings = {
    maxVoters: options.maxVoters ?? 5,
    promoteAfterMs: options.promoteAfterMs ?? 2_000,
    replaceAfterMs: options.replaceAfterMs ?? 60_000,
    forgetAfterMs: options.forgetAfterMs ?? 3_600_000,
  };
  const { maxVoters } = settings;
  if (!Number.isSafeInteger(maxVoters) || maxVoters < 1 || maxVoters % 2 === 0) {
    throw new SmaltiError(
      'BAD_OPTION',
      `option maxVoters is ${maxVoters}, but must be a positive odd number`,
    );
  }
  return {
    replacesVoters: true,
    decide: (view) =>
      demoteObserver(view) ??
      promoteNewIncarnation(view, settings) ??
      replaceLostVoter(view, settings) ??
      demoteSurplusVoter(view, settings) ??
      demoteClosedVoter(view) ??
      promoteLearners(view, settings) ??
      makeVoterCountOdd(view, settings) ??
      moveVoteToDurable(view, settings) ??
      removeSilentLearners(view, settings),
  };
}

type Settings = Required<AutopilotOptions>;

/** An ephemeral learner is removed when it has been silent for this multiple of `promoteAfterMs`. */
const EPHEMERAL_SILENCE_FACTOR = 5;

function votersOf(view: MembershipView): MemberView[] {
  return view.others.filter((other) => other.role === 'voter');
}

function countEphemeralVoters(view: MembershipView): number {
  return votersOf(view).filter(({ ephemeral }) => ephemeral).length + Number(view.ephemeral ?? false);
}

/** Returns how long a member has been silent or stalled, in milliseconds, or 0. */
function downMs({ silentMs, stalledMs = 0 }: MemberView): number {
  return Math.max(silentMs, stalledMs);
}

/** Returns true for a learner that may be promoted once it has caught up. */
function mayVote({ role, member, full = false, leaving = false, stalledMs }: MemberView): boolean {
  return (
    role === 'learner' &&
    member.preference !== 'observer' &&
    !full &&
    !stalledMs &&
    /* mark: learner-is-staying */ !leaving
  );
}

/** Returns the learners that could be promoted now, best first. */
function promotableLearners(view: MembershipView, settings: Settings): MemberView[] {
  return view.others
    .filter((other) => mayVote(other) && other.closeMs >= settings.promoteAfterMs)
    .sort((a, b) => voteRank(a) - voteRank(b) || (a.key < b.key ? -1 : 1));
}

/**
 * Returns a member's rank for a vote; the lowest is the best. An operator's demotion weighs most, then an
 * ephemeral data directory, then reluctance to lead.
 */
export function voteRank(of: Pick<MemberView, 'member' | 'ephemeral' | 'demoted'>): number {
  return (of.demoted ? 4 : 0) + (of.ephemeral ? 2 : 0) + (of.member.preference === 'reluctant' ? 1 : 0);
}

/**
 * Returns true if a voter may lose its vote while an ephemeral member gains or keeps one. A durable voter may
 * only after a long outage that it did not announce. Even then, the durable voters keep a majority that they
 * have, so that they can always resume on their own.
 */
function mayLoseVote(voter: MemberView, view: MembershipView, settings: Settings): boolean {
  if (/* mark: may-yield-vote */ voter.ephemeral) return true;
  if (voter.departed || downMs(voter) < Math.max(1, settings.replaceAfterMs)) return false;
  const all = view.configuration.voters.length;
  return all - countEphemeralVoters(view) !== Math.floor(all / 2) + 1;
}

/** Returns the voters that may be demoted without a replacement. */
function dispensableVoters(voters: MemberView[], view: MembershipView, settings: Settings): MemberView[] {
  return countEphemeralVoters(view) === 0
    ? voters
    : voters.filter((voter) => mayLoseVote(voter, view, settings));
}

function swapVoteChanges(voter: MemberKey, learner: MemberKey): MemberChange[] {
  return [
    { type: 'promote', node: learner },
    { type: 'demote', node: voter },
  ];
}

/** Demotes a voter whose preference is `observer`. */
function demoteObserver(view: MembershipView): MemberChange[] | null {
  const { voters } = view.configuration;
  const tired = voters.find((member) => member.preference === 'observer');
  return tired === undefined || voters.length < 2 ? null : [{ type: 'demote', node: keyOf(tired) }];
}

/**
 * Promotes the new incarnation of a voter that lost its disk. The new incarnation replaces the old one, which
 * can never return.
 */
function promoteNewIncarnation(view: MembershipView, settings: Settings): MemberChange[] | null {
  for (const { key, member } of promotableLearners(view, settings)) {
    const old = votersOf(view).find((voter) => voter.member.id === member.id);
    if (old !== undefined && !old.stalledMs && old.silentMs >= settings.promoteAfterMs)
      return [{ type: 'promote', node: key }];
  }
  return null;
}

/** Returns the learners that could be promoted without displacing a voter of the same id. */
function learnersWithNewIds(view: MembershipView, settings: Settings): MemberView[] {
  const voters = new Set(view.configuration.voters.map((member) => member.id));
  return promotableLearners(view, settings).filter(({ member }) => !voters.has(member.id));
}

/**
 * Returns the voters that are not expected back, the lowest rank first. With `isImpatient`, a short silence
 * is enough for any voter.
 */
function lostVoters(view: MembershipView, settings: Settings, isImpatient = false): MemberView[] {
  const { promoteAfterMs, replaceAfterMs } = settings;
  return votersOf(view)
    .filter((voter) => {
      // A stalled voter is running, although it is silent too if its disk cannot store a new term.
      const isSoon = !voter.stalledMs && (isImpatient || voter.ephemeral || voter.departed);
      return (
        downMs(voter) > 0 &&
        downMs(voter) >= (isSoon ? Math.min(promoteAfterMs, replaceAfterMs) : replaceAfterMs)
      );
    })
    .sort((a, b) => voteRank(b) - voteRank(a));
}

/**
 * Returns the learners whose promotion would raise the number of voters to the largest odd number that is
 * allowed. A sole ephemeral voter also gets a second one, so that its disk does not acknowledge writes alone.
 * A durable learner takes that vote over instead.
 */
function learnersToPromote(view: MembershipView, settings: Settings): MemberView[] {
  const now = view.configuration.voters.length;
  const ready = learnersWithNewIds(view, settings);
  const all = now + ready.length;
  const mayUseAll = all % 2 === 1 || (all === 2 && view.ephemeral && ready[0]?.ephemeral);
  let wanted = Math.min(view.targetVoters ?? settings.maxVoters, mayUseAll ? all : all - 1);
  const added = (count: number): MemberView[] => ready.slice(0, Math.max(0, count - now));
  const hasDurableMajority = (count: number): boolean =>
    2 * (countEphemeralVoters(view) + added(count).filter(({ ephemeral }) => ephemeral).length) < count;
  // Three voters are needed to tolerate a failure. More are not worth the durable voters' majority, unless a
  // target asks for them.
  if (view.targetVoters === undefined && hasDurableMajority(now)) {
    while (wanted > Math.max(3, now) && !hasDurableMajority(wanted)) wanted -= 2;
  }
  return added(wanted);
}

/**
 * Replaces a lost voter with a learner. The wait is shorter if the silent voter is the only obstacle to
 * promoting more learners.
 */
function replaceLostVoter(view: MembershipView, settings: Settings): MemberChange[] | null {
  const ready = learnersWithNewIds(view, settings);
  for (const gone of lostVoters(view, settings, learnersToPromote(view, settings).length > 0)) {
    const next = ready.find(({ ephemeral }) => !ephemeral || mayLoseVote(gone, view, settings));
    if (next !== undefined) return swapVoteChanges(gone.key, next.key);
  }
  return null;
}

/**
 * Demotes a lost voter while the group has more voters than its target. A healthy voter is never demoted
 * here, because the operator may want to keep it.
 */
function demoteSurplusVoter(view: MembershipView, settings: Settings): MemberChange[] | null {
  const { configuration, targetVoters = Number.POSITIVE_INFINITY } = view;
  const lost =
    configuration.voters.length > targetVoters ? /* mark: surplus-voters */ lostVoters(view, settings) : [];
  const [gone] = dispensableVoters(lost, view, settings);
  return gone === undefined ? null : [{ type: 'demote', node: gone.key }];
}

/**
 * Demotes an ephemeral voter that has closed with its vote, if no learner can replace it. That voter will not
 * return, whereas one that is merely unreachable may still be running.
 */
function demoteClosedVoter(view: MembershipView): MemberChange[] | null {
  if (view.others.some((other) => mayVote(other) && other.silentMs === 0)) return null;
  const closed = votersOf(view).find(({ ephemeral, departed }) => ephemeral && departed);
  return closed === undefined ? null : [{ type: 'demote', node: closed.key }];
}

/**
 * Promotes learners, but not while a voter is silent, stalled or leaving: that would raise the quorum just as
 * a voter is lost.
 */
function promoteLearners(view: MembershipView, settings: Settings): MemberChange[] | null {
  if (view.leaving || votersOf(view).some((voter) => downMs(voter) > 0 || voter.leaving)) return null;
  const ready = learnersToPromote(view, settings);
  return ready.length === 0 ? null : ready.map(({ key }) => ({ type: 'promote', node: key }));
}

function compareLeavingFirst(a: MemberView, b: MemberView): number {
  return Number(b.leaving ?? false) - Number(a.leaving ?? false);
}

/** Returns the voter that the group would miss least. */
function weakestVoter(voters: readonly MemberView[]): MemberView | undefined {
  return voters.toSorted(
    (a, b) =>
      downMs(b) - downMs(a) ||
      compareLeavingFirst(a, b) ||
      voteRank(b) - voteRank(a) ||
      b.lag - a.lag ||
      (a.key < b.key ? 1 : -1),
  )[0];
}

/**
 * Demotes one voter if their number is even, since four tolerate no more failures than three. Two voters of
 * the same kind are left alone, because otherwise a single voter's disk would be the only one required to
 * hold acknowledged writes. A durable voter is better off alone than beside one ephemeral voter, whose crash
 * would end the quorum for good.
 */
function makeVoterCountOdd(view: MembershipView, settings: Settings): MemberChange[] | null {
  const now = view.configuration.voters.length;
  if (now % 2 === 1 || (now === 2 && countEphemeralVoters(view) !== 1)) return null;
  // No other voter is dispensable only if the leader is the sole ephemeral voter.
  const node = weakestVoter(dispensableVoters(votersOf(view), view, settings))?.key ?? view.self;
  return [{ type: 'demote', node }];
}

/**
 * Moves a vote from an ephemeral voter to a durable learner. An ephemeral leader goes last, so that
 * leadership moves only once.
 */
function moveVoteToDurable(view: MembershipView, settings: Settings): MemberChange[] | null {
  const next = /* mark: reclaims-vote */ learnersWithNewIds(view, settings).find(
    ({ ephemeral, demoted }) => !ephemeral && !demoted,
  );
  if (next === undefined || countEphemeralVoters(view) === 0) return null;
  return swapVoteChanges(
    weakestVoter(votersOf(view).filter(({ ephemeral }) => ephemeral))?.key ?? view.self,
    next.key,
  );
}

/**
 * Removes silent observers and ephemeral learners, which are expected to come and go. A voter is never
 * removed directly: it is first replaced and becomes a learner. A leader that is about to stop removes none,
 * because it may be waiting for one of them to take its vote.
 */
function removeSilentLearners(view: MembershipView, settings: Settings): MemberChange[] | null {
  if (view.leaving) return null;
  const { forgetAfterMs, promoteAfterMs } = settings;
  const ephemeralMs = Math.max(1, Math.min(forgetAfterMs, EPHEMERAL_SILENCE_FACTOR * promoteAfterMs));
  const gone = view.others.filter(({ role, member, silentMs, stalledMs, ephemeral }) => {
    if (role !== 'learner' || stalledMs) return false;
    return ephemeral
      ? silentMs >= ephemeralMs
      : member.preference === 'observer' && silentMs >= forgetAfterMs;
  });
  return gone.length === 0 ? null : gone.map(({ key }) => ({ type: 'remove', node: key }));
}
