import { sameCursor } from '@smalti/core';
import type { CheckerFactory } from '../observe/checker.ts';

/**
 * A node's log never starts later than the newest agreed checkpoint that is complete on the node's disk. This
 * holds after compaction, a log reset, the removal of a checkpoint, and a crash at any moment.
 */
export const prunedBehindCheckpoints: CheckerFactory = (oracle) => {
  const name = 'only entries that a checkpoint covers are pruned';
  const { checkpoints } = oracle;
  const judge = (node: string, base: number, what: string): void => {
    const newest = checkpoints.newestAgreed(node)?.anchor.index ?? 0;
    if (base > newest)
      oracle.violate(name, `${node} ${what}, and its newest agreed checkpoint is at ${newest}`);
  };
  return {
    name,
    pruning: (node, through) => judge(node, through, `prunes up to ${through}`),
    reset: (node, { to }) => {
      const held = checkpoints.storedBy(node).some(({ anchor, agreed }) => agreed && sameCursor(anchor, to));
      if (!held)
        oracle.violate(name, `${node} begins its log after ${to.index}, and has no agreed checkpoint of it`);
    },
    dropping: (node, dropped) => {
      const left = checkpoints
        .storedBy(node)
        .filter(({ anchor, agreed }) => agreed && !sameCursor(anchor, dropped));
      const newest = left.at(-1)?.anchor.index ?? 0;
      const { base } = oracle.mirror(node);
      if (base.index > newest)
        oracle.violate(
          name,
          `${node} drops its checkpoint at ${dropped.index}, and its log begins after ${base.index}`,
        );
    },
    opening: (node, { base }) => {
      const isCoveredByUnreadable = checkpoints.unreadableManifests.some(
        (file) => file.node === node && file.index >= base.index && file.exists(),
      );
      if (oracle.mirror(node).damaged || isCoveredByUnreadable) return;
      judge(node, base.index, `comes back with a log that begins after ${base.index}`);
    },
  };
};
