import { sameCursor } from '@smalti/core';
import type { CheckerFactory } from '../observe/checker.ts';

/**
 * A node keeps its newest agreed checkpoint even if that is damaged, because a peer may need the intact
 * chunks.
 */
export const newestCheckpointIsKept: CheckerFactory = (oracle) => {
  const name = 'an agreed checkpoint is dropped only for a newer one';
  return {
    name,
    dropping: (node, dropped) => {
      const newest = oracle.checkpoints.newestAgreed(node);
      if (newest !== null && sameCursor(newest.anchor, dropped))
        oracle.violate(name, `${node} drops its newest agreed checkpoint, at ${dropped.index}`);
    },
  };
};
