import type { Workload } from './workload.ts';

/** Texts that are longer than a part of a checkpoint, and than what is sent at once. */
export const bigTexts: Workload = {
  name: 'big texts',
  everyMs: [1_000, 6_000],
  act: (clients) => {
    const size = clients.random.pick([1_500, 5_000, 20_000]);
    clients.send((commands, options, group) => group.executeMany(commands, options), { size });
  },
};
