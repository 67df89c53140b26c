import { SmaltiError } from '@smalti/core';
import type { Workload } from './workload.ts';

/** Appends commands to the log without waiting for their results. */
export const feeds: Workload = {
  name: 'feeds',
  everyMs: [500, 3_000],
  act: (clients) => {
    const count = clients.random.chance(0.7) ? 1 : 4;
    clients.send(
      async (commands, options, group) => {
        const [first] = commands;
        if (count === 1 && first !== undefined) await group.feed(first, options);
        else await group.feedMany(commands, options);
        throw new SmaltiError('UNKNOWN_OUTCOME', 'it has a place', { outcome: 'unknown' });
      },
      { count },
    );
  },
};
