import type { ChunkName } from '@smalti/core';
import type { WatchMaker } from '../observe/watch.ts';

/**
 * All replicas produce byte-identical checkpoints for an index. The exceptions are states corrupted by a fault and states that include a
 * skipped command, and their checkpoints are never agreed.
 */
export const rootsAreEqual: WatchMaker = (truth) => {
  const name = 'checkpoints at one index are equal';
  const roots = new Map<number, { readonly root: ChunkName; readonly node: string }>();
  return {
    name,
    kept: (node, { anchor, root, agreed }) => {
      if (truth.checkpoints.odd.has(root)) {
        if (agreed)
          truth.violate(name, `${node} has the root of a changed state as the agreed one at ${anchor.index}`);
        return;
      }
      const doubtful = truth.checkpoints.doubtful.get(root);
      if (doubtful !== undefined) {
        if (!agreed) return;
        if (truth.skips.isSkipped(doubtful))
          truth.violate(
            name,
            `${node} has an agreed checkpoint at ${anchor.index} that includes a skipped command`,
          );
      }
      const known = roots.get(anchor.index);
      if (known === undefined) roots.set(anchor.index, { root, node });
      else if (known.root !== root)
        truth.violate(name, `${node} has ${root} at ${anchor.index}, and ${known.node} ${known.root}`);
    },
  };
};
