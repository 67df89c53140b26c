import type { CheckerFactory } from '../observe/checker.ts';

/**
 * An entry is deleted only on proof of a conflict: the write that truncates the log must contain an entry of
 * another term at that index.
 */
export const truncatedOnlyOnConflict: CheckerFactory = (oracle) => {
  const name = 'entries are truncated only on a proven conflict';
  return {
    name,
    wrote: (node, { truncateFrom, entries = [] }, _before, cutTerm) => {
      if (truncateFrom === undefined || cutTerm === undefined) return;
      const [shown] = entries;
      if (shown?.index === truncateFrom && shown.term !== cutTerm) return;
      const proof = shown === undefined ? 'nothing' : `entry ${shown.index} of term ${shown.term}`;
      oracle.violate(
        name,
        `${node} truncates entry ${truncateFrom} of term ${cutTerm}, and was shown ${proof}`,
      );
    },
  };
};
