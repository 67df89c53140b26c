import type { HardState } from '@smalti/core';
import type { CheckerFactory } from '../observe/checker.ts';

/** Data that a store reported as durable is present when it is reopened, and term and vote never go back. */
export const storageIsDurable: CheckerFactory = (oracle) => {
  const name = 'durable data is kept';
  return {
    name,
    opening: (node, { base, last, terms, hard }) => {
      const { durableTerms, durableHard, damaged } = oracle.mirror(node);
      if (damaged) return;
      const older = hard.term < durableHard.term;
      const other =
        hard.term === durableHard.term && durableHard.vote !== null && hard.vote !== durableHard.vote;
      if (older || other) {
        const had = `term ${durableHard.term} and a vote for ${durableHard.vote}`;
        oracle.violate(
          name,
          `${node} comes back with term ${hard.term} and a vote for ${hard.vote}, and had ${had}`,
        );
      }
      const termAt = (index: number): number => {
        if (index < base.index) return oracle.committed[index] ?? 0;
        return terms.findLast(({ first }) => first <= index)?.term ?? base.term;
      };
      const end = durableTerms.length - 1;
      // Comparing the last entry is enough, by the log matching property. The log may also include writes
      // that were in flight.
      if (last < end || termAt(end) !== durableTerms[end]) {
        const what = `entries up to ${end} of term ${durableTerms[end]}, and comes back with ${last}, of term ${termAt(end)} there`;
        if (!overwritten(node)) oracle.violate(name, `${node} had on disk ${what}`);
      }
    },
    wrote: (node, { hardState }) => {
      if (hardState !== undefined) judge(node, hardState);
    },
    reset: (node) => judge(node, oracle.mirror(node).hard),
  };
  function judge(node: string, hardState: HardState): void {
    const { durableHard } = oracle.mirror(node);
    if (hardState.term < durableHard.term)
      oracle.violate(name, `${node} writes term ${hardState.term} over ${durableHard.term}`);
    const { term, vote } = durableHard;
    if (hardState.term === term && vote !== null && hardState.vote !== vote)
      oracle.violate(
        name,
        `${node} writes a vote for ${hardState.vote} over one for ${vote}, in term ${term}`,
      );
  }
  /**
   * Returns true if the log may have been overwritten. A write that was in flight at the crash, or was
   * rejected just before, may have truncated the log.
   */
  function overwritten(node: string): boolean {
    const { terms, refusedTerms, durableTerms } = oracle.mirror(node);
    return [terms, refusedTerms ?? terms].some((submitted) =>
      durableTerms.some((term, index) => submitted[index] !== term),
    );
  }
};
