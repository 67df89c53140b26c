import type { Configuration } from '@smalti/core';
import type { MemberChange } from '../../../src/engine/membership/membership.ts';
import { configuration, member, nodeNames } from './members.ts';

/** A node's role in a configuration. */
export type MemberRole = 'voter' | 'learner' | 'absent';

/** Each node's role before and after a change. */
export type MemberCase = readonly {
  readonly name: string;
  readonly from: MemberRole;
  readonly to: MemberRole;
}[];

const ROLES: readonly MemberRole[] = ['voter', 'learner', 'absent'];
const ROLE_TRANSITIONS = ROLES.flatMap((from) => ROLES.map((to) => ({ from, to }))).filter(
  // A new voter must have been a learner first.
  ({ from, to }) => from !== 'absent' || to === 'learner',
);

/**
 * Returns every change between two configurations of at most `max` nodes, ignoring names. Each change appears
 * once for each kind of voter (by its role before and after), with that voter as the leader. The leader is
 * always the first node, a.
 */
export function memberCases(max: number): MemberCase[] {
  const cases: MemberCase[] = [];
  const grow = (chosen: readonly number[]): void => {
    if (chosen.length > 0) cases.push(...withEachLeader(chosen));
    if (chosen.length === max) return;
    for (let next = chosen.at(-1) ?? 0; next < ROLE_TRANSITIONS.length; next++) grow([...chosen, next]);
  };
  grow([]);
  return cases;
}

/**
 * Returns one variant of the case for each kind of voter (by its role before and after the change), with that
 * voter first.
 */
function withEachLeader(chosen: readonly number[]): MemberCase[] {
  const fates = chosen.flatMap((i) => ROLE_TRANSITIONS[i] ?? []);
  if (!fates.some(({ to }) => to === 'voter')) return [];
  const kinds = [...new Set(fates.filter(({ from }) => from === 'voter'))];
  return kinds.map((leader) => {
    const rest = [...fates];
    rest.splice(rest.indexOf(leader), 1);
    const names = nodeNames(fates.length);
    return [leader, ...rest].map((fate, i) => ({ name: names[i] ?? '', ...fate }));
  });
}

/** Returns a readable title, such as `a voter>learner, b voter`. */
export function formatTitle(of: MemberCase): string {
  return of.map(({ name, from, to }) => `${name} ${from === to ? from : `${from}>${to}`}`).join(', ');
}

export function configurationBefore(of: MemberCase): Configuration {
  const being = (part: MemberRole): string[] =>
    of.filter(({ from }) => from === part).map(({ name }) => name);
  return configuration(being('voter'), being('learner'));
}

export function configurationAfter(of: MemberCase): Configuration {
  const becoming = (part: MemberRole): string[] => of.filter(({ to }) => to === part).map(({ name }) => name);
  return configuration(becoming('voter'), becoming('learner'));
}

/** Returns the case as a single membership change. */
export function changesOf(of: MemberCase): MemberChange[] {
  return of.flatMap(({ name, from, to }): MemberChange[] => {
    if (to === 'absent') return [{ type: 'remove', node: name }];
    const add = { type: 'add', member: member(name) } as const;
    if (from === 'absent') return [add];
    if (from === to) return [];
    return [{ type: to === 'voter' ? 'promote' : 'demote', node: name }];
  });
}

/** Returns the additions that must come first, because new nodes need the log before they vote. */
export function additionsOf(of: MemberCase): MemberChange[] {
  return changesOf(of).filter(({ type }) => type === 'add');
}
