import type { Workload } from './workload.ts';

const MEMORY_LIMIT_BYTES = 1_000_000;

/** Nodes report their memory use, and occasionally one is out of memory. */
export const memory: Workload = {
  name: 'memory',
  everyMs: [50, 400],
  act: ({ world, random }) => {
    const member = random.pick(world.members);
    const used = Math.round(MEMORY_LIMIT_BYTES * random.pick([0.1, 0.5, 0.91, 1, 1.2]));
    member.live?.memory.report({ used, limit: MEMORY_LIMIT_BYTES });
    // Free the memory soon, because a node that stays out of memory for longer is demoted from voter.
    world.sim.schedule(200, 'memory is free again', () => {
      member.live?.memory.report({ used: MEMORY_LIMIT_BYTES / 4, limit: MEMORY_LIMIT_BYTES });
    });
  },
};
