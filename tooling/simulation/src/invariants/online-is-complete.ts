import type { WatchMaker } from '../observe/watch.ts';

/**
 * A node that comes online has applied everything committed before its leader's term, because programs read from it
 * immediately.
 */
export const onlineIsComplete: WatchMaker = (truth) => {
  const name = 'a node that comes online has all committed entries';
  return {
    name,
    online: (node, { applied, term }) => {
      const end = truth.committedIn.findLastIndex((each) => each < term);
      if (applied.index >= end) return;
      truth.violate(
        name,
        `${node} is online in term ${term} with ${applied.index} of ${end} entries applied`,
      );
    },
  };
};
