import { drawTarget, type Fault, nothing, targetOf } from './fault.ts';

/** Flips a bit in a part of a node's in-memory state that no client sees. Only the node's checkpoints reveal the change. */
export const flippedState: Fault = {
  name: 'flipped state',
  weight: 1.5,
  draw: (random, nodes) => ({ target: drawTarget(random, nodes), bits: 1 + random.below(2 ** 31) }),
  inject: (world, params) => {
    const member = targetOf(world, params);
    const { machine, id, live } = member;
    if (machine === null || live === null || world.settings.checkpoints === undefined) return null;
    // A paged node would take the flipped bits for its machine's initial items, and keep them in every local repair.
    if (member.paged !== null && live.status().applied.index === 0) return null;
    if (!world.budget.mayFlip(id)) return null;
    machine.flip(Number(params.bits));
    // Snapshots captured before the flip are still correct.
    world.truth.checkpoints.flip(id, live.status().applied.index);
    return nothing;
  },
};
