import type { Fault } from './fault.ts';

const disorder = (name: string, kind: 'duplicates' | 'late'): Fault => ({
  name,
  lasts: [500, 6_000],
  draw: (random) => ({ share: random.between(0.01, 0.3) }),
  inject: (world, { share }) => {
    world.disorder[kind] = Number(share);
    return () => {
      world.disorder[kind] = 0;
    };
  },
});

/** Raft messages are delivered twice. */
export const duplication = disorder('duplication', 'duplicates');

/** Raft messages are delivered out of order. */
export const reordering = disorder('reordering', 'late');
