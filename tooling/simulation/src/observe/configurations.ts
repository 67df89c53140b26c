import {
  type Configuration,
  type Entry,
  EntryKind,
  type Member,
  type MemberKey,
  payloadOf,
} from '@smalti/core';
import { decodeConfiguration, keyOf } from '@smalti/core/internal';
import { decodeGenesis } from '@smalti/raft/internal';

/** A configuration and the entry that contains it. */
export interface ConfigurationAt {
  readonly index: number;
  readonly term: number;
  readonly configuration: Configuration;
}

/** Returns the configurations in these log entries, in order. */
export function configurationsIn(entries: readonly Entry[]): ConfigurationAt[] {
  const found: ConfigurationAt[] = [];
  for (const entry of entries) {
    const { index, term, kind } = entry;
    if (kind === EntryKind.genesis)
      found.push({ index, term, configuration: decodeGenesis(payloadOf(entry)).configuration });
    if (kind === EntryKind.configuration)
      found.push({ index, term, configuration: decodeConfiguration(payloadOf(entry)) });
  }
  return found;
}

/**
 * Returns true if the log's newest configuration is in `entries`, the most recently written entries.
 * Otherwise `entries` contains no configuration.
 */
export function includesNewest(
  entries: readonly Entry[],
  configurations: readonly ConfigurationAt[],
): boolean {
  const [first] = entries;
  const newest = configurations.at(-1);
  return first !== undefined && newest !== undefined && newest.index >= first.index;
}

/**
 * Returns the voter sets: one, or two in a joint configuration (Raft §6). This function deliberately does not
 * reuse the product's code.
 */
export function voterSets({ voters, outgoing }: Configuration): readonly (readonly Member[])[] {
  return [voters, outgoing].filter((list) => list.length > 0);
}

/**
 * Returns true if the predicate holds for a majority of the voters, of both sets in a joint configuration.
 */
export function isMajority(of: Configuration, meant: (key: MemberKey) => boolean): boolean {
  return voterSets(of).every(
    (list) => list.filter((member) => meant(keyOf(member))).length * 2 > list.length,
  );
}

/** Returns true if the predicate holds for all voters. */
export function isUnanimous(of: Configuration, meant: (key: MemberKey) => boolean): boolean {
  return voterSets(of).every((list) => list.every((member) => meant(keyOf(member))));
}

/** Returns true if the member is a voter in either set. */
export function isVoter(of: Configuration, key: MemberKey): boolean {
  return voterSets(of).some((list) => list.some((member) => keyOf(member) === key));
}

/** Formats a configuration for display: `n1 n2 n3`, `n1 n2 n4 after n1 n2 n3, learning n5`. */
export function formatConfiguration({ voters, outgoing, learners }: Configuration): string {
  const names = (list: readonly Member[]): string =>
    list.map(({ id, incarnation }) => `${id}@${incarnation.slice(0, 4)}`).join(' ');
  const after = outgoing.length > 0 ? ` after ${names(outgoing)}` : '';
  return `${names(voters)}${after}${learners.length > 0 ? `, learning ${names(learners)}` : ''}`;
}
