import type { Workload } from './workload.ts';

/** Writes so much at once that a briefly absent node falls behind the leader's in-memory log window. */
export const flood: Workload = {
  name: 'flood',
  everyMs: [2_000, 8_000],
  act: (clients) => {
    for (let i = 0; i < 10; i++) clients.writeMany(20);
  },
};
