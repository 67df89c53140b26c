import { drawTarget, type Fault, resolveTarget } from './fault.ts';

/**
 * A buggy node sends impossible messages: entries with gaps, contradictory terms, acknowledgements of
 * nonexistent entries.
 */
export const invalidMessages: Fault = {
  name: 'confused node',
  durationMs: [500, 5_000],
  draw: (random, nodes) => ({ target: drawTarget(random, nodes), share: random.pick([0.05, 0.5]) }),
  inject: (world, params) => {
    const confusion = world.corrupterOf(resolveTarget(world, params).id);
    confusion.share = Number(params.share);
    return () => {
      confusion.share = 0;
    };
  },
};
