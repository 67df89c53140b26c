import { sameCursor } from '@smalti/core';
import type { WatchMaker } from '../observe/watch.ts';

/** A node keeps its newest agreed checkpoint even if that is damaged, because a peer may need the intact chunks. */
export const droppedOnceReplaced: WatchMaker = (truth) => {
  const name = 'an agreed checkpoint is dropped only for a newer one';
  return {
    name,
    dropping: (node, dropped) => {
      const newest = truth.checkpoints.newestAgreed(node);
      if (newest !== null && sameCursor(newest.anchor, dropped))
        truth.violate(name, `${node} drops its newest agreed checkpoint, at ${dropped.index}`);
    },
  };
};
