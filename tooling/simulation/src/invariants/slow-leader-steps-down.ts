import type { CheckerFactory } from '../observe/checker.ts';

/**
 * A write is clearly slow if it takes at least `SLOW_WRITE_MS`. An acknowledgement is clearly fast if it
 * takes at most `FAST_ACK_FACTOR` of the write's duration.
 */
const SLOW_WRITE_MS = 240;
const FAST_ACK_FACTOR = 1 / 8;
/**
 * A leader may need two measurement windows to notice that it is slow. Each window spans five seconds and
 * five writes.
 */
const MAX_STREAK_MS = 12_000;
const MAX_STREAK_WRITES = 12;

interface Write {
  readonly at: number;
  readonly term: number;
  /** When each follower sent its acknowledgement. */
  readonly acks: Map<string, number>;
}

/**
 * Consecutive slow disk writes of a leader within one term, and the followers that acknowledged all of them
 * quickly.
 */
interface SlowWriteStreak {
  readonly since: number;
  readonly term: number;
  readonly writes: number;
  readonly fast: readonly string[];
}

/**
 * A leader whose disk stays much slower than those of all other voters transfers leadership, unless it did so
 * recently.
 */
export const slowLeaderStepsDown: CheckerFactory = (oracle) => {
  const name = 'a slow leader steps aside';
  /** The writes in flight of each leader, by their last index. */
  const writes = new Map<string, Map<number, Write>>();
  const streaks = new Map<string, SlowWriteStreak>();
  const hasTransferred = new Set<string>();
  return {
    name,
    wrote: (node, { entries = [] }) => {
      const last = entries.at(-1);
      if (last === undefined || oracle.leaders.get(last.term) !== node) return;
      const pending = writes.get(node) ?? new Map<number, Write>();
      writes.set(node, pending.set(last.index, { at: oracle.now, term: last.term, acks: new Map() }));
    },
    sent: ({ from, to, body }) => {
      if (body.type === 'timeout-now') hasTransferred.add(from);
      if (body.type !== 'append-reply') return;
      for (const [index, { acks }] of writes.get(to) ?? []) {
        if (body.match >= index && !acks.has(from)) acks.set(from, oracle.now);
      }
    },
    persisted: (node, { entries = [] }) => {
      const index = entries.at(-1)?.index ?? 0;
      const write = writes.get(node)?.get(index);
      if (write === undefined) return;
      writes.get(node)?.delete(index);
      const { at, term, acks } = write;
      const tookMs = oracle.now - at;
      const fast = [...acks]
        .filter(([, sentAt]) => sentAt - at <= tookMs * FAST_ACK_FACTOR)
        .map(([id]) => id);
      const last = streaks.get(node);
      const streak = last?.term === term ? last : { since: at, term, writes: 0, fast };
      const stillFast = fast.filter((id) => streak.fast.includes(id));
      if (tookMs < SLOW_WRITE_MS || stillFast.length === 0) streaks.delete(node);
      else streaks.set(node, { ...streak, writes: streak.writes + 1, fast: stillFast });
    },
    statusPolled: (node, { role, term, members }, sound) => {
      const streak = streaks.get(node);
      if (role !== 'leader' || streak?.term !== term || hasTransferred.has(node)) return;
      if (streak.writes <= MAX_STREAK_WRITES || oracle.now - streak.since <= MAX_STREAK_MS) return;
      const others = members.filter(({ id, role }) => id !== node && role !== 'learner');
      const isFast = (id: string): boolean =>
        streak.fast.includes(id) && Math.max(sound.ofLink(node, id), sound.ofNode(id)) <= streak.since;
      if (others.length < 2 || !others.every(({ id }) => isFast(id))) return;
      oracle.violate(
        name,
        `${node} still leads, and its disk has been the only slow one since ${streak.since} ms`,
      );
    },
    ended: (node) => {
      writes.delete(node);
      streaks.delete(node);
      hasTransferred.delete(node);
    },
  };
};
