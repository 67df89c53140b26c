import { keyOf, membersOf } from '@smalti/core';
import type { GroupStatus } from '@smalti/raft';
import type { WatchMaker } from '../observe/watch.ts';

/**
 * How long a follower may be behind without a step ahead, in milliseconds: by the log, and by a session. One that has come back
 * waits until its old process is known to be gone, which is asked for a second and a half, and dials again within two more.
 */
const LIMIT_MS = 6_000;
const SESSION_MS = 12_000;

/** What changes when a node gets ahead, by the log or by a session that catches up. */
function stepOf({ committed, log, sync, checkpoints }: GroupStatus): string {
  const session = sync?.session ?? null;
  const { bytesDone, mostHeldBytes } = session?.progress ?? {};
  const cut = checkpoints?.cutting?.bytes;
  return [
    committed.index,
    log.last,
    log.first,
    session?.verified.index,
    bytesDone,
    mostHeldBytes,
    cut,
  ].join();
}

/**
 * A member that lacks something gets it while its leader stays, if the line between them, its machine and its disk work: it
 * does not take another leader.
 */
export const followersMakeProgress: WatchMaker = (truth) => {
  const name = 'a follower makes progress';
  /** Who leads as far as it knows: one that hears no majority any more has ceased to. */
  const leading = new Set<string>();
  const last = new Map<string, { readonly step: string; readonly of: number; readonly since: number }>();
  return {
    name,
    stands: (node, status, sound) => {
      const { term, committed, sync, role } = status;
      if (role === 'leader') leading.add(node);
      else leading.delete(node);
      const leader = truth.leaders.get(Math.max(0, ...truth.leaders.keys()));
      if (leader === undefined || leader === node) {
        last.delete(node);
        return;
      }
      const { key } = truth.mirror(node);
      const { configuration } = truth.mirror(leader);
      const of = truth.claims.get(leader) ?? 0;
      const since = sound.between(node, leader);
      const isNamed = configuration !== null && membersOf(configuration).some((each) => keyOf(each) === key);
      const isDue = isNamed && since <= truth.now && leading.has(leader) && committed.index < of;
      const step = `${stepOf(status)} ${truth.mirror(leader).hard.term}`;
      const before = last.get(node);
      if (!isDue || (sync?.session != null && !sound.isHonest)) last.delete(node);
      else if (before?.step !== step) last.set(node, { step, of, since: truth.now });
      else if (truth.now - Math.max(before.since, since) > (sync?.session == null ? LIMIT_MS : SESSION_MS)) {
        const what = `${node} has committed ${committed.index} in term ${term}, and ${leader} ${before.of}`;
        truth.violate(name, `${what}: it has made no progress since ${before.since} ms`);
      }
    },
    ended: (node) => {
      leading.delete(node);
      last.delete(node);
    },
  };
};
