import type { Configuration } from '@smalti/core';
import { memberId } from '@smalti/core/internal';
import type { CheckerFactory, HealthySince } from '../observe/checker.ts';
import { formatConfiguration, isMajority } from '../observe/configurations.ts';

/** The time allowed until the joint configuration commits, in milliseconds: many round trips. */
const MAX_COMMIT_MS = 2_000;
/**
 * The time allowed for leaving a joint configuration once it is committed. Only a failed leadership transfer
 * can delay that.
 */
const MAX_LEAVE_MS = 1_000;

/**
 * A joint configuration is transient (Raft §6). A stable leader must leave it once the joint entry is
 * committed. The leader must also leave it once a majority of both sets has been reachable for long enough,
 * provided that no sync provider has sent false responses.
 */
export const jointConsensusEnds: CheckerFactory = (oracle) => {
  const name = 'joint configurations are left in time';
  /**
   * For each leader: its joint configuration, and the time since which the leader has been free to leave that
   * configuration.
   */
  const open = new Map<string, { readonly at: string; readonly since: number }>();
  return {
    name,
    statusPolled: (node, { role, term }, sound) => {
      const mirror = oracle.mirror(node);
      const newest = mirror.configurations.at(-1);
      if (role !== 'leader' || newest === undefined || newest.configuration.outgoing.length === 0) {
        open.delete(node);
        return;
      }
      const { configuration, index } = newest;
      const claimed = oracle.commitIndexes.get(node) ?? 0;
      const isCommitted = claimed >= index && mirror.terms[claimed] === term;
      // Voters that lack committed entries fetch them from other peers, and acknowledge nothing until then.
      const mayCommit = sound.isHonest && reaches(node, configuration, sound);
      const isFree = sound.ofNode(node) <= oracle.now && (isCommitted || mayCommit);
      const at = `${index} ${newest.term} ${term} ${isCommitted}`;
      const before = open.get(node);
      if (!isFree) open.delete(node);
      else if (before?.at !== at) open.set(node, { at, since: oracle.now });
      else if (
        oracle.now - Math.max(before.since, sound.ofNode(node)) >
        (isCommitted ? MAX_LEAVE_MS : MAX_COMMIT_MS)
      ) {
        const what = `${node} leads term ${term} with ${formatConfiguration(configuration)}, of entry ${index}`;
        oracle.violate(name, `${what}, and has not left it since ${before.since} ms`);
      }
    },
    ended: (node) => {
      open.delete(node);
    },
  };

  function reaches(node: string, configuration: Configuration, sound: HealthySince): boolean {
    return isMajority(configuration, (key) => {
      const id = memberId(key);
      return oracle.mirror(id).key === key && (id === node || sound.between(node, id) <= oracle.now);
    });
  }
};
