import type { Workload } from './workload.ts';

/** Writes batches that are applied atomically. */
export const bulk: Workload = {
  name: 'bulk',
  everyMs: [300, 1_500],
  act: (clients) => clients.writeMany(2 + clients.random.below(25)),
};
