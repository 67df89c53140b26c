import { type Configuration, keyOf, type Member, type MemberKey, SmaltiError } from '@smalti/core';
import type { MemberChange } from '../engine/membership.ts';

/** A leader's view of one member. */
export interface MemberView {
  readonly key: MemberKey;
  readonly member: Member;
  readonly role: 'voter' | 'learner';
  /** How long the member has not responded, in milliseconds, or 0. It is counted from this leader's election at the earliest. */
  readonly silentMs: number;
  /** The number of committed entries that the member lacks. */
  readonly lag: number;
  /** How long the member has been responding and keeping up with the log, in milliseconds; 0 if it is not. */
  readonly closeMs: number;
  /** True if the member has reported reaching its memory limit. As a voter it would block writes that grow the state. */
  readonly full?: boolean;
  /** True if the member's data directory does not outlive its process. Such a member is unlikely to return once it stops responding. */
  readonly ephemeral?: boolean;
  /** True if the member is not responding because it stopped cleanly. */
  readonly departed?: boolean;
  /** True if the member has announced that it is about to stop. */
  readonly leaving?: boolean;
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
}

/**
 * Decides on automatic membership changes. The leader calls the policy periodically while no change is in progress. The returned changes are
 * applied atomically, and are refused like any other changes if they are risky. The decision must depend only on the view.
 *
 * @example
 * ```ts
 * import type { MembershipPolicy } from '@smalti/raft';
 *
 * // Every learner that keeps up may vote, and nobody is ever demoted.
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
  /** Returns the changes to make now, or null. */
  decide(view: MembershipView): readonly MemberChange[] | null;
  /**
   * True if the policy promotes learners in place of lost voters, as {@link autopilot} does. A closing voter then hands its vote to a
   * learner, `when.safe()` waits for promotions, and a group that has the maximum number of members evicts a silent learner to admit a
   * new one. Default false.
   */
  readonly replacesVoters?: boolean;
}

/** Options for {@link autopilot}. */
export interface AutopilotOptions {
  /**
   * The maximum number of voters, which must be odd. Further nodes stay learners. The group's target number of voters overrides this
   * option. Default 5.
   */
  readonly maxVoters?: number;
  /** How long a learner must keep up before it is promoted, in milliseconds. Default 2,000. */
  readonly promoteAfterMs?: number;
  /** How long a voter must be silent before a learner replaces it, in milliseconds. Default 60,000. */
  readonly replaceAfterMs?: number;
  /** How long an observer must be silent before it is removed, in milliseconds. Default one hour. */
  readonly forgetAfterMs?: number;
}

/**
 * The default membership policy:
 *
 * - Learners that keep up are promoted, as long as the number of voters stays odd and every voter responds.
 * - A silent voter swaps roles with a learner: after `promoteAfterMs` if it is ephemeral or stopped cleanly, else after `replaceAfterMs`.
 * - Above the target number of voters, silent voters are demoted.
 * - A node that lost its disk replaces its old incarnation once it has caught up.
 * - Silent observers and ephemeral learners are removed.
 *
 * @throws SmaltiError `BAD_OPTION` if `maxVoters` is even, because one voter fewer tolerates as many failures.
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
      retire(view) ??
      restore(view, settings) ??
      swap(view, settings) ??
      shrink(view, settings) ??
      grow(view, settings) ??
      evenOut(view) ??
      forget(view, settings),
  };
}

type Settings = Required<AutopilotOptions>;

/** An ephemeral learner is removed when it has been silent for this multiple of `promoteAfterMs`. */
const EPHEMERAL_SILENCE_FACTOR = 5;

function votersOf(view: MembershipView): MemberView[] {
  return view.others.filter((other) => other.role === 'voter');
}

/** Returns the learners that could be promoted now, best first. */
function reserve(view: MembershipView, settings: Settings): MemberView[] {
  return view.others
    .filter(({ role, member, closeMs, full = false, leaving = false }) => {
      const mayVote = role === 'learner' && member.preference !== 'observer' && !full && !leaving;
      return mayVote && closeMs >= settings.promoteAfterMs;
    })
    .sort((a, b) => rank(a) - rank(b) || (a.key < b.key ? -1 : 1));
}

function rank(of: MemberView): number {
  return of.member.preference === 'reluctant' ? 1 : 0;
}

/** Demotes a voter whose preference is `observer`. */
function retire(view: MembershipView): MemberChange[] | null {
  const { voters } = view.configuration;
  const tired = voters.find((member) => member.preference === 'observer');
  return tired === undefined || voters.length < 2 ? null : [{ type: 'demote', node: keyOf(tired) }];
}

/** Promotes the new incarnation of a voter that lost its disk. The new incarnation replaces the old one, which can never return. */
function restore(view: MembershipView, settings: Settings): MemberChange[] | null {
  for (const { key, member } of reserve(view, settings)) {
    const old = votersOf(view).find((voter) => voter.member.id === member.id);
    if (old !== undefined && old.silentMs >= settings.promoteAfterMs) return [{ type: 'promote', node: key }];
  }
  return null;
}

/** Returns the learners that could be promoted without displacing a voter of the same id. */
function newcomers(view: MembershipView, settings: Settings): MemberView[] {
  const voters = new Set(view.configuration.voters.map((member) => member.id));
  return reserve(view, settings).filter(({ member }) => !voters.has(member.id));
}

/** Returns a voter that is not expected back. With `isImpatient`, a short silence is enough for any voter. */
function lostVoter(view: MembershipView, settings: Settings, isImpatient = false): MemberView | undefined {
  const { promoteAfterMs, replaceAfterMs } = settings;
  return votersOf(view).find(({ silentMs, ephemeral = false, departed = false }) => {
    const isSoon = isImpatient || ephemeral || departed;
    return silentMs > 0 && silentMs >= (isSoon ? Math.min(promoteAfterMs, replaceAfterMs) : replaceAfterMs);
  });
}

/** Returns the learners whose promotion would raise the number of voters to the largest odd number that is allowed. */
function growth(view: MembershipView, settings: Settings): MemberView[] {
  const now = view.configuration.voters.length;
  const ready = newcomers(view, settings);
  const all = now + ready.length;
  const wanted = Math.min(view.targetVoters ?? settings.maxVoters, all % 2 === 1 ? all : all - 1);
  return ready.slice(0, Math.max(0, wanted - now));
}

/** Replaces a lost voter with a learner. The wait is shorter if the silent voter is the only obstacle to promoting more learners. */
function swap(view: MembershipView, settings: Settings): MemberChange[] | null {
  const gone = lostVoter(view, settings, growth(view, settings).length > 0);
  const [next] = newcomers(view, settings);
  if (gone === undefined || next === undefined) return null;
  return [
    { type: 'promote', node: next.key },
    { type: 'demote', node: gone.key },
  ];
}

/**
 * Demotes a lost voter while the group has more voters than its target. A running voter is never demoted here, because the operator may
 * want to keep it.
 */
function shrink(view: MembershipView, settings: Settings): MemberChange[] | null {
  const { configuration, targetVoters = Number.POSITIVE_INFINITY } = view;
  const gone = configuration.voters.length > targetVoters ? lostVoter(view, settings) : undefined;
  return gone === undefined ? null : [{ type: 'demote', node: gone.key }];
}

/** Promotes learners, but not while a voter is silent or leaving: that would raise the quorum just as a voter is lost. */
function grow(view: MembershipView, settings: Settings): MemberChange[] | null {
  if (view.leaving || votersOf(view).some(({ silentMs, leaving }) => silentMs > 0 || leaving)) return null;
  const ready = growth(view, settings);
  return ready.length === 0 ? null : ready.map(({ key }) => ({ type: 'promote', node: key }));
}

function leavingFirst(a: MemberView, b: MemberView): number {
  return Number(b.leaving ?? false) - Number(a.leaving ?? false);
}

/**
 * Demotes one voter if their number is even, since four tolerate no more failures than three. A group of two voters is left alone,
 * because otherwise a single voter's disk would be the only one required to hold acknowledged writes.
 */
function evenOut(view: MembershipView): MemberChange[] | null {
  const now = view.configuration.voters.length;
  if (now % 2 === 1 || now < 4) return null;
  const [last] = votersOf(view).sort(
    (a, b) =>
      b.silentMs - a.silentMs ||
      leavingFirst(a, b) ||
      rank(b) - rank(a) ||
      b.lag - a.lag ||
      (a.key < b.key ? 1 : -1),
  );
  return last === undefined ? null : [{ type: 'demote', node: last.key }];
}

/**
 * Removes silent observers and ephemeral learners, which are expected to come and go. A voter is never removed directly: it is first
 * replaced and becomes a learner.
 */
function forget(view: MembershipView, settings: Settings): MemberChange[] | null {
  const { forgetAfterMs, promoteAfterMs } = settings;
  const ephemeralMs = Math.max(1, Math.min(forgetAfterMs, EPHEMERAL_SILENCE_FACTOR * promoteAfterMs));
  const gone = view.others.filter(({ role, member, silentMs, ephemeral }) => {
    if (role !== 'learner') return false;
    return ephemeral
      ? silentMs >= ephemeralMs
      : member.preference === 'observer' && silentMs >= forgetAfterMs;
  });
  return gone.length === 0 ? null : gone.map(({ key }) => ({ type: 'remove', node: key }));
}
