import type { CheckerFactory } from '../observe/checker.ts';

/**
 * A log is reset only to a committed entry, and the entries after that one are kept, because other nodes may
 * rely on them.
 */
export const resetsKeepLogSuffix: CheckerFactory = (oracle) => {
  const name = 'a reset keeps what follows';
  return {
    name,
    reset: (node, { to, hadEntry, before, after }) => {
      if (oracle.committed[to.index] !== to.term)
        oracle.violate(
          name,
          `${node} begins its log after ${to.index} of term ${to.term}, which is not committed`,
        );
      const right = hadEntry ? Math.max(before, to.index) : to.index;
      if (after !== right)
        oracle.violate(
          name,
          `${node} begins its log after ${to.index}: it ended at ${before}, and ends at ${after}`,
        );
    },
  };
};
