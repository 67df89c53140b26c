import type { Workload } from './workload.ts';

const LIMIT = 1_000_000;

/** Nodes tell how much memory they use. Now and then one has none left. */
export const memory: Workload = {
  name: 'memory',
  everyMs: [50, 400],
  act: ({ world, random }) => {
    const member = random.pick(world.members);
    const used = Math.round(LIMIT * random.pick([0.1, 0.5, 0.91, 1, 1.2]));
    member.live?.memory.report({ used, limit: LIMIT });
    // Whoever is full for longer does not vote any more.
    world.sim.schedule(200, 'memory is free again', () => {
      member.live?.memory.report({ used: LIMIT / 4, limit: LIMIT });
    });
  },
};
