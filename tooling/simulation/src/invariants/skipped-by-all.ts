import { keyOf, membersOf } from '@smalti/core/internal';
import type { WatchMaker } from '../observe/watch.ts';

/**
 * A command is skipped only if every member's state machine has failed on exactly that command. A node with the skip entry in its log
 * omits the command, and a node that has already applied the command stops at the skip entry.
 */
export const skippedByAll: WatchMaker = (truth) => {
  const name = 'no node has applied a skipped command';
  const { skips } = truth;
  return {
    name,
    wrote: (node, { entries = [] }) => {
      const { hard, configuration } = truth.mirror(node);
      for (const { at, entry } of skips.wrote(entries)) {
        if (at.term !== hard.term || !truth.isLeader(node) || configuration === null) continue;
        const others = membersOf(configuration).filter((member) => !skips.hasFailedAt(keyOf(member), entry));
        if (others.length > 0)
          truth.violate(
            name,
            `${node} has entry ${entry.index} skipped, and ${others.map(({ id }) => id).join(', ')} has not failed there`,
          );
      }
    },
    meets: (node, { index, term }) => {
      if (skips.isSkippedIn(node, { index, term }))
        truth.violate(name, `the machine of ${node} is given entry ${index}, which its log skips`);
    },
    applying: (node, index) => {
      const limit = skips.limitOf(node);
      if (index > limit)
        truth.violate(name, `${node} applies ${index}, after ${limit}, which skips what it has applied`);
    },
  };
};
