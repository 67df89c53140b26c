import type { Workload } from './workload.ts';

/** What the machine does not want, alone or among others. */
export const refusals: Workload = {
  name: 'refusals',
  everyMs: [200, 1_500],
  act: (clients) => {
    if (clients.random.chance(0.7)) clients.write(undefined, 'refuse');
    else clients.writeMany(3, undefined, 'refuse');
  },
};
