import { drawTarget, type Fault, targetOf } from './fault.ts';

/** A buggy node sends impossible messages: entries with gaps, contradictory terms, acknowledgements of nonexistent entries. */
export const confusedNode: Fault = {
  name: 'confused node',
  lasts: [500, 5_000],
  draw: (random, nodes) => ({ target: drawTarget(random, nodes), share: random.pick([0.05, 0.5]) }),
  inject: (world, params) => {
    const confusion = world.confusionOf(targetOf(world, params).id);
    confusion.share = Number(params.share);
    return () => {
      confusion.share = 0;
    };
  },
};
