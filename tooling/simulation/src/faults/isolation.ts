import { drawTarget, type Fault, resolveTarget } from './fault.ts';

/** One node, usually the leader, is isolated from all others. */
export const isolation: Fault = {
  name: 'isolation',
  weight: 1.5,
  durationMs: [200, 5_000],
  draw: (random, nodes) => ({ target: random.chance(0.5) ? 'leader' : drawTarget(random, nodes) }),
  inject: (world, params) => {
    const { id } = resolveTarget(world, params);
    const { network } = world.sim;
    network.partition([[id]]);
    return () => network.partition([]);
  },
};
