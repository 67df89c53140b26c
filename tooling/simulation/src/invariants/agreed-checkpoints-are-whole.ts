import type { Manifest } from '@smalti/core';
import type { WatchMaker } from '../observe/watch.ts';

/** How often everything is looked at again though nothing has changed, in milliseconds. */
const AGAIN_MS = 2_000;

/**
 * Whoever says that it holds a checkpoint on which there is agreement has every part of it, also after a crash, and in the end
 * each can be read. What a fault has damaged is as if it were missing from when it is found.
 */
export const agreedCheckpointsAreWhole: WatchMaker = (truth) => {
  const name = 'agreed checkpoints are whole';
  const { checkpoints } = truth;
  /** By node: when it was looked at last. Looked at again as soon as its checkpoints change. */
  const lookedAt = new Map<string, number>();
  const agreedOf = (node: string): readonly Manifest[] => {
    const isDamaged = checkpoints.rotten.has(node) || truth.mirror(node).damaged;
    return isDamaged ? [] : checkpoints.of(node).filter(({ agreed }) => agreed);
  };
  const lacks = (node: string, { anchor }: Manifest, what: string): void => {
    truth.violate(name, `${node} holds the agreed checkpoint at ${anchor.index}, and ${what}`);
  };
  return {
    name,
    kept: (node) => {
      lookedAt.delete(node);
    },
    dropping: (node) => {
      lookedAt.delete(node);
    },
    ended: (node) => {
      lookedAt.delete(node);
    },
    looked: (node, has) => {
      if (truth.now < (lookedAt.get(node) ?? Number.NEGATIVE_INFINITY) + AGAIN_MS) return;
      lookedAt.set(node, truth.now);
      for (const manifest of agreedOf(node)) {
        const missing = checkpoints.partsOf(manifest.root).find((part) => !has(part));
        if (missing !== undefined) lacks(node, manifest, `lacks its part ${missing.slice(0, 6)}`);
      }
    },
    rests: (node, { read }) => {
      for (const manifest of agreedOf(node)) {
        for (const part of checkpoints.partsOf(manifest.root)) {
          read(part, (bytes) => {
            if (bytes === null) lacks(node, manifest, `cannot read its part ${part.slice(0, 6)}`);
          });
        }
      }
    },
  };
};
