import type { WatchMaker } from '../observe/watch.ts';

/** When everything has been answered and everybody has everything, nothing is in use any more that is bounded or lent. */
export const nothingIsLeftOver: WatchMaker = (truth) => {
  const name = 'at rest nothing is in use';
  return {
    name,
    rests: (node, { status, leases }) => {
      const { pending, members, sync, checkpoints } = status;
      // Checkpoints are due at any time: their marker may be on its way.
      const inflight = members.reduce(
        (sum, { inflightBytes, lag }) => sum + (lag === 0 ? (inflightBytes ?? 0) : 0),
        0,
      );
      // What a session has taken is left to lapse, for the next one, and what is cut again by now takes one.
      const lapses = (sync?.totals.sessions ?? 0) > 0 || checkpoints?.cutting != null;
      const inUse = {
        'commands that wait': pending.commands,
        'bytes of commands': pending.commandBytes,
        'reads that wait': pending.reads,
        'bytes under way to followers': inflight,
        sessions: sync?.session == null ? 0 : 1,
        'leases of its store': lapses
          ? 0
          : Math.max(0, leases - truth.leases.mayBeOf(node, truth.now).length),
      };
      for (const [what, count] of Object.entries(inUse))
        if (count !== 0) truth.violate(name, `${node} is at rest, and has ${what}: ${count}`);
    },
  };
};
