import { drawTarget, type Fault, noUndo, resolveTarget } from './fault.ts';

/**
 * Flips a bit in a part of a node's in-memory state that no client sees. Only the node's checkpoints reveal
 * the change.
 */
export const stateBitFlip: Fault = {
  name: 'flipped state',
  weight: 1.5,
  draw: (random, nodes) => ({ target: drawTarget(random, nodes), bits: 1 + random.below(2 ** 31) }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    const { machine, id, live } = member;
    if (machine === null || live === null || world.settings.checkpoints === undefined) return null;
    // A paged node would take the flipped bits for its machine's initial items, and keep them in every local
    // repair.
    if (member.paged !== null && live.status().applied.index === 0) return null;
    if (!world.budget.mayFlipState(id)) return null;
    machine.flipHiddenBits(Number(params.bits));
    // Snapshots captured before the flip are still correct.
    world.oracle.checkpoints.recordFlip(id, live.status().applied.index);
    return noUndo;
  },
};
