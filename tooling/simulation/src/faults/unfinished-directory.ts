import type { DiskStage } from '@smalti/simulator';
import { drawTarget, type Fault, nothing, targetOf } from './fault.ts';

/** As many things as stores do to make their directories, about. */
const STEPS = 60;

/** A node gets an empty disk, and its process ends in the midst of making its directories: the next one finds half of them. */
export const unfinishedDirectory: Fault = {
  name: 'unfinished directory',
  draw: (random, nodes) => ({
    target: drawTarget(random, nodes),
    after: 1 + random.below(STEPS),
    stage: random.pick(['submitted', 'applied']),
    ending: random.pick(['power loss', 'kill']),
  }),
  strike: (world, particulars) => {
    const member = targetOf(world, particulars);
    if (member.lost || member.heldDown || !world.budget.spend(member.id)) return null;
    world.wipe(member);
    const { after, stage, ending } = particulars;
    world.traps.atDisk(member.id, Number(after), stage as DiskStage, ending as 'kill', () => {
      world.sim.schedule(20, 'restart', () => {
        if (!member.heldDown) world.boot(member);
      });
    });
    return nothing;
  },
};
