import { drawTarget, type Fault, resolveTarget } from './fault.ts';

/** A process is paused, sometimes for longer than an election timeout. */
export const pause: Fault = {
  name: 'pause',
  weight: 1.5,
  durationMs: [50, 4_000],
  draw: (random, nodes) => ({ target: drawTarget(random, nodes) }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    const { process } = member.sim;
    if (!process.alive || process.paused) return null;
    process.pause();
    return () => process.resume();
  },
};
