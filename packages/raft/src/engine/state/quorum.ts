import type { Configuration, Index, Member, MemberKey } from '@smalti/core';
import { keyOf } from '@smalti/core/internal';

function majority(count: number): number {
  return Math.floor(count / 2) + 1;
}

/**
 * The keys of each list of members. A key that is built anew must also be hashed anew by every map in which
 * it is looked up.
 */
const keysByList = new WeakMap<readonly Member[], readonly MemberKey[]>();

function keysOf(members: readonly Member[]): readonly MemberKey[] {
  let keys = keysByList.get(members);
  if (keys === undefined) {
    keys = members.map(keyOf);
    keysByList.set(members, keys);
  }
  return keys;
}

function holdsForMajority(members: readonly Member[], yes: (key: MemberKey) => boolean): boolean {
  if (members.length === 0) return true;
  let count = 0;
  for (const key of keysOf(members)) if (yes(key)) count += 1;
  return count >= majority(members.length);
}

/**
 * Returns true if `yes` holds for a majority of the configured voters; in a joint configuration, of both sets
 * (Raft §6). The size of a majority never depends on which nodes are reachable.
 */
export function hasQuorum(configuration: Configuration, yes: (key: MemberKey) => boolean): boolean {
  return holdsForMajority(configuration.voters, yes) && holdsForMajority(configuration.outgoing, yes);
}

/** Returns true if `no` holds for so many voters that {@link hasQuorum} cannot become true. */
export function quorumIsLost(configuration: Configuration, no: (key: MemberKey) => boolean): boolean {
  const lost = (members: readonly Member[]): boolean =>
    members.length > 0 &&
    members.filter((m) => no(keyOf(m))).length > members.length - majority(members.length);
  return lost(configuration.voters) || lost(configuration.outgoing);
}

function majorityValue(members: readonly Member[], reachedBy: (key: MemberKey) => number): number {
  if (members.length === 0) return Number.MAX_SAFE_INTEGER;
  // This runs for every reply. For so few values, an insertion sort is several times as fast as `sort`.
  const descending: number[] = [];
  for (const key of keysOf(members)) {
    const value = reachedBy(key);
    let at = descending.length;
    for (; at > 0 && (descending[at - 1] as number) < value; at--)
      descending[at] = descending[at - 1] as number;
    descending[at] = value;
  }
  return descending[majority(members.length) - 1] as number;
}

/**
 * The highest value that a majority of the voters has reached. A joint configuration needs a majority of both
 * voter sets.
 */
export function quorumValue(configuration: Configuration, reachedBy: (key: MemberKey) => number): number {
  return Math.min(
    majorityValue(configuration.voters, reachedBy),
    majorityValue(configuration.outgoing, reachedBy),
  );
}

/** The index up to which a majority holds the log. */
export function quorumIndex(configuration: Configuration, matchOf: (key: MemberKey) => Index): Index {
  return quorumValue(configuration, matchOf) as Index;
}

/** True if the member votes. */
export function isVoter(configuration: Configuration, key: MemberKey): boolean {
  return keysOf(configuration.voters).includes(key) || keysOf(configuration.outgoing).includes(key);
}

/** Returns true if the member is a read-only observer, which this configuration never lets vote. */
export function isObserver(configuration: Configuration, key: MemberKey): boolean {
  const member = configuration.learners.find((learner) => keyOf(learner) === key);
  return member?.preference === 'observer' && !isVoter(configuration, key);
}

/**
 * Returns the members whose votes make an election unanimous. A node in doubt may have lost an entry that
 * changed the voters. If there were several voters before that change, another voter rejects the candidate,
 * unless all of them lost the entry. But if there was a sole voter, it may have been the only node to store
 * the entry. In that case every learner that could have been promoted must be asked too.
 */
export function membersForUnanimity(configuration: Configuration): MemberKey[] {
  const voters = votersOf(configuration);
  if (configuration.voters.length > 1) return voters;
  const others = configuration.learners.filter((member) => member.preference !== 'observer').map(keyOf);
  return [...new Set([...voters, ...others])];
}

/** Every voter of either configuration, once. */
export function votersOf(configuration: Configuration): MemberKey[] {
  return [...new Set([...keysOf(configuration.voters), ...keysOf(configuration.outgoing)])];
}
