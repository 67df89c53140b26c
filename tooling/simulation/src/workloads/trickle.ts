import type { Workload } from './workload.ts';

/** A light load, with one client request at a time. */
export const trickle: Workload = {
  name: 'trickle',
  everyMs: [60, 240],
  act: (clients) => {
    if (clients.random.chance(0.4)) clients.read();
    else clients.write();
  },
};
