import { type Configuration, keyOf, type Member } from '@smalti/core';
import type { WatchMaker } from '../observe/watch.ts';

/** For so long a leader may go by what it was told of a clock: a process may be paused, and messages be late. */
const HEARD_MS = 15_000;
/** Entries have their stamps before they are written, and a slow disk makes them wait. Clocks are wrong by minutes here. */
const WAITED_MS = 10_000;

interface Told {
  readonly at: number;
  /** What the wall clock has more than the time of the run. */
  readonly ahead: number;
}

/**
 * Group time jumps ahead only to where the clocks of others have got as well: with that of the leader, those of a majority
 * of the voters. Otherwise it goes no faster than time does.
 */
export const oneClockMovesNothing: WatchMaker = (truth) => {
  const name = 'one clock moves nothing';
  /** By directory, the newest last. */
  const told = new Map<string, Told[]>();
  /** What group time ever had more than the time of the run: who has seen that remembers it, whatever others write later. */
  let most = Number.NEGATIVE_INFINITY;
  /** What counts still of what a directory has told. */
  const toldBy = (key: string): Told[] => {
    const all = told.get(key) ?? [];
    told.set(key, all);
    const oldest = truth.now - HEARD_MS;
    while (all[0] !== undefined && all[0].at <= oldest) all.shift();
    return all;
  };
  const aheadOf = (key: string): number =>
    toldBy(key).reduce((most, { ahead }) => Math.max(most, ahead), Number.NEGATIVE_INFINITY);
  /** What as many others have reached as are a majority together with the leader. */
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
      const { key } = truth.mirror(from);
      if (key === null) return;
      toldBy(key).push({ at: truth.now, ahead: body.clock - truth.now });
    },
    wrote: (node, { entries = [] }) => {
      const mirror = truth.mirror(node);
      const { key, hard, configuration } = mirror;
      if (key === null || configuration === null || !truth.isLeader(node)) return;
      for (const { index, term, stamp } of entries) {
        const ahead = stamp - truth.now;
        // The entry with which a cluster begins has no time.
        if (term !== hard.term || stamp === 0 || ahead <= most) continue;
        // What changes the members has its time before it is in force.
        const before = mirror.configurationAt(index - 1) ?? configuration;
        const may = Math.max(most, majority(before, key), majority(configuration, key)) + WAITED_MS;
        if (most > Number.NEGATIVE_INFINITY && ahead > may) {
          const others = Math.floor(truth.now + may);
          truth.violate(name, `${node} writes entry ${index} of ${stamp} ms, and others are at ${others} ms`);
        }
        most = ahead;
      }
    },
  };
};
