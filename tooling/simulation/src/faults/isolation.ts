import { drawTarget, type Fault, targetOf } from './fault.ts';

/** One node, usually the leader, is isolated from all others. */
export const isolation: Fault = {
  name: 'isolation',
  weight: 1.5,
  lasts: [200, 5_000],
  draw: (random, nodes) => ({ target: random.chance(0.5) ? 'leader' : drawTarget(random, nodes) }),
  inject: (world, params) => {
    const { id } = targetOf(world, params);
    const { network } = world.sim;
    network.partition([[id]]);
    return () => network.partition([]);
  },
};
