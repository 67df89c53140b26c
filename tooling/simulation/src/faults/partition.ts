import type { Fault } from './fault.ts';

/** The network splits into two partitions. */
export const partition: Fault = {
  name: 'partition',
  weight: 1.5,
  durationMs: [200, 5_000],
  draw: (random, nodes) => ({ part: random.shuffle(nodes).slice(0, 1 + random.below(nodes.length - 1)) }),
  inject: (world, { part }) => {
    const { network } = world.sim;
    network.partition([part as readonly string[]]);
    return () => network.partition([]);
  },
};
