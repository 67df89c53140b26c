import type { Workload } from './workload.ts';

/** An operator shuts a node down gracefully and restarts it. */
export const gracefulRestarts: Workload = {
  name: 'closing',
  everyMs: [2_000, 10_000],
  act: ({ world, random }) => {
    const running = world.members.filter(({ live, heldDown }) => live !== null && !heldDown);
    if (running.length === 0) return;
    const member = random.chance(0.4) && world.leader?.live ? world.leader : random.pick(running);
    world.close(member, () => {
      world.bootAfter(member, random.between(0, 1_500), `start ${member.id} again`);
    });
  },
};
