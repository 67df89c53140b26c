import { type Configuration, EntryKind, type Index, type MemberKey } from '@smalti/core';
import { decodeConfiguration, encodeConfiguration, keyOf, membersOf } from '@smalti/core/internal';
import { handOver } from '../elections/election.ts';
import { beginTransfer, isHealthy, isResponsive } from '../elections/transfer.ts';
import type { Removed } from '../messages.ts';
import { nextStamp, stageEntries } from '../persistence.ts';
import { describeLag, keepsUp } from '../replication/lag.ts';
import { broadcastAppends, broadcastCommit, trackedPeers, trackPeer } from '../replication/replication.ts';
import { type Core, emitLogLine, isRemoved, isSelfVoter, removalOverridesLog, send } from '../state/core.ts';
import { hasQuorum, isObserver, isVoter } from '../state/quorum.ts';
import { refuseAmbiguousId, refuseDuplicateId } from './duplicate-ids.ts';
import { refuseOutdatedJoin } from './join-request.ts';
import {
  type ChangeRefusal,
  type ConfigurationChange,
  computeTargetConfiguration,
  enterJoint,
  isJoint,
  leaveJoint,
  sameMembership,
} from './membership.ts';

/*
 * Membership changes through the log (Raft §6, Thesis §4). A change of voters goes through a joint
 * configuration, which the leader automatically replaces with the final one once the joint configuration is
 * committed. Only one change is in progress at a time, and none starts before the leader has committed an
 * entry of its own term.
 */

/**
 * Starts a membership change. Returns a refusal or the index of the configuration entry, which is the current
 * configuration's index if nothing changes. `asOf` is set if a node asks for its own addition; see
 * `join-request.ts`.
 */
export function beginChange(
  core: Core,
  changes: readonly ConfigurationChange[],
  force: boolean,
  asOf?: Index,
): ChangeRefusal | Index {
  if (core.role !== 'leader') return { reason: 'not-leader', text: 'this node is not the leader' };
  if (core.transfer !== null) {
    return { reason: 'transferring', text: 'a leadership transfer is in progress' };
  }
  if (core.commit < core.termStart) {
    return { reason: 'not-ready', text: 'the leader has not committed an entry in its term yet' };
  }
  const { configuration, configurationIndex } = core.log;
  const target = computeTargetConfiguration(
    isJoint(configuration) ? leaveJoint(configuration) : configuration,
    changes,
  );
  if ('reason' in target) return target;
  const nothing = !isJoint(configuration) && sameMembership(configuration, target);
  if (nothing && configurationIndex <= core.commit) return configurationIndex;
  if (isJoint(configuration) || configurationIndex > core.commit) {
    return { reason: 'pending', text: 'another membership change is in progress' };
  }
  const late = asOf === undefined ? null : refuseStaleJoin(core, changes, asOf);
  if (late !== null) return late;
  const unfit = refuseInvalidChange(configuration, target);
  if (unfit !== null) return unfit;
  const refusal = force
    ? null
    : (refuseAmbiguousId(core, changes) ??
      refuseRiskyChange(core, configuration, target) ??
      transferIfDemoted(core, target));
  if (refusal !== null) return refusal;
  appendConfiguration(core, enterJoint(configuration, target));
  return core.log.configurationIndex;
}

/**
 * Refuses a node's request to be added if the request is outdated, or if a running member has the same id.
 */
function refuseStaleJoin(
  core: Core,
  changes: readonly ConfigurationChange[],
  asOf: Index,
): ChangeRefusal | null {
  for (const wanted of changes) {
    if (wanted.type !== 'add') continue;
    const refusal =
      refuseOutdatedJoin(core.log, wanted.member, asOf) ?? refuseDuplicateId(core, wanted.member);
    if (refusal !== null) return refusal;
  }
  return null;
}

/** Refuses changes that are invalid even with `force`. */
function refuseInvalidChange(from: Configuration, target: Configuration): ChangeRefusal | null {
  const known = new Set(membersOf(from).map(keyOf));
  const stranger = target.voters.find((member) => !known.has(keyOf(member)));
  if (stranger !== undefined) {
    // A new voter must be a learner first. Otherwise an existing voter that lost this configuration entry
    // would not know that it needs the new voter's vote.
    return { reason: 'not-a-member', text: `${stranger.id} must be a learner before it becomes a voter` };
  }
  try {
    decodeConfiguration(encodeConfiguration(enterJoint(from, target)));
    return null;
  } catch (error) {
    return { reason: 'invalid', text: `invalid membership: ${(error as Error).message}` };
  }
}

/** Refuses changes that would stall the group immediately. */
function refuseRiskyChange(core: Core, from: Configuration, target: Configuration): ChangeRefusal | null {
  for (const member of target.voters) {
    const key = keyOf(member);
    if (isVoter(from, key) || key === core.options.self) continue;
    if (core.stalled.has(key))
      return { reason: 'not-caught-up', text: `${member.id} is stalled, and cannot become a voter` };
    if (!keepsUp(core, key)) {
      const text = `${member.id} is too far behind to become a voter: ${describeLag(core, key)}`;
      return { reason: 'not-caught-up', text };
    }
  }
  // A group without a healthy quorum may need a change to end its stall, and loses nothing if its healthy
  // voters stay.
  const needsHealthyQuorum =
    hasQuorum(from, (key) => isHealthy(core, key)) ||
    from.voters.map(keyOf).some((key) => isHealthy(core, key) && !isVoter(target, key));
  const isUp = /* mark: stalled-voter-is-down */ needsHealthyQuorum ? isHealthy : isResponsive;
  if (hasQuorum(target, (key) => isUp(core, key))) return refuseIfQuorumStalls(core, target);
  const down = target.voters.filter((member) => !isUp(core, keyOf(member)));
  const states = new Set(down.map((member) => (core.stalled.has(keyOf(member)) ? 'stalled' : 'unreachable')));
  const text = `of ${target.voters.length} voters, ${down.map(({ id }) => id).join(', ')} would be ${[...states].join(' or ')}: there would be no quorum`;
  return { reason: 'quorum-at-risk', text };
}

/**
 * Delays a change whose quorum needs a voter that has stopped acknowledging entries. That voter may not have
 * reported its stall yet, or may run a release that never does.
 */
function refuseIfQuorumStalls(core: Core, target: Configuration): ChangeRefusal | null {
  const hasStopped = (key: MemberKey): boolean => {
    const progress = core.peers.get(key);
    if (progress === undefined || progress.match >= core.commit) return false;
    // A rising match index proves nothing in these cases: a catch-up holds new entries back, and a new leader
    // also learns of old ones.
    if (progress.mode === 'catch-up' || progress.match < core.termStart) return true;
    return core.now >= progress.matchedAt + core.options.electionMinMs;
  };
  if (hasQuorum(target, (key) => isResponsive(core, key) && !hasStopped(key))) return null;
  const ids = target.voters.filter((member) => hasStopped(keyOf(member))).map(({ id }) => id);
  const text = `the quorum would need ${ids.join(', ')}, whose log is behind and is not taking new entries: check the disk, or wait for the catch-up`;
  return { reason: 'not-caught-up', text };
}

/**
 * If the change removes the leader's vote, starts a leadership transfer. The request is then retried on the
 * new leader.
 */
function transferIfDemoted(core: Core, target: Configuration): ChangeRefusal | null {
  if (isVoter(target, core.options.self)) return null;
  const stays = (key: MemberKey): boolean => isVoter(target, key);
  const refusal = beginTransfer(core, null, stays);
  return refusal === null
    ? { reason: 'leader-leaves', text: 'the leader would lose its vote, so it transfers leadership first' }
    : { reason: 'no-successor', text: `the leader would lose its vote, and ${refusal}` };
}

function appendConfiguration(core: Core, configuration: Configuration): void {
  const draft = { kind: EntryKind.configuration, payload: encodeConfiguration(configuration) };
  const stamp = nextStamp(core);
  const first = (core.log.last.index + 1) as Index;
  stageEntries(core, core.options.framer.seal([draft], first, core.term, stamp));
  trackNewMembers(core);
  broadcastAppends(core);
}

/**
 * Starts replicating to every member of the new configuration. Removed members are dropped once that
 * configuration is committed.
 */
function trackNewMembers(core: Core): void {
  for (const key of trackedPeers(core)) if (!core.peers.has(key)) trackPeer(core, key);
  for (const [key, progress] of core.peers) progress.isObserver = isObserver(core.log.configuration, key);
}

/** Acts on the commit of the newest configuration, once per configuration. Called at the end of each step. */
export function handleConfigurationCommit(core: Core): void {
  const { configuration, configurationIndex } = core.log;
  if (core.role !== 'leader' || core.handledConfigurationIndex === configurationIndex) return;
  if (configurationIndex > core.commit || core.commit < core.termStart) return;
  // A successor needs the whole log, so the log must not grow until the transfer has ended.
  if (isJoint(configuration) && core.transfer !== null) return;
  core.handledConfigurationIndex = configurationIndex;
  if (isJoint(configuration)) {
    appendConfiguration(core, leaveJoint(configuration));
    return;
  }
  const stays = trackedPeers(core);
  for (const key of [...core.peers.keys()]) {
    if (stays.has(key)) continue;
    core.peers.delete(key);
    if (core.bonded.has(key)) sendRemoval(core, key);
  }
  if (isSelfVoter(core)) return;
  // Announce the commit index before this leader steps down, so that the next leader need not commit the
  // change again.
  broadcastCommit(core, true);
  handOver(core, 'it is no longer a voter');
}

/**
 * Sends a removal notice to connected non-members, which may have missed their removal. Called periodically.
 */
export function notifyRemoved(core: Core): void {
  if (core.handledConfigurationIndex !== core.log.configurationIndex) return;
  for (const key of core.bonded.keys()) if (!core.peers.has(key)) sendRemoval(core, key);
}

function sendRemoval(core: Core, to: MemberKey): void {
  send(core, to, { type: 'removed', term: core.term, at: core.log.configurationIndex });
}

/**
 * Handles a removal notice. A node accepts it only if its own addition was committed. Any other node is
 * asking to be added, and could be added after it has stopped, so it relies on the leader's reply to that
 * request instead.
 */
export function handleRemoved(core: Core, { term, at }: Removed): void {
  const { log, options } = core;
  core.removalNoticeIndex = at;
  // A restart can lower the commit index, but a leader appends a configuration only after the previous one is
  // committed.
  const committed = Math.min(at, Math.max(core.commit, log.configurationIndex - 1)) as Index;
  if (!removalOverridesLog({ at, term }, log) || !log.wasEverMember(options.self, committed)) return;
  const known = isRemoved(core);
  core.removed = { at: Math.max(at, core.removed?.at ?? 0) as Index, term };
  if (known) return;
  emitLogLine(core, 'info', `this node was removed from the group by entry ${at}`);
  core.effects.push({ type: 'removed', at });
}
