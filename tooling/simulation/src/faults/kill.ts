import { drawTarget, type Fault, resolveTarget } from './fault.ts';

const outageFault = (name: string, how: 'kill' | 'powerLoss'): Fault => ({
  name,
  weight: 2,
  durationMs: [50, 4_000],
  draw: (random, nodes) => ({ target: drawTarget(random, nodes) }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    if (!member.sim.running) return null;
    member.heldDown = true;
    world[how](member);
    return () => {
      member.heldDown = false;
      world.boot(member);
    };
  },
});

/** A process is killed; what it wrote stays in the page cache. */
export const kill = outageFault('kill', 'kill');

/** A node loses power and its unsynced data, and restarts later. */
export const powerLoss = outageFault('power loss', 'powerLoss');
