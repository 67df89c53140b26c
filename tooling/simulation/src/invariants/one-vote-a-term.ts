import type { CheckerFactory } from '../observe/checker.ts';

/** Raft §5.2: a node votes at most once per term, even across restarts. */
export const oneVoteATerm: CheckerFactory = (oracle) => {
  const votes = new Map<string, string>();
  const voted = (node: string, term: number, candidate: string): void => {
    const vote = `${oracle.mirror(node).key} ${term}`;
    const before = votes.get(vote);
    votes.set(vote, before ?? candidate);
    if (before === undefined || before === candidate) return;
    oracle.violate('one vote per term', `${node} voted for ${before} and for ${candidate} in term ${term}`);
  };
  return {
    name: 'one vote per term',
    sent: ({ from, to, body }) => {
      if (body.type === 'vote') voted(from, body.term, from);
      if (body.type === 'vote-reply' && body.granted) voted(from, body.term, to);
    },
  };
};
