import { drawTarget, type Fault, noUndo, resolveTarget } from './fault.ts';

/** A wall clock jumps by up to an hour in either direction. */
export const clockJump: Fault = {
  name: 'clock jump',
  draw: (random, nodes) => ({
    target: drawTarget(random, nodes),
    byMs: Math.round(random.between(-3_600_000, 3_600_000)),
  }),
  inject: (world, params) => {
    resolveTarget(world, params).sim.wall.offset += Number(params.byMs);
    return noUndo;
  },
};
