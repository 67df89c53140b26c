import { drawTarget, type Fault, targetOf } from './fault.ts';

/** A process is paused, sometimes for longer than an election timeout. */
export const pause: Fault = {
  name: 'pause',
  weight: 1.5,
  lasts: [50, 4_000],
  draw: (random, nodes) => ({ target: drawTarget(random, nodes) }),
  inject: (world, params) => {
    const member = targetOf(world, params);
    const { process } = member.sim;
    if (!process.alive || process.paused) return null;
    process.pause();
    return () => process.resume();
  },
};
