import type { Fault } from './fault.ts';

const deliveryFault = (name: string, kind: 'duplicateShare' | 'delayShare'): Fault => ({
  name,
  durationMs: [500, 6_000],
  draw: (random) => ({ share: random.between(0.01, 0.3) }),
  inject: (world, { share }) => {
    world.reorderer[kind] = Number(share);
    return () => {
      world.reorderer[kind] = 0;
    };
  },
});

/** Raft messages are delivered twice. */
export const duplication = deliveryFault('duplication', 'duplicateShare');

/** Raft messages are delivered out of order. */
export const reordering = deliveryFault('reordering', 'delayShare');
