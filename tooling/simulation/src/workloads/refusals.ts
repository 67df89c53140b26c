import type { Workload } from './workload.ts';

/** Sends commands that the state machine rejects, alone or within a batch. */
export const refusals: Workload = {
  name: 'refusals',
  everyMs: [200, 1_500],
  act: (clients) => {
    if (clients.random.chance(0.7)) clients.write(undefined, 'refuse');
    else clients.writeMany(3, undefined, 'refuse');
  },
};
