import type { CheckerFactory } from '../observe/checker.ts';

/** The commit index never decreases during the life of a process. */
export const commitNeverGoesBack: CheckerFactory = (oracle) => {
  const name = 'the commit index never goes back';
  const reported = new Map<string, { term: number; commit: number }>();
  return {
    name,
    sent: ({ from, body }) => {
      if (body.type !== 'heartbeat') return;
      const before = reported.get(from);
      reported.set(from, { term: body.term, commit: body.leaderCommit });
      if (before !== undefined && body.leaderCommit < before.commit) {
        oracle.violate(
          name,
          `${from} had committed up to ${before.commit}, but announces ${body.leaderCommit}`,
        );
      }
    },
    ended: (node) => {
      reported.delete(node);
    },
  };
};
