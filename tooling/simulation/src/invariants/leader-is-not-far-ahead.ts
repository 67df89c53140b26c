import type { CheckerFactory } from '../observe/checker.ts';
import { MAX_UNCOMMITTED } from '../world/settings.ts';

/** A leader's log is a bounded distance ahead of the commit index, however slow the followers are. */
export const leaderIsNotFarAhead: CheckerFactory = (oracle) => {
  const name = 'a leader is not far ahead';
  return {
    name,
    wrote: (node, { entries = [] }) => {
      const last = entries.at(-1)?.index ?? 0;
      const ahead = last - oracle.commitIndex;
      if (ahead <= MAX_UNCOMMITTED || !oracle.isLeader(node)) return;
      oracle.violate(name, `${node} has written entry ${last}, ${ahead} beyond the commit index`);
    },
  };
};
