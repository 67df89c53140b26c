import { membersOf } from '@smalti/core/internal';
import { drawTarget, type Fault, noUndo, resolveTarget } from './fault.ts';

/**
 * A member restarts without its volume mounted. Its directory is empty, and it still has the flags that
 * bootstrapped the cluster.
 */
export const unmountedVolume: Fault = {
  name: 'unmounted volume',
  draw: (random, nodes) => ({ target: random.chance(0.4) ? 'n1' : drawTarget(random, nodes) }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    const isMember = world.oracle.activeConfigurations.every(({ configuration }) =>
      membersOf(configuration).some(({ id, address }) => id === member.id && address === member.address),
    );
    if (member.lost || !isMember || !world.budget.tryLoseDisk(member.id)) return null;
    world.unmount(member);
    return noUndo;
  },
};
