import { drawTarget, type Fault, noUndo, resolveTarget } from './fault.ts';

/** A connection is reset. */
export const connectionReset: Fault = {
  name: 'reset',
  draw: (random, nodes) => ({ target: drawTarget(random, nodes), other: random.pick(nodes) }),
  inject: (world, params) => {
    const { id } = resolveTarget(world, params);
    const other = String(params.other);
    if (id === other) return null;
    world.sim.network.reset(id, other);
    return noUndo;
  },
};
