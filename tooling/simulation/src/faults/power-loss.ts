import { drawTarget, type Fault, targetOf } from './fault.ts';

/** A node loses power and its unsynced data, and restarts later. */
export const powerLoss: Fault = {
  name: 'power loss',
  weight: 2,
  lasts: [50, 4_000],
  draw: (random, nodes) => ({ target: drawTarget(random, nodes) }),
  inject: (world, params) => {
    const member = targetOf(world, params);
    if (!member.sim.running) return null;
    member.heldDown = true;
    world.powerLoss(member);
    return () => {
      member.heldDown = false;
      world.boot(member);
    };
  },
};
