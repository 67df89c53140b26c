import type { WatchMaker } from '../observe/watch.ts';

/** Raft figure 3, election safety: at most one node sends leader messages in a term. */
export const oneLeaderATerm: WatchMaker = (truth) => ({
  name: 'one leader per term',
  sent: ({ from, body }) => {
    if (body.type !== 'append' && body.type !== 'heartbeat' && body.type !== 'catch-up') return;
    const leader = truth.leaders.get(body.term);
    if (leader !== from)
      truth.violate('one leader per term', `${leader} and ${from} both lead term ${body.term}`);
  },
});
