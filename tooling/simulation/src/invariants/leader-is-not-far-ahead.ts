import type { WatchMaker } from '../observe/watch.ts';
import { MAX_AHEAD } from '../world/settings.ts';

/** A leader's log is a bounded distance ahead of the commit index, however slow the followers are. */
export const leaderIsNotFarAhead: WatchMaker = (truth) => {
  const name = 'a leader is not far ahead';
  return {
    name,
    wrote: (node, { entries = [] }) => {
      const last = entries.at(-1)?.index ?? 0;
      const ahead = last - truth.end;
      if (ahead <= MAX_AHEAD || !truth.isLeader(node)) return;
      truth.violate(name, `${node} has written entry ${last}, ${ahead} beyond the commit index`);
    },
  };
};
