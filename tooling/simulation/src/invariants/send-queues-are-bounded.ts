import type { CheckerFactory } from '../observe/checker.ts';

/**
 * The maximum size of the header that a link adds to a message. Its exact size is unknown when capacity is
 * checked.
 */
const HEAD_BYTES = 16;

/**
 * The bytes queued in each lane of a bond (peer connection) are bounded, except that an empty lane accepts
 * one message of any size.
 */
export const sendQueuesAreBounded: CheckerFactory = (oracle) => {
  const name = 'byte budgets hold';
  return {
    name,
    sent: ({ from, to, lane, bytes, queued }) => {
      if (queued <= oracle.bounds.queueBytes[lane] + HEAD_BYTES || queued <= 2 * bytes) return;
      oracle.violate(name, `${queued} bytes are queued from ${from} to ${to} on the ${lane} lane`);
    },
  };
};
