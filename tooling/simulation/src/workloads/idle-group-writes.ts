import type { Workload } from './workload.ts';

/** Occasionally writes to the second group on the same nodes. */
export const idleGroupWrites: Workload = {
  name: 'quiet group',
  onlyIf: ({ quiet = false }) => quiet,
  everyMs: [100, 2_000],
  act: ({ world }) => world.idleGroup?.write(),
};
