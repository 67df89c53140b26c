import type { WatchMaker } from '../observe/watch.ts';

/** An entry is deleted only on proof of a conflict: the write that truncates the log must contain an entry of another term at that index. */
export const cutOnProof: WatchMaker = (truth) => {
  const name = 'entries are truncated only on a proven conflict';
  return {
    name,
    wrote: (node, { truncateFrom, entries = [] }, _before, cutTerm) => {
      if (truncateFrom === undefined || cutTerm === undefined) return;
      const [shown] = entries;
      if (shown?.index === truncateFrom && shown.term !== cutTerm) return;
      const proof = shown === undefined ? 'nothing' : `entry ${shown.index} of term ${shown.term}`;
      truth.violate(
        name,
        `${node} truncates entry ${truncateFrom} of term ${cutTerm}, and was shown ${proof}`,
      );
    },
  };
};
