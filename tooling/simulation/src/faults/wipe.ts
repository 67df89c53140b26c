import { drawTarget, type Fault, noUndo, resolveTarget } from './fault.ts';

/**
 * A node loses its disk and returns with an empty one. It has its old id but is a new incarnation, which
 * counts for no quorum.
 */
export const wipe: Fault = {
  name: 'wiped disk',
  weight: 0.5,
  draw: (random, nodes) => ({ target: drawTarget(random, nodes) }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    if (member.lost || !world.budget.tryLoseDisk(member.id)) return null;
    world.wipe(member);
    return noUndo;
  },
};
