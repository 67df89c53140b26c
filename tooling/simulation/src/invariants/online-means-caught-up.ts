import type { CheckerFactory } from '../observe/checker.ts';

/**
 * A node that comes online has applied everything committed before its leader's term, because programs read
 * from it immediately.
 */
export const onlineMeansCaughtUp: CheckerFactory = (oracle) => {
  const name = 'a node that comes online has all committed entries';
  return {
    name,
    online: (node, { applied, term }) => {
      const end = oracle.committedIn.findLastIndex((each) => each < term);
      if (applied.index >= end) return;
      oracle.violate(
        name,
        `${node} is online in term ${term} with ${applied.index} of ${end} entries applied`,
      );
    },
  };
};
