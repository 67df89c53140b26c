import { marksIn, openMarker } from '../observe/marks.ts';
import type { WatchMaker } from '../observe/watch.ts';

/**
 * A leader writes a checkpoint marker entry only after its log holds the outcome entry of the previous checkpoint. Each outcome entry is
 * written once.
 */
export const oneMarkerOpen: WatchMaker = (truth) => {
  const name = 'one marker is open at a time';
  return {
    name,
    wrote: (node, { entries = [] }) => {
      const { marks, hard } = truth.mirror(node);
      for (const { index, term, outcome } of marksIn(entries)) {
        if (term !== hard.term || truth.leaders.get(term) !== node) continue;
        const open = openMarker(marks.filter((mark) => mark.index < index));
        if (outcome === null && open !== null)
          truth.violate(name, `${node} writes marker ${index} while marker ${open.index} has no outcome`);
        if (outcome !== null && open?.index !== outcome.marker)
          truth.violate(name, `${node} writes the outcome of marker ${outcome.marker}, which is not open`);
      }
    },
  };
};
