import type { CheckerFactory } from '../observe/checker.ts';

/**
 * Raft §5.4.2: only a leader advances the commit index, and only to an entry of its own term. Other nodes
 * learn it from a leader.
 */
export const commitsOwnTerm: CheckerFactory = (oracle) => {
  const name = 'a leader commits by counting its own term only';
  let known = 0;
  const advance = (node: string, commit: number, leads: boolean): void => {
    if (commit <= known) return;
    const { terms, hard } = oracle.mirror(node);
    // The node may have advanced the commit index just before it stepped down.
    const found = oracle.leaders.get(terms[commit] ?? 0) === node;
    if (!leads && !found)
      oracle.violate(name, `${node} treats ${commit} as committed, but only ${known} was announced`);
    else if (leads && terms[commit] !== hard.term) {
      const what = `${node} leads term ${hard.term} and commits up to ${commit}, of term ${terms[commit]}`;
      oracle.violate(name, `${what}, where ${known} was known`);
    }
    known = commit;
  };
  return {
    name,
    sent: ({ from, body }) => {
      if (body.type === 'append') advance(from, body.commit, true);
      if (body.type === 'heartbeat' || body.type === 'catch-up') advance(from, body.leaderCommit, true);
    },
    wrote: (node, { hardState }) => {
      if (hardState !== undefined) advance(node, hardState.commit, oracle.isLeader(node));
    },
  };
};
