import { drawTarget, type Fault, noUndo, resolveTarget } from './fault.ts';

/** A connection is reset after only part of a frame has arrived. */
export const resetInFrame: Fault = {
  name: 'reset in the middle of a frame',
  draw: (random, nodes) => ({
    target: drawTarget(random, nodes),
    other: random.pick(nodes),
    at: random.between(0.05, 0.95),
  }),
  inject: (world, params) => {
    const { id } = resolveTarget(world, params);
    const other = String(params.other);
    if (id === other) return null;
    world.sim.network.resetInFrame(id, other, Number(params.at));
    return noUndo;
  },
};
