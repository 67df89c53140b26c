import { keyOf, membersOf } from '@smalti/core/internal';
import type { CheckerFactory } from '../observe/checker.ts';

/**
 * A command is skipped only if every member's state machine has failed on exactly that command. A node with
 * the skip entry in its log omits the command, and a node that has already applied the command stops at the
 * skip entry.
 */
export const skipsAreUnanimous: CheckerFactory = (oracle) => {
  const name = 'no node has applied a skipped command';
  const { skips } = oracle;
  return {
    name,
    wrote: (node, { entries = [] }) => {
      const { hard, configuration } = oracle.mirror(node);
      for (const { at, entry } of skips.wrote(entries)) {
        if (at.term !== hard.term || !oracle.isLeader(node) || configuration === null) continue;
        const others = membersOf(configuration).filter((member) => !skips.hasFailedAt(keyOf(member), entry));
        if (others.length > 0)
          oracle.violate(
            name,
            `${node} has entry ${entry.index} skipped, and ${others.map(({ id }) => id).join(', ')} has not failed there`,
          );
      }
    },
    poisonReached: (node, { index, term }) => {
      if (skips.isSkippedIn(node, { index, term }))
        oracle.violate(name, `the machine of ${node} is given entry ${index}, which its log skips`);
    },
    applying: (node, index) => {
      const limit = skips.applyLimitOf(node);
      if (index > limit)
        oracle.violate(name, `${node} applies ${index}, after ${limit}, which skips what it has applied`);
    },
  };
};
