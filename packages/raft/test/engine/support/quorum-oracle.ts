import type { Configuration, MemberKey } from '@smalti/core';
import { keyOf } from '@smalti/core/internal';

/* A brute-force oracle for quorum.ts. It is slow, and follows the definitions closely. */

/**
 * True for a majority of the voters, or of each list in a joint configuration. An empty list is always
 * satisfied.
 */
export function majorityOfEach(of: Configuration, has: (key: MemberKey) => boolean): boolean {
  return [of.voters, of.outgoing].every((list) => {
    const having = list.filter((member) => has(keyOf(member)));
    return list.length === 0 || having.length > list.length - having.length;
  });
}

/** The highest index, from 0 up to a bound, that a majority has reached. */
export function bruteForceCommitIndex(
  of: Configuration,
  matchOf: (key: MemberKey) => number,
  max: number,
): number {
  let found = 0;
  for (let index = 1; index <= max; index++) {
    if (majorityOfEach(of, (key) => matchOf(key) >= index)) found = index;
  }
  return found;
}

export type VoteOutcome = 'won' | 'lost' | 'pending';

/** Tries every combination of the missing votes. */
export function bruteForceVoteOutcome(
  of: Configuration,
  votes: ReadonlyMap<MemberKey, boolean>,
): VoteOutcome {
  const voters = [...new Set([...of.voters, ...of.outgoing].map(keyOf))];
  const missing = voters.filter((key) => !votes.has(key));
  let wins = 0;
  const outcomes = 2 ** missing.length;
  for (let bits = 0; bits < outcomes; bits++) {
    const yes = new Set(missing.filter((_, i) => (bits >> i) & 1));
    if (majorityOfEach(of, (key) => votes.get(key) ?? yes.has(key))) wins += 1;
  }
  if (wins === outcomes) return 'won';
  return wins === 0 ? 'lost' : 'pending';
}
