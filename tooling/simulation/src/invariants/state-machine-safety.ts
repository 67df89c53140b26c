import type { CheckerFactory } from '../observe/checker.ts';

/**
 * Raft figure 3, state machine safety, for all kinds of entry: once any node considers an entry committed,
 * all nodes agree on that entry.
 */
export const stateMachineSafety: CheckerFactory = (oracle) => ({
  name: 'state machine safety',
  commitSeen: (node, index) => {
    const { terms } = oracle.mirror(node);
    const from = (oracle.commitIndexes.get(node) ?? 0) + 1;
    for (let i = from; i <= index; i++) {
      const agreed = oracle.committed[i];
      if (terms[i] === undefined) {
        oracle.violate('state machine safety', `${node} considers entry ${i} committed but does not have it`);
        return;
      }
      if (agreed === undefined || terms[i] === agreed) continue;
      const both = `of term ${terms[i]}, and others of term ${agreed}`;
      oracle.violate('state machine safety', `${node} considers entry ${i} ${both} committed`);
      return;
    }
  },
});
