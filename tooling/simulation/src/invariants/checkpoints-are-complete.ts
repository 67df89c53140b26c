import type { ChunkName, Manifest } from '@smalti/core';
import type { CheckerFactory } from '../observe/checker.ts';

/** The interval at which everything is rechecked even without changes, in milliseconds. */
const RECHECK_MS = 2_000;

/**
 * A node that claims to hold an agreed checkpoint has all its chunks, even after a crash, and all are
 * readable at the end of the run. A chunk damaged by a fault counts as missing once the damage is detected.
 */
export const checkpointsAreComplete: CheckerFactory = (oracle) => {
  const name = 'agreed checkpoints are complete';
  const { checkpoints } = oracle;
  /** When each node was last checked. A node is rechecked as soon as its checkpoints change. */
  const lookedAt = new Map<string, number>();
  const agreedOf = (node: string): readonly Manifest[] => {
    const isDamaged = checkpoints.corruptNodes.has(node) || oracle.mirror(node).damaged;
    return isDamaged ? [] : checkpoints.storedBy(node).filter(({ agreed }) => agreed);
  };
  const intactOf = (node: string, { root }: Manifest): readonly ChunkName[] => {
    const corrupt = checkpoints.corruptChunksOf(node);
    return checkpoints.chunksOf(root).filter((chunk) => !corrupt.includes(chunk));
  };
  const lacks = (node: string, { anchor }: Manifest, what: string): void => {
    oracle.violate(name, `${node} holds the agreed checkpoint at ${anchor.index}, and ${what}`);
  };
  return {
    name,
    checkpointStored: (node) => {
      lookedAt.delete(node);
    },
    dropping: (node) => {
      lookedAt.delete(node);
    },
    ended: (node) => {
      lookedAt.delete(node);
    },
    chunksPolled: (node, has) => {
      if (oracle.now < (lookedAt.get(node) ?? Number.NEGATIVE_INFINITY) + RECHECK_MS) return;
      lookedAt.set(node, oracle.now);
      for (const manifest of agreedOf(node)) {
        const missing = intactOf(node, manifest).find((chunk) => !has(chunk));
        if (missing !== undefined) lacks(node, manifest, `lacks its chunk ${missing.slice(0, 6)}`);
      }
    },
    runEnded: (node, { read }) => {
      for (const manifest of agreedOf(node)) {
        for (const chunk of intactOf(node, manifest)) {
          read(chunk, (bytes) => {
            if (bytes === null) lacks(node, manifest, `cannot read its chunk ${chunk.slice(0, 6)}`);
          });
        }
      }
    },
  };
};
