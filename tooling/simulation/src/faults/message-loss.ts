import type { Fault } from './fault.ts';

/** Occasionally a message is lost, which drops the connection. */
export const messageLoss: Fault = {
  name: 'loss',
  durationMs: [500, 4_000],
  draw: (random) => ({ share: random.between(0.0005, 0.01) }),
  inject: (world, { share }) => {
    const { network } = world.sim;
    network.set({ loss: Number(share) });
    return () => network.set({ loss: 0 });
  },
};
