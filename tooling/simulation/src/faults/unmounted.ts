import { membersOf } from '@smalti/core';
import { drawTarget, type Fault, nothing, targetOf } from './fault.ts';

/**
 * The volume of a member is not mounted when its machine starts again: its directory is empty, and its flags are those with
 * which it once founded the cluster.
 */
export const unmounted: Fault = {
  name: 'unmounted volume',
  draw: (random, nodes) => ({ target: random.chance(0.4) ? 'n1' : drawTarget(random, nodes) }),
  strike: (world, particulars) => {
    const member = targetOf(world, particulars);
    const isMember = world.truth.inForce.every(({ configuration }) =>
      membersOf(configuration).some(({ id, address }) => id === member.id && address === member.address),
    );
    if (member.lost || !isMember || !world.budget.spend(member.id)) return null;
    world.unmount(member);
    return nothing;
  },
};
