import type { WatchMaker } from '../observe/watch.ts';

/** The maximum size of the header that a link adds to a message. Its exact size is unknown when capacity is checked. */
const HEAD_BYTES = 16;

/** The bytes queued in each lane of a bond (peer connection) are bounded, except that an empty lane accepts one message of any size. */
export const byteBudgets: WatchMaker = (truth) => {
  const name = 'byte budgets hold';
  return {
    name,
    sent: ({ from, to, lane, bytes, queued }) => {
      if (queued <= truth.bounds.queueBytes[lane] + HEAD_BYTES || queued <= 2 * bytes) return;
      truth.violate(name, `${queued} bytes are queued from ${from} to ${to} on the ${lane} lane`);
    },
  };
};
