import type { CheckerFactory } from '../observe/checker.ts';

/**
 * Once all requests are answered and all nodes have caught up, no bounded or leased resource is still in use.
 */
export const noResourceLeaks: CheckerFactory = (oracle) => {
  const name = 'an idle node holds no resources';
  return {
    name,
    runEnded: (node, { status, leases }) => {
      const { pending, members, sync, checkpoints } = status;
      // A checkpoint can become due at any time, so its marker entry may be in flight.
      const inflight = members.reduce(
        (sum, { inflightBytes, lag }) => sum + (lag === 0 ? (inflightBytes ?? 0) : 0),
        0,
      );
      // Two kinds of checkpoint lease may remain. A sync session's lease is left to expire so that the next
      // session can use it. A checkpoint that is being created also holds a lease.
      const lapses = (sync?.totals.sessions ?? 0) > 0 || checkpoints?.cutting != null;
      const inUse = {
        'commands that wait': pending.commands,
        'bytes of commands': pending.commandBytes,
        'reads that wait': pending.reads,
        'bytes in flight to followers': inflight,
        sessions: sync?.session == null ? 0 : 1,
        'leases of its store': lapses
          ? 0
          : Math.max(0, leases - oracle.leases.possiblyHeldBy(node, oracle.now).length),
      };
      for (const [what, count] of Object.entries(inUse))
        if (count !== 0) oracle.violate(name, `${node} is idle, but has ${what}: ${count}`);
    },
  };
};
