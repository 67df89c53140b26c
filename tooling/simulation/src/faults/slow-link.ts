import { type Fault, noUndo } from './fault.ts';

/** The link between the leader and one other node has barely enough bandwidth for heartbeats. */
export const slowLink: Fault = {
  name: 'slow link',
  durationMs: [4_000, 12_000],
  draw: (random, nodes) => ({ target: random.pick(nodes), bytesPerMs: Math.round(random.between(1, 10)) }),
  inject: (world, params) => {
    const id = String(params.target);
    const leader = world.leader?.id;
    if (leader === undefined || leader === id) return noUndo;
    const { network } = world.sim;
    const both = (conditions: { readonly bytesPerMs?: number }): void => {
      network.setDirection(leader, id, conditions);
      network.setDirection(id, leader, conditions);
    };
    both({ bytesPerMs: Number(params.bytesPerMs) });
    return () => both({});
  },
};
