import type { Configuration, Member } from '@smalti/core';
import { keyOf } from '@smalti/core/internal';
import type { CheckerFactory } from '../observe/checker.ts';

/**
 * How long a leader may rely on a reported clock reading, since processes can pause and messages can be late.
 */
const MAX_READING_AGE_MS = 15_000;
/**
 * Entries are timestamped before they are written, and a slow disk delays them. The simulated clock errors
 * are minutes long, so this slack cannot hide one.
 */
const MAX_WRITE_DELAY_MS = 10_000;

interface ClockReport {
  readonly at: number;
  /** How far the wall clock is ahead of simulation time. */
  readonly ahead: number;
}

/**
 * Group time may jump ahead only to a time that the clocks of a majority of voters have reached. That
 * majority must include the leader. Otherwise it advances no faster than real time.
 */
export const timeJumpsNeedQuorum: CheckerFactory = (oracle) => {
  const name = 'one wrong clock does not move group time';
  /** The reported clock readings by incarnation, newest last. */
  const reported = new Map<string, ClockReport[]>();
  /**
   * The furthest that group time has ever been ahead of simulation time. A node that has seen such a group
   * time remembers it, whatever is written later.
   */
  let max = Number.NEGATIVE_INFINITY;
  /** Returns the readings of an incarnation that are still valid. */
  const reportsOf = (key: string): ClockReport[] => {
    const all = reported.get(key) ?? [];
    reported.set(key, all);
    const oldest = oracle.now - MAX_READING_AGE_MS;
    while (all[0] !== undefined && all[0].at <= oldest) all.shift();
    return all;
  };
  const aheadOf = (key: string): number =>
    reportsOf(key).reduce((max, { ahead }) => Math.max(max, ahead), Number.NEGATIVE_INFINITY);
  /**
   * Returns the largest clock offset that enough other voters have reached to form a majority together with
   * the leader.
   */
  const reached = (members: readonly Member[], leader: string): number => {
    if (members.length === 0) return Number.POSITIVE_INFINITY;
    const others = members.map(keyOf).filter((key) => key !== leader);
    const needed = Math.floor(members.length / 2) + (others.length === members.length ? 1 : 0);
    return needed === 0
      ? Number.POSITIVE_INFINITY
      : (others.map(aheadOf).sort((a, b) => b - a)[needed - 1] ?? 0);
  };
  const majority = ({ voters, outgoing }: Configuration, leader: string): number =>
    Math.min(reached(voters, leader), reached(outgoing, leader));
  return {
    name,
    sent: ({ from, body }) => {
      if (!('clock' in body) || body.clock === undefined) return;
      const { key } = oracle.mirror(from);
      if (key === null) return;
      reportsOf(key).push({ at: oracle.now, ahead: body.clock - oracle.now });
    },
    wrote: (node, { entries = [] }) => {
      const mirror = oracle.mirror(node);
      const { key, hard, configuration } = mirror;
      if (key === null || configuration === null || !oracle.isLeader(node)) return;
      for (const { index, term, stamp } of entries) {
        const ahead = stamp - oracle.now;
        // The genesis entry has no timestamp.
        if (term !== hard.term || stamp === 0 || ahead <= max) continue;
        // A configuration entry is timestamped before that configuration takes effect.
        const before = mirror.configurationAt(index - 1) ?? configuration;
        const may = Math.max(max, majority(before, key), majority(configuration, key)) + MAX_WRITE_DELAY_MS;
        if (max > Number.NEGATIVE_INFINITY && ahead > may) {
          const others = Math.floor(oracle.now + may);
          oracle.violate(
            name,
            `${node} writes entry ${index} of ${stamp} ms, and others are at ${others} ms`,
          );
        }
        max = ahead;
      }
    },
  };
};
