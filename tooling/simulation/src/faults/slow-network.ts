import type { Fault } from './fault.ts';

/** All messages have a long and highly variable delay. */
export const slowNetwork: Fault = {
  name: 'slow network',
  lasts: [500, 5_000],
  draw: (random) => ({ mostMs: Math.round(random.between(20, 300)) }),
  inject: (world, { mostMs }) => {
    const { network } = world.sim;
    network.set({ delay: [1, Number(mostMs)] });
    return () => network.set({ delay: world.settings.delay });
  },
};
