import type { MemberKey } from '@smalti/core';
import type { CheckerFactory } from '../observe/checker.ts';
import { isMajority, isUnanimous, isVoter } from '../observe/configurations.ts';
import type { LogMirror } from '../observe/log-mirror.ts';

/**
 * Returns true if a node is a voter in the configuration it knows to be committed, or in a later
 * configuration before index `end`. Such a node may be needed as leader, but its own vote counts only if the
 * newest configuration includes it (Thesis §4.2.2).
 */
export function mayLead(
  { key, configurations }: Pick<LogMirror, 'key' | 'configurations'>,
  end: number,
  known: number,
): boolean {
  const all = configurations.filter(({ index }) => index < end);
  const committed = all.findLastIndex(({ index }) => index <= known);
  return all
    .slice(Math.max(0, committed))
    .some(({ configuration }) => key !== null && isVoter(configuration, key));
}

/**
 * Raft §5.2 and §6: a leader is a voter, or has refused its vote to a candidate whose log was behind. The
 * leader has the votes of a majority of the newest configuration in its log (of both sets in a joint one).
 * The vote of a node in doubt (possible log loss) counts only if all voters have voted.
 */
export const electedByAMajority: CheckerFactory = (oracle) => {
  const name = 'a leader is elected by a majority of the voters';
  const given = new Map<string, Map<MemberKey, { readonly sure: boolean }>>();
  const seen = new Set<number>();
  /** The nodes that have refused to vote for a candidate. */
  const refusers = new Set<string>();
  const votesFor = (candidate: string, term: number): Map<MemberKey, { readonly sure: boolean }> => {
    const votesOfTerm = given.get(`${candidate} ${term}`) ?? new Map<MemberKey, { readonly sure: boolean }>();
    given.set(`${candidate} ${term}`, votesOfTerm);
    return votesOfTerm;
  };
  const leads = (node: string, term: number): void => {
    if (seen.has(term)) return;
    seen.add(term);
    const mirror = oracle.mirror(node);
    const { key, terms, hard } = mirror;
    // Ignore the configurations that the leader wrote in this term.
    const first = terms.indexOf(term);
    const configuration = mirror.configurationAt(first < 0 ? terms.length : first - 1);
    if (key === null || configuration === null || hard.term !== term) return;
    const got = votesFor(node, term);
    const own = { sure: !hard.doubt };
    const voteOf = (voter: MemberKey) => (voter === key ? own : got.get(voter));
    const sure = (voter: MemberKey): boolean => voteOf(voter)?.sure === true;
    const any = (voter: MemberKey): boolean => voteOf(voter) !== undefined;
    const votes = mayLead(mirror, first < 0 ? terms.length : first, oracle.commitIndexes.get(node) ?? 0);
    if (!votes && !refusers.has(node)) oracle.violate(name, `${node} leads term ${term}, but is not a voter`);
    else if (!isMajority(configuration, sure) && !isUnanimous(configuration, any)) {
      const voters = [...got].map(([voter, { sure: certain }]) => `${voter}${certain ? '' : ' in doubt'}`);
      oracle.violate(name, `${node} leads term ${term} with its own vote and those of ${voters.join(', ')}`);
    }
  };
  return {
    name,
    sent: ({ from, to, body }) => {
      if (body.type === 'append' || body.type === 'heartbeat' || body.type === 'catch-up')
        leads(from, body.term);
      if (body.type === 'pre-vote-reply' && !body.granted) refusers.add(from);
      if (body.type !== 'vote-reply' || !body.granted) return;
      const { key } = oracle.mirror(from);
      if (key !== null) votesFor(to, body.term).set(key, { sure: !body.doubtful });
    },
    wrote: (node) => {
      const { hard } = oracle.mirror(node);
      if (oracle.isLeader(node) && hard.term > 1) leads(node, hard.term);
    },
  };
};
