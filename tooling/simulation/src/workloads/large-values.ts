import type { Workload } from './workload.ts';

/** Writes values that are larger than a checkpoint chunk and than one append message. */
export const largeValues: Workload = {
  name: 'big texts',
  everyMs: [1_000, 6_000],
  act: (clients) => {
    const size = clients.random.pick([1_500, 5_000, 20_000]);
    clients.send((commands, options, group) => group.executeMany(commands, options), { size });
  },
};
