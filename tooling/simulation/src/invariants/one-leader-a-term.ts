import type { CheckerFactory } from '../observe/checker.ts';

/** Raft figure 3, election safety: at most one node sends leader messages in a term. */
export const oneLeaderATerm: CheckerFactory = (oracle) => ({
  name: 'one leader per term',
  sent: ({ from, body }) => {
    if (body.type !== 'append' && body.type !== 'heartbeat' && body.type !== 'catch-up') return;
    const leader = oracle.leaders.get(body.term);
    if (leader !== from)
      oracle.violate('one leader per term', `${leader} and ${from} both lead term ${body.term}`);
  },
});
