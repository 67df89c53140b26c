import { drawTarget, type Fault, noUndo, resolveTarget } from './fault.ts';

/** A running node's directory is copied, and the copy is started elsewhere under the same id. */
export const liveCopy: Fault = {
  name: 'live copy',
  weight: 0.5,
  draw: (random, nodes) => ({ target: drawTarget(random, nodes) }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    if (member.live?.status().voter !== true) return null;
    world.copy(member);
    return noUndo;
  },
};
