import { drawTarget, type Fault, resolveTarget } from './fault.ts';

/** All of one node's traffic has low bandwidth. */
export const slowPeer: Fault = {
  name: 'slow peer',
  durationMs: [500, 6_000],
  draw: (random, nodes) => ({
    target: drawTarget(random, nodes),
    mostMs: Math.round(random.between(20, 400)),
    bytesPerMs: Math.round(random.between(20, 500)),
  }),
  inject: (world, params) => {
    const { id } = resolveTarget(world, params);
    const { network } = world.sim;
    const conditions = {
      delay: [5, Number(params.mostMs)],
      bytesPerMs: Number(params.bytesPerMs),
    } as const;
    const both = (set: typeof conditions | object): void => {
      for (const other of world.ids) {
        if (other === id) continue;
        network.setDirection(id, other, set);
        network.setDirection(other, id, set);
      }
    };
    both(conditions);
    return () => both({});
  },
};
