import type { ChunkName } from '@smalti/core';
import type { CheckerFactory } from '../observe/checker.ts';

/**
 * All replicas produce byte-identical checkpoints for an index. The exceptions are states corrupted by a
 * fault and states that include a skipped command, and their checkpoints are never agreed.
 */
export const rootsAreEqual: CheckerFactory = (oracle) => {
  const name = 'checkpoints at one index are equal';
  const roots = new Map<number, { readonly root: ChunkName; readonly node: string }>();
  return {
    name,
    checkpointStored: (node, { anchor, root, agreed }) => {
      if (oracle.checkpoints.divergedRoots.has(root)) {
        if (agreed)
          oracle.violate(
            name,
            `${node} has the root of a changed state as the agreed one at ${anchor.index}`,
          );
        return;
      }
      const doubtful = oracle.checkpoints.skippableRoots.get(root);
      if (doubtful !== undefined) {
        if (!agreed) return;
        if (oracle.skips.isSkipped(doubtful))
          oracle.violate(
            name,
            `${node} has an agreed checkpoint at ${anchor.index} that includes a skipped command`,
          );
      }
      const known = roots.get(anchor.index);
      if (known === undefined) roots.set(anchor.index, { root, node });
      else if (known.root !== root)
        oracle.violate(name, `${node} has ${root} at ${anchor.index}, and ${known.node} ${known.root}`);
    },
  };
};
