import { drawTarget, type Fault, targetOf } from './fault.ts';

/** A node has a bug, and says what cannot be: entries with gaps, terms that contradict each other, acknowledgements of what is not there. */
export const confusedNode: Fault = {
  name: 'confused node',
  lasts: [500, 5_000],
  draw: (random, nodes) => ({ target: drawTarget(random, nodes), share: random.pick([0.05, 0.5]) }),
  strike: (world, particulars) => {
    const confusion = world.confusionOf(targetOf(world, particulars).id);
    confusion.share = Number(particulars.share);
    return () => {
      confusion.share = 0;
    };
  },
};
