import { entryName } from '../observe/truth.ts';
import type { WatchMaker } from '../observe/watch.ts';

/** Entry timestamps never decrease, regardless of which node leads and where its log starts. */
export const groupTimeNeverGoesBack: WatchMaker = (truth) => {
  const name = 'group time never goes back';
  const stamps = new Map<number, number>();
  return {
    name,
    wrote: (node, { entries = [] }) => {
      const { terms } = truth.mirror(node);
      for (const { index, term, stamp } of entries) {
        stamps.set(entryName(index, term), stamp);
        const before = stamps.get(entryName(index - 1, terms[index - 1])) ?? 0;
        if (stamp < before)
          truth.violate(
            name,
            `${node} writes entry ${index} with time ${stamp} ms, after one with ${before} ms`,
          );
      }
    },
  };
};
