import type { DiskStage } from '@smalti/simulator';
import { drawTarget, type Fault, noUndo, resolveTarget } from './fault.ts';

/** Roughly the number of disk operations that the stores need to create their directories. */
const SETUP_DISK_OPERATIONS = 60;

/**
 * A node gets an empty disk and crashes while creating its directories. The next process finds them half
 * created.
 */
export const unfinishedDirectory: Fault = {
  name: 'unfinished directory',
  draw: (random, nodes) => ({
    target: drawTarget(random, nodes),
    after: 1 + random.below(SETUP_DISK_OPERATIONS),
    stage: random.pick(['submitted', 'applied']),
    ending: random.pick(['power loss', 'kill']),
  }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    if (member.lost || member.heldDown || !world.budget.tryLoseDisk(member.id)) return null;
    world.wipe(member);
    const { after, stage, ending } = params;
    world.crashPoints.atDisk(member.id, Number(after), stage as DiskStage, ending as 'kill', () =>
      world.bootAfter(member, 20),
    );
    return noUndo;
  },
};
