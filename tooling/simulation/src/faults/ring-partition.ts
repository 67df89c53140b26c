import type { Fault } from './fault.ts';

/** Each voter reaches only its two neighbours, so every voter sees a different majority. */
export const ringPartition: Fault = {
  name: 'ring',
  durationMs: [500, 5_000],
  draw: (random, nodes) => ({ order: random.shuffle(nodes) }),
  inject: (world, { order }) => {
    const { voters } = world;
    const ids = (order as readonly string[]).filter((id) => voters.includes(id));
    const apart: [string, string][] = [];
    for (const [i, a] of ids.entries()) {
      for (const [j, b] of ids.entries()) {
        const gap = j - i;
        if (gap > 1 && gap < ids.length - 1) apart.push([a, b]);
      }
    }
    const { network } = world.sim;
    for (const [a, b] of apart) network.cut(a, b);
    return () => {
      for (const [a, b] of apart) network.heal(a, b);
    };
  },
};
