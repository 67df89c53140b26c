import type { ChunkName, MemberKey } from '@smalti/core';
import type { CheckerFactory } from '../observe/checker.ts';
import { checkpointEntriesIn } from '../observe/checkpoint-entries.ts';
import { isMajority } from '../observe/configurations.ts';

/**
 * A checkpoint's root hash is agreed only when a majority of voters reported it (of both sets in a joint
 * configuration). The voters are those at the checkpoint's marker entry. A node treats a root hash as agreed
 * only if the log records the agreement.
 */
export const checkpointQuorum: CheckerFactory = (oracle) => {
  const name = 'a majority has reported each agreed root';
  /**
   * The members that have stored each root chunk, which contains the position of its checkpoint marker entry.
   */
  const reports = new Map<ChunkName, Set<MemberKey | null>>();
  /**
   * For each pair of checkpoint marker entry and root hash, the log positions at which any node recorded that
   * root hash as agreed.
   */
  const agreed = new Map<string, { readonly index: number; readonly term: number }[]>();
  const record = (node: string, root: ChunkName): void => {
    reports.set(root, (reports.get(root) ?? new Set<MemberKey | null>()).add(oracle.mirror(node).key));
  };
  return {
    name,
    // If an earlier process stored another root at the same position, the node keeps its new root with a
    // lease instead of a manifest.
    pinned: record,
    checkpointStored: (node, { anchor, root, agreed: isAgreed }) => {
      record(node, root);
      if (!isAgreed) return;
      const output = agreed.get(`${anchor.index} ${root}`) ?? [];
      if (
        !output.some(
          ({ index, term }) => oracle.committed[index] === term || oracle.mayBeCommitted(index, term),
        )
      )
        oracle.violate(name, `${node} treats ${root} at ${anchor.index} as agreed, but the log does not`);
    },
    wrote: (node, { entries = [] }) => {
      const mirror = oracle.mirror(node);
      for (const { index, term, outcome } of checkpointEntriesIn(entries)) {
        if (outcome?.verdict !== 'agreed') continue;
        const { marker, root } = outcome;
        agreed.set(`${marker} ${root}`, [...(agreed.get(`${marker} ${root}`) ?? []), { index, term }]);
        if (term !== mirror.hard.term || oracle.leaders.get(term) !== node) continue;
        const inForce = mirror.configurationAt(marker);
        if (inForce !== null && isMajority(inForce, (key) => reports.get(root)?.has(key) === true)) continue;
        oracle.violate(name, `${node} declares ${root} at ${marker} agreed, but no majority has it`);
      }
    },
  };
};
