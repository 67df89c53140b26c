import { drawTarget, type Fault, resolveTarget } from './fault.ts';

/** A wall clock runs too fast or too slow. */
export const clockDrift: Fault = {
  name: 'clock drift',
  durationMs: [1_000, 10_000],
  draw: (random, nodes) => ({ target: drawTarget(random, nodes), drift: random.between(-0.5, 0.5) }),
  inject: (world, params) => {
    const { wall } = resolveTarget(world, params).sim;
    wall.drift = Number(params.drift);
    return () => {
      wall.drift = 0;
    };
  },
};
