import type { CheckerFactory } from '../observe/checker.ts';

/**
 * While a sync session has a lease on a checkpoint, that checkpoint and the log after it are kept for as long
 * as the lease promises.
 */
export const checkpointLeasesHold: CheckerFactory = (oracle) => {
  const name = 'leases hold';
  return {
    name,
    pruning: (node, through) => {
      for (const { peer, at } of oracle.leases.guaranteedBy(node, oracle.now)) {
        if (at.index < through)
          oracle.violate(
            name,
            `${node} prunes up to ${through}, but ${peer} needs the entries after ${at.index}`,
          );
      }
    },
    chunksPolled: (node, has) => {
      if (oracle.checkpoints.corruptNodes.has(node) || oracle.mirror(node).damaged) return;
      for (const { peer, at, root } of oracle.leases.guaranteedBy(node, oracle.now)) {
        if (!has(root) && !oracle.checkpoints.corruptChunksOf(node).includes(root))
          oracle.violate(
            name,
            `${node} no longer has the checkpoint at ${at.index}, which ${peer} is fetching`,
          );
      }
    },
  };
};
