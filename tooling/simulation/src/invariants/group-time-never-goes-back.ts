import type { CheckerFactory } from '../observe/checker.ts';
import { entryKey } from '../observe/oracle.ts';

/** Entry timestamps never decrease, regardless of which node leads and where its log starts. */
export const groupTimeNeverGoesBack: CheckerFactory = (oracle) => {
  const name = 'group time never goes back';
  const stamps = new Map<number, number>();
  return {
    name,
    wrote: (node, { entries = [] }) => {
      const { terms } = oracle.mirror(node);
      for (const { index, term, stamp } of entries) {
        stamps.set(entryKey(index, term), stamp);
        const before = stamps.get(entryKey(index - 1, terms[index - 1])) ?? 0;
        if (stamp < before)
          oracle.violate(
            name,
            `${node} writes entry ${index} with time ${stamp} ms, after one with ${before} ms`,
          );
      }
    },
  };
};
