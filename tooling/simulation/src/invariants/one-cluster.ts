import { EntryKind, payloadOf } from '@smalti/core';
import { decodeGenesis } from '@smalti/raft/internal';
import type { CheckerFactory } from '../observe/checker.ts';

/** A group is bootstrapped only once. A second cluster would accept writes that the first never sees. */
export const oneCluster: CheckerFactory = (oracle) => {
  const name = 'one group has one cluster';
  let first: string | null = null;
  return {
    name,
    wrote: (node, { entries = [] }) => {
      for (const entry of entries) {
        if (entry.kind !== EntryKind.genesis) continue;
        const { cluster } = decodeGenesis(payloadOf(entry));
        first ??= cluster;
        if (cluster !== first)
          oracle.violate(name, `${node} belongs to cluster ${cluster}, but cluster ${first} already exists`);
      }
    },
  };
};
