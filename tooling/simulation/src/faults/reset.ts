import { drawTarget, type Fault, nothing, targetOf } from './fault.ts';

/** A connection is reset. */
export const reset: Fault = {
  name: 'reset',
  draw: (random, nodes) => ({ target: drawTarget(random, nodes), other: random.pick(nodes) }),
  inject: (world, params) => {
    const { id } = targetOf(world, params);
    const other = String(params.other);
    if (id === other) return null;
    world.sim.network.reset(id, other);
    return nothing;
  },
};
