import type { WatchMaker } from '../observe/watch.ts';

/** While a sync session has a lease on a checkpoint, that checkpoint and the log after it are kept for as long as the lease promises. */
export const leasesHold: WatchMaker = (truth) => {
  const name = 'leases hold';
  return {
    name,
    pruning: (node, through) => {
      for (const { peer, at } of truth.leases.of(node, truth.now)) {
        if (at.index < through)
          truth.violate(
            name,
            `${node} prunes up to ${through}, but ${peer} needs the entries after ${at.index}`,
          );
      }
    },
    looked: (node, has) => {
      if (truth.checkpoints.rotten.has(node) || truth.mirror(node).damaged) return;
      for (const { peer, at, root } of truth.leases.of(node, truth.now)) {
        if (!has(root) && !truth.checkpoints.rottenChunksOf(node).includes(root))
          truth.violate(
            name,
            `${node} no longer has the checkpoint at ${at.index}, which ${peer} is fetching`,
          );
      }
    },
  };
};
