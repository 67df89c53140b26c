import { drawTarget, type Fault, resolveTarget } from './fault.ts';

const outage = (name: string, how: 'kill' | 'powerLoss'): Fault => ({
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
export const kill = outage('kill', 'kill');

/** A node loses power and its unsynced data, and restarts later. */
export const powerLoss = outage('power loss', 'powerLoss');
