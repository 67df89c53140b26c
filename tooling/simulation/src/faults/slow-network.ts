import type { Fault } from './fault.ts';

/** All messages have a long and highly variable delay. */
export const slowNetwork: Fault = {
  name: 'slow network',
  durationMs: [500, 5_000],
  draw: (random) => ({ mostMs: Math.round(random.between(20, 300)) }),
  inject: (world, { mostMs: maxMs }) => {
    const { network } = world.sim;
    network.set({ delay: [1, Number(maxMs)] });
    return () => network.set({ delay: world.settings.delay });
  },
};
