import type { WatchMaker } from '../observe/watch.ts';

/** What a link puts before a message, at most: it is not known when there has to be room. */
const HEAD_BYTES = 16;

/** What waits in a lane of a bond is bounded, but for one message in an empty lane. */
export const byteBudgets: WatchMaker = (truth) => {
  const name = 'byte budgets hold';
  return {
    name,
    sent: ({ from, to, lane, bytes, queued }) => {
      if (queued <= truth.bounds.queueBytes[lane] + HEAD_BYTES || queued <= 2 * bytes) return;
      truth.violate(name, `${queued} bytes wait from ${from} to ${to} on the ${lane} lane`);
    },
  };
};
