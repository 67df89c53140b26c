import type { WatchMaker } from '../observe/watch.ts';

/** Until what is told late has been noticed, in milliseconds. */
const LIMIT_MS = 2_000;

/**
 * Readiness, by which clients are sent to a node, is true both ways. A ready node has a leader. A node is ready once its
 * leader has committed an entry of its own term, and the node has applied all that is committed.
 */
export const readyIsTrue: WatchMaker = (truth) => {
  const name = 'who is ready says so';
  /** By node: what is wrong, and since when. */
  const wrong = new Map<string, { readonly what: string; readonly since: number }>();
  return {
    name,
    stands: (node, { leader, applied, trouble, term }, _sound, ready) => {
      // What its leader commits while a node catches up is to be caught up with as well. One that is gone says nothing of that.
      const committed = leader === null ? undefined : truth.claims.get(leader);
      const isReady =
        committed !== undefined && applied.index >= committed && truth.committed[committed] === term;
      const isWrong = ready !== null && trouble === null && (ready ? leader === null : isReady);
      const what = `${ready ? 'ready' : 'not ready'}, and its leader is ${leader}, of term ${term}`;
      const before = wrong.get(node);
      if (!isWrong) wrong.delete(node);
      else if (before?.what !== what) wrong.set(node, { what, since: truth.now });
      else if (truth.now - before.since > LIMIT_MS)
        truth.violate(name, `${node} is ${what} since ${before.since} ms`);
    },
    ended: (node) => {
      wrong.delete(node);
    },
  };
};
