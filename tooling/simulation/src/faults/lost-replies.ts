import type { Fault } from './fault.ts';

/**
 * A node can send but not receive until its connection to the leader is reset. It then resends commands that
 * were applied long ago.
 */
export const lostReplies: Fault = {
  name: 'unheard answers',
  weight: 1.5,
  durationMs: [100, 900],
  draw: (random, nodes) => ({ target: random.pick(nodes) }),
  inject: (world, { target }) => {
    const { leader, ids } = world;
    const node = world.member(String(target));
    if (leader === null || leader === node || node.live === null) return null;
    const { network } = world.sim;
    const others = ids.filter((id) => id !== node.id);
    for (const id of others) network.cutOneWay(id, node.id);
    return () => {
      for (const id of others) network.heal(id, node.id);
      network.reset(leader.id, node.id);
    };
  },
};
