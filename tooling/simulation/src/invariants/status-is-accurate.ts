import { keyOf, membersOf } from '@smalti/core/internal';
import type { GroupStatus } from '@smalti/raft';
import type { CheckerFactory } from '../observe/checker.ts';
import { isVoter } from '../observe/configurations.ts';

/** How long a node may take to notice that its disk is full or has space again, in milliseconds. */
const MAX_DETECTION_MS = 3_000;

/** A node's status matches what the simulator observes. */
export const statusIsAccurate: CheckerFactory = (oracle) => {
  const name = 'the status of a node is accurate';
  /** The last entry applied by each process's state machine. */
  const applied = new Map<string, number>();
  /** For each node, the time since which its log has rejected all writes for lack of space. */
  const full = new Map<string, number>();
  return {
    name,
    applying: (node, index) => {
      applied.set(node, index);
    },
    // After its state is repaired, a node applies its log again.
    restored: (node, _values, trail) => {
      applied.set(node, trail.last);
    },
    persisted: (node) => {
      full.delete(node);
    },
    spaceFreed: (node) => {
      full.delete(node);
    },
    outOfSpace: (node) => {
      if (!full.has(node)) full.set(node, oracle.now);
    },
    ended: (node) => {
      applied.delete(node);
      full.delete(node);
    },
    statusPolled: (node, status) => {
      const wrong = findMismatch(node, status);
      if (wrong !== null) oracle.violate(name, `the status of ${node} claims: ${wrong}`);
    },
  };

  /** Describes what is wrong in the status, or returns null. */
  function findMismatch(node: string, status: GroupStatus): string | null {
    const mirror = oracle.mirror(node);
    const { role, term, leader, committed, log, trouble } = status;
    const { key, configuration } = mirror;
    if (role === 'blank' || key === null || configuration === null) return null;
    const leads = oracle.leaders.get(term);
    if (`${status.id}@${status.incarnation}` !== key) return `it is ${status.id}@${status.incarnation}`;
    if (role === 'leader' && leads !== node) return `it leads term ${term}, which ${leads ?? 'nobody'} leads`;
    if (role === 'leader' && leader !== node) return `it leads, but its leader is ${leader}`;
    if (leader !== null && leader !== leads)
      return `${leader} leads term ${term}, and ${leads ?? 'nobody'} does`;
    if (term < mirror.durableHard.term)
      return `its term is ${term}, but ${mirror.durableHard.term} is on its disk`;
    if (committed.index > 0 && (oracle.committed[committed.index] ?? committed.term) !== committed.term)
      return `entry ${committed.index} of term ${committed.term} is committed, but that entry has another term`;
    if (committed.index < (oracle.commitIndexes.get(node) ?? 0))
      return `${committed.index} is committed, but it has announced ${oracle.commitIndexes.get(node)}`;
    if (status.applied.index > committed.index)
      return `${status.applied.index} is applied, and ${committed.index} committed`;
    if (status.applied.index < (applied.get(node) ?? 0))
      return `${status.applied.index} is applied, but its machine has applied ${applied.get(node)}`;
    if (log.first !== mirror.base.index + 1)
      return `its log begins with ${log.first}, not ${mirror.base.index + 1}`;
    if (log.last !== mirror.last && !full.has(node)) return `its log ends at ${log.last}, not ${mirror.last}`;
    const members = membersOf(configuration).map(keyOf).sort().join();
    const reported = status.members.map(({ id, incarnation }) => `${id}@${incarnation}`).sort();
    if (reported.join() !== members && !full.has(node))
      return `members are ${reported.join()}, not ${members}`;
    if (status.voter !== isVoter(configuration, key) && !full.has(node))
      return `it is ${status.voter ? 'a' : 'no'} voter`;
    const newest = oracle.supportedVersions.get(node);
    if (status.machineVersion.newest !== newest)
      return `its program supports ${status.machineVersion.newest}, not ${newest}`;
    const since = full.get(node) ?? Number.POSITIVE_INFINITY;
    if (trouble === null && oracle.now - since > MAX_DETECTION_MS)
      return `nothing is wrong, but its log has had no space since ${since} ms`;
    return null;
  }
};
