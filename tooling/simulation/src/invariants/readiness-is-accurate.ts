import type { CheckerFactory } from '../observe/checker.ts';

/** The time allowed for a late notification to take effect, in milliseconds. */
const MAX_LAG_MS = 2_000;

/**
 * Clients are routed by readiness, so it must have neither false positives nor false negatives. A ready node
 * has a leader. A node becomes ready once its leader has committed an entry of its own term and the node has
 * applied all committed entries.
 */
export const readinessIsAccurate: CheckerFactory = (oracle) => {
  const name = 'a ready node reports that it is ready';
  /** For each node whose reported readiness is currently wrong: what is wrong, and since when. */
  const wrong = new Map<string, { readonly what: string; readonly since: number }>();
  return {
    name,
    statusPolled: (node, { leader, applied, trouble, term }, _sound, ready) => {
      // A node must also catch up with what its leader commits in the meantime. A stopped leader has no known
      // commit index.
      const committed = leader === null ? undefined : oracle.commitIndexes.get(leader);
      const isReady =
        committed !== undefined && applied.index >= committed && oracle.committed[committed] === term;
      const isWrong = ready !== null && trouble === null && (ready ? leader === null : isReady);
      const what = `${ready ? 'ready' : 'not ready'}, and its leader is ${leader}, of term ${term}`;
      const before = wrong.get(node);
      if (!isWrong) wrong.delete(node);
      else if (before?.what !== what) wrong.set(node, { what, since: oracle.now });
      else if (oracle.now - before.since > MAX_LAG_MS)
        oracle.violate(name, `${node} is ${what} since ${before.since} ms`);
    },
    ended: (node) => {
      wrong.delete(node);
    },
  };
};
