import { drawTarget, type Fault, resolveTarget } from './fault.ts';

/** Messages between two nodes are lost in one direction only. */
export const oneWayCut: Fault = {
  name: 'one-way cut',
  weight: 1.5,
  durationMs: [100, 4_000],
  draw: (random, nodes) => ({
    target: drawTarget(random, nodes),
    other: random.pick(nodes),
    hears: random.chance(0.5),
  }),
  inject: (world, params) => {
    const { id } = resolveTarget(world, params);
    const other = String(params.other);
    if (id === other) return null;
    const [from, to] = params.hears === true ? [other, id] : [id, other];
    world.sim.network.cutOneWay(from, to);
    return () => world.sim.network.heal(id, other);
  },
};
