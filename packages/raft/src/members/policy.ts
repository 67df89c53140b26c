import { type Configuration, keyOf, type Member, type MemberKey, SmaltiError } from '@smalti/core';
import type { MemberChange } from '../engine/membership.ts';

/** A leader's view of one member. */
export interface MemberView {
  readonly key: MemberKey;
  readonly member: Member;
  readonly role: 'voter' | 'learner';
  /** How long the member has not responded, in milliseconds, or 0. It is counted from this leader's election at the earliest. */
  readonly silentMs: number;
  /** The number of committed entries that it lacks. */
  readonly lag: number;
  /** How long it has been responding and keeping up with the log, in milliseconds; 0 if it is not. */
  readonly closeMs: number;
  /** True if it has reported reaching its memory limit. As a voter it would block writes that grow the state. */
  readonly full?: boolean;
}

/** The input of a membership policy. */
export interface MembershipView {
  readonly self: MemberKey;
  readonly configuration: Configuration;
  /** All members except the leader, which is a voter. */
  readonly others: readonly MemberView[];
}

/**
 * Decides on automatic membership changes. The leader calls it periodically while no change is in progress. The returned changes are
 * applied atomically, and are refused like any others if they are risky. The decision must depend only on the view.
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
}

/** Options for {@link autopilot}. */
export interface AutopilotOptions {
  /** The maximum number of voters, which must be odd. Further nodes stay learners. Default 5. */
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
 * - Learners that keep up are promoted, as long as the number of voters stays odd.
 * - A voter that has long been silent swaps roles with a learner.
 * - A node that lost its disk replaces its old incarnation once it has caught up.
 * - Observers that have long been silent are removed.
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
    throw new SmaltiError('BAD_OPTION', `option maxVoters is ${maxVoters}, and must be an odd number from 1`);
  }
  return {
    decide: (view) =>
      retire(view) ??
      restore(view, settings) ??
      replace(view, settings) ??
      grow(view, settings) ??
      evenOut(view) ??
      forget(view, settings),
  };
}

type Settings = Required<AutopilotOptions>;

function votersOf(view: MembershipView): MemberView[] {
  return view.others.filter((other) => other.role === 'voter');
}

/** Returns the learners that could be promoted now, best first. */
function reserve(view: MembershipView, settings: Settings): MemberView[] {
  return view.others
    .filter(({ role, member, closeMs, full = false }) => {
      const mayVote = role === 'learner' && member.preference !== 'observer' && !full;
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

/** Promotes the new incarnation of a voter that lost its disk. It replaces the old one, which can never return. */
function restore(view: MembershipView, settings: Settings): MemberChange[] | null {
  for (const { key, member } of reserve(view, settings)) {
    const old = votersOf(view).find((voter) => voter.member.id === member.id);
    if (old !== undefined && old.silentMs >= settings.promoteAfterMs) return [{ type: 'promote', node: key }];
  }
  return null;
}

/** Replaces a voter that has long been silent with a learner. */
function replace(view: MembershipView, settings: Settings): MemberChange[] | null {
  const gone = votersOf(view).find((voter) => voter.silentMs >= settings.replaceAfterMs);
  const voters = new Set(view.configuration.voters.map((member) => member.id));
  const next = reserve(view, settings).find(({ member }) => !voters.has(member.id));
  if (gone === undefined || next === undefined) return null;
  return [
    { type: 'promote', node: next.key },
    { type: 'demote', node: gone.key },
  ];
}

/** Promotes learners, keeping the number of voters odd. */
function grow(view: MembershipView, settings: Settings): MemberChange[] | null {
  const now = view.configuration.voters.length;
  const ready = reserve(view, settings).filter(
    ({ member }) => !view.configuration.voters.some((voter) => voter.id === member.id),
  );
  const all = now + ready.length;
  const wanted = Math.min(settings.maxVoters, all % 2 === 1 ? all : all - 1);
  if (wanted <= now) return null;
  return ready.slice(0, wanted - now).map(({ key }) => ({ type: 'promote', node: key }));
}

/**
 * Demotes one of an even number of voters, since four tolerate no more failures than three. Two are left alone, because a single voter's
 * disk would be the only one required to hold acknowledged writes.
 */
function evenOut(view: MembershipView): MemberChange[] | null {
  const now = view.configuration.voters.length;
  if (now % 2 === 1 || now < 4) return null;
  const [last] = votersOf(view).sort(
    (a, b) => b.silentMs - a.silentMs || rank(b) - rank(a) || b.lag - a.lag || (a.key < b.key ? 1 : -1),
  );
  return last === undefined ? null : [{ type: 'demote', node: last.key }];
}

/** Removes observers that have long been silent, since they are expected to come and go. */
function forget(view: MembershipView, settings: Settings): MemberChange[] | null {
  const gone = view.others.filter(({ role, member, silentMs }) => {
    return role === 'learner' && member.preference === 'observer' && silentMs >= settings.forgetAfterMs;
  });
  return gone.length === 0 ? null : gone.map(({ key }) => ({ type: 'remove', node: key }));
}
