import type { CheckerFactory } from '../observe/checker.ts';

/** Raft figure 3: a leader never overwrites or deletes entries of its own log. */
export const leaderAppendsOnly: CheckerFactory = (oracle) => ({
  name: 'a leader only appends',
  wrote: (node, { truncateFrom }, before) => {
    if (truncateFrom === undefined || truncateFrom > before || !oracle.isLeader(node)) return;
    const { hard } = oracle.mirror(node);
    oracle.violate(
      'a leader only appends',
      `${node} leads term ${hard.term} and truncated its log from ${truncateFrom}`,
    );
  },
});
