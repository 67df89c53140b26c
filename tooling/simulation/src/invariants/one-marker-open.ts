import type { CheckerFactory } from '../observe/checker.ts';
import { checkpointEntriesIn, findOpenMarker } from '../observe/checkpoint-entries.ts';

/**
 * A leader writes a checkpoint marker entry only after its log holds the outcome entry of the previous
 * checkpoint. Each outcome entry is written once.
 */
export const oneMarkerOpen: CheckerFactory = (oracle) => {
  const name = 'one marker is open at a time';
  return {
    name,
    wrote: (node, { entries = [] }) => {
      const { checkpointEntries, hard } = oracle.mirror(node);
      for (const { index, term, outcome } of checkpointEntriesIn(entries)) {
        if (term !== hard.term || oracle.leaders.get(term) !== node) continue;
        const open = findOpenMarker(checkpointEntries.filter((each) => each.index < index));
        if (outcome === null && open !== null)
          oracle.violate(name, `${node} writes marker ${index} while marker ${open.index} has no outcome`);
        if (outcome !== null && open?.index !== outcome.marker)
          oracle.violate(name, `${node} writes the outcome of marker ${outcome.marker}, which is not open`);
      }
    },
  };
};
