import { keyOf, membersOf } from '@smalti/core/internal';
import type { GroupStatus } from '@smalti/raft';
import type { CheckerFactory } from '../observe/checker.ts';

/**
 * How long a lagging follower may make no progress, in milliseconds. There is one limit for replication and
 * one for a sync session. The limits allow for a restarted node, which waits 1.5 s for confirmation that its
 * old process is gone, and redials within another 2 s.
 */
const MAX_STALL_MS = 6_000;
const MAX_SYNC_STALL_MS = 12_000;

/** Returns a value that changes whenever the node makes progress, by replication or by a sync session. */
function progressKey({ committed, log, sync, checkpoints }: GroupStatus): string {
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
 * A lagging member catches up without a change of leader, as long as its link to the leader, its state
 * machine and its disk work.
 */
export const followersMakeProgress: CheckerFactory = (oracle) => {
  const name = 'a follower makes progress';
  /** The nodes that believe they lead. A leader that loses contact with its majority steps down. */
  const leading = new Set<string>();
  const last = new Map<string, { readonly step: string; readonly of: number; readonly since: number }>();
  return {
    name,
    statusPolled: (node, status, sound) => {
      const { term, committed, sync, role } = status;
      if (role === 'leader') leading.add(node);
      else leading.delete(node);
      const leader = oracle.leaders.get(Math.max(0, ...oracle.leaders.keys()));
      if (leader === undefined || leader === node) {
        last.delete(node);
        return;
      }
      const { key } = oracle.mirror(node);
      const { configuration } = oracle.mirror(leader);
      const of = oracle.commitIndexes.get(leader) ?? 0;
      const since = sound.between(node, leader);
      const isNamed = configuration !== null && membersOf(configuration).some((each) => keyOf(each) === key);
      const isDue = isNamed && since <= oracle.now && leading.has(leader) && committed.index < of;
      const step = `${progressKey(status)} ${oracle.mirror(leader).hard.term}`;
      const before = last.get(node);
      if (!isDue || (sync?.session != null && !sound.isHonest)) last.delete(node);
      else if (before?.step !== step) last.set(node, { step, of, since: oracle.now });
      else if (
        oracle.now - Math.max(before.since, since) >
        (sync?.session == null ? MAX_STALL_MS : MAX_SYNC_STALL_MS)
      ) {
        const what = `${node} has committed ${committed.index} in term ${term}, and ${leader} ${before.of}`;
        oracle.violate(name, `${what}: it has made no progress since ${before.since} ms`);
      }
    },
    ended: (node) => {
      leading.delete(node);
      last.delete(node);
    },
  };
};
