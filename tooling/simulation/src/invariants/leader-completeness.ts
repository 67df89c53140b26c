import type { CheckerFactory } from '../observe/checker.ts';

/** Raft figure 3, leader completeness: a leader has every entry that was committed in an earlier term. */
export const leaderCompleteness: CheckerFactory = (oracle) => {
  const seen = new Set<number>();
  return {
    name: 'leader completeness',
    sent: ({ from, body }) => {
      if (body.type !== 'append' && body.type !== 'heartbeat' && body.type !== 'catch-up') return;
      if (seen.has(body.term)) return;
      seen.add(body.term);
      const { terms } = oracle.mirror(from);
      const { committed, committedIn } = oracle;
      // The simulator may notice a leader late, after leaders of higher terms have committed more.
      const end = committedIn.findLastIndex((term) => term < body.term);
      // By log matching, two logs are equal up to any entry that both hold.
      if (terms[end] === committed[end]) return;
      const lacks = committed.findIndex((term, index) => terms[index] !== term);
      oracle.violate(
        'leader completeness',
        `${from} leads term ${body.term} without the committed entry ${lacks}`,
      );
    },
  };
};
