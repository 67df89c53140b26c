import type { Fault } from './fault.ts';

/** Raft messages are delivered out of order. */
export const reordering: Fault = {
  name: 'reordering',
  lasts: [500, 6_000],
  draw: (random) => ({ share: random.between(0.01, 0.3) }),
  inject: (world, { share }) => {
    world.disorder.late = Number(share);
    return () => {
      world.disorder.late = 0;
    };
  },
};
