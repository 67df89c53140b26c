import { type Index, type MemberKey, ORIGIN, SmaltiError } from '@smalti/core';
import { keyOf, memberId, memberIncarnation, membersOf, NEWEST_ACTIVATION } from '@smalti/core/internal';
import { describeTerminations, versionsOf } from '@smalti/core-internal';
import { quarantinedError } from '../api/errors.ts';
import type { MemoryUse } from '../api/memory.ts';
import type { MachineFailureStatus } from '../api/skips.ts';
import type { GroupStatus, MemberStatus } from '../api/status.ts';
import { isVoter } from '../engine/state/quorum.ts';
import type { EngineView } from '../engine/view.ts';
import { describeLaggingReplacement } from '../status/lagging-replacement.ts';
import { describeStall } from '../status/stall-detector.ts';
import type { GroupComponents } from './components.ts';

/** The fields of a {@link GroupStatus} that a server reads for every frame to a client. */
export interface BriefStatus extends Pick<GroupStatus, 'applied' | 'stall'> {
  /** `isSettled` is false while the group's version is unknown to this node, or is about to rise. */
  readonly machineVersion: { readonly inForce: number; readonly isSettled: boolean };
  readonly checkpoints: { readonly diverged: string | null } | null;
}

export function collectBriefStatus(group: GroupComponents): Required<BriefStatus> {
  const { health, replica } = group;
  return {
    applied: group.applied(),
    stall: health.isEnded ? null : (replica?.stallDetector.stall ?? null),
    machineVersion: {
      inForce: replica?.applier.version.current ?? 1,
      isSettled: replica?.versionSwitch.isSettled ?? false,
    },
    checkpoints: replica?.checkpoints == null ? null : { diverged: replica.checkpoints.quarantineMessage },
  };
}

export function collectStatus(group: GroupComponents): GroupStatus {
  const { self, options, health, commands, reads, bonds, memory, ownCluster, replica, sync } = group;
  const { log, boot, machine, platform } = options;
  const view = group.consensus.view;
  const machineFailure = replica?.skips.failure ?? null;
  // A stopped or removed node reports no leader, whatever its last state was.
  const isOver = health.fault !== null || health.removalError !== null;
  const leader = view === null || isOver ? null : view.leader;
  const versionBlockers = (replica?.versionBlockers() ?? []).map(memberId);
  const activationBlockers = replica?.activator.blockers() ?? [];
  const role = view !== null && isOver ? 'follower' : view?.role;
  const processWarning = describeTerminations(platform.watchdog);
  const tooOld = group.nodeState.online ? null : health.tooOld;
  const brief = collectBriefStatus(group);
  return {
    id: memberId(self),
    incarnation: memberIncarnation(self),
    boot,
    group: ownCluster.group,
    cluster: ownCluster.genesisEntry?.genesis.cluster ?? null,
    role: role ?? 'blank',
    term: view?.term ?? log.hardState.term,
    leader: leader === null ? null : memberId(leader),
    committed: group.nodeState.position('committed'),
    applied: brief.applied,
    log: { first: (log.base.index + 1) as Index, last: view?.last.index ?? ORIGIN.index, bytes: log.bytes },
    members:
      view === null
        ? []
        : membersStatus(
            view,
            self,
            (key) => bonds.get(key) !== undefined,
            (key) => !health.isEnded && replica?.stalls.has(key) === true,
            (key) => group.presences.stateOf(key).loading === true,
            (key) => memory.useOf(key),
            platform.clock.now(),
          ),
    bonds: bonds.peers.map(({ id, incarnation, boot, address }) => ({ id, incarnation, boot, address })),
    founding: ownCluster.bootstrapStatus,
    refusals: bonds.refusals,
    voter: view !== null && isVoter(view.configuration, self),
    removed: group.shutdown.isRemoved,
    targetVoters: view?.configuration.extension?.targetVoters ?? null,
    unsafe: group.nodeState.online ? group.membership.readiness.reason : null,
    trouble: describeTrouble(group, machineFailure),
    ...(processWarning === null ? {} : { processWarning }),
    ...(tooOld === null ? {} : { tooOld: tooOld.message }),
    stall: brief.stall,
    doubt: view?.doubt ?? log.hardState.doubt,
    ageMs: group.ageMs(),
    clock: replica?.driver.clock ?? { groupTime: null, aheadMs: null },
    pending: { commands: commands.size, commandBytes: commands.bytes, reads: reads.size },
    sync: sync?.status() ?? null,
    checkpoints: replica?.checkpoints?.status() ?? null,
    machineVersion: {
      inForce: brief.machineVersion.inForce,
      newest: versionsOf(machine).newest,
      ...(versionBlockers.length === 0 ? {} : { blockedBy: versionBlockers }),
    },
    activation: {
      inForce: replica?.applier.activation ?? 0,
      newest: NEWEST_ACTIVATION,
      ...(activationBlockers.length === 0 ? {} : { blockedBy: activationBlockers }),
    },
    machineFailure,
    skipped: replica?.skips.skipped ?? [],
  };
}

function describeTrouble(group: GroupComponents, machineFailure: MachineFailureStatus | null): string | null {
  const { health, ownCluster } = group;
  const { view } = group.consensus;
  if (health.fault !== null) return health.fault.message;
  if (health.removalError !== null) return health.removalError.message;
  const divergence =
    group.replica?.checkpoints?.divergenceAlarm ?? group.options.checkpoints?.saver?.alarm ?? null;
  if (health.quarantineReason !== null)
    return [
      quarantinedError(health.quarantineReason, 'none').message,
      ...(divergence === null ? [] : [divergence]),
    ].join('; ');
  if (health.machineFailed) {
    const uncounted = describeNonMembership(group);
    const failed = describeMachineFailure(group, machineFailure, uncounted === null);
    return uncounted === null ? failed : `${uncounted}; and ${failed}`;
  }
  if (view === null) return `blank: ${ownCluster.bootstrapStatus?.why ?? describeJoinWait(group)}`;
  const { suspension, alarm } = ownCluster.foreignPeers;
  if (suspension !== null) return suspension;
  if (view.isDiskFull) return 'the disk is full';
  const failure = group.sync?.summary().failure ?? null;
  if (failure !== null) return `cannot catch up: ${failure.message}`;
  const doubt = describePossibleLogLoss(group);
  const cause = doubt ?? describeNonMembership(group);
  const replica = health.isEnded ? null : group.replica;
  const { stall = null, checkpointWaitsFor = null } = replica?.stallDetector ?? {};
  if (stall !== null) return cause === null ? describeStall(stall) : `${cause}; ${describeStall(stall)}`;
  const uncompacted =
    checkpointWaitsFor === null
      ? (replica?.checkpoints?.compactionWatch.trouble ?? null)
      : `its log is not compacted: it waits for ${checkpointWaitsFor}`;
  const acute = cause ?? replica?.commitWatch.trouble ?? replica?.crowding.trouble ?? view.slowness;
  const unreplaced = replica === null ? null : describeLaggingReplacement(view);
  return acute ?? alarm ?? divergence ?? unreplaced ?? uncompacted;
}

/** Describes what an uninitialized node is waiting for, when the node will not bootstrap a cluster itself. */
function describeJoinWait({ options, ownCluster: { missingOptions } }: GroupComponents): string {
  const { mayJoin, joinAddresses, cluster } = options;
  const text = 'does not belong to a cluster yet';
  const places = joinAddresses.join(', ');
  if (mayJoin && places !== '') return `${text}: no member has responded at ${places}`;
  if (missingOptions !== null) return `${text}: ${missingOptions}`;
  if (cluster === null) return text;
  return `${text}: it waits for a member of cluster ${cluster}; check that one with data is running and reachable, and that the id is current, because a restore changes it`;
}

/** Returns why this node is not counted as a member; null if it is one, or belongs to no cluster yet. */
function describeNonMembership({ self, membership, consensus: { view } }: GroupComponents): string | null {
  if (view === null || isVoter(view.configuration, self)) return null;
  const named = membersOf(view.configuration).some((member) => keyOf(member) === self);
  if (named) return null;
  if (membership.isUnknown)
    return `not counted: the group has no member ${memberId(self)}, or has removed it: add it (smalti add ${memberId(self)}), or start it with --join and the addresses of members`;
  if (membership.refusal !== null) return `not counted: ${membership.refusal}`;
  return membersOf(view.configuration).some((member) => member.id === memberId(self))
    ? 'not counted: the cluster knows this node under another incarnation, because its data was lost'
    : 'not counted: the cluster does not list this node yet';
}

/**
 * Describes the effect of this node's possible log loss (doubt), including the members that an election is
 * waiting for.
 */
function describePossibleLogLoss({
  self,
  consensus: { view },
  bonds,
  generations,
}: GroupComponents): string | null {
  const wentBack = generations.rollbackWarning;
  const needed = view === null || view.leader !== null ? [] : view.neededInDoubt;
  const missing = needed.filter((key) => key !== self && bonds.get(key) === undefined);
  if (missing.length === 0) return wentBack;
  const why = wentBack ?? 'the end of its log was damaged';
  const names = missing.map(memberId).join(', ');
  return `${why}; its vote counts only in a unanimous election, and these voters are missing: ${names}`;
}

function describeMachineFailure(
  { health, options: { log } }: GroupComponents,
  failure: MachineFailureStatus | null,
  isMember: boolean,
): string {
  const where = failure === null ? '' : ` at entry ${failure.at.index}`;
  const rest = isMember
    ? 'replicates and votes, but has stopped applying entries'
    : 'has stopped applying entries';
  const text = `the state machine failed${where}: this node ${rest}`;
  if (failure?.skippedBy != null)
    return `${text}; entry ${failure.skippedBy.index} skips that entry: start this node again to resume`;
  const cause = health.machineCause;
  // If no command caused the failure, the cause is Smalti's own error. Its message explains whether the node
  // needs an upgrade or a restart.
  const reasoned =
    failure?.skippable === false && cause instanceof SmaltiError ? `${text}: ${cause.message}` : text;
  return failure !== null && failure.at.index <= log.base.index
    ? `${reasoned}; its log now starts after that entry: start this node again to resume from a checkpoint`
    : reasoned;
}

/** @param now the monotonic time. */
function membersStatus(
  view: EngineView,
  self: MemberKey,
  isBonded: (key: MemberKey) => boolean,
  isStalled: (key: MemberKey) => boolean,
  isLoading: (key: MemberKey) => boolean,
  memoryOf: (key: MemberKey) => MemoryUse | null,
  now: number,
): MemberStatus[] {
  const { voters } = view.configuration;
  const leads = view.role === 'leader';
  return membersOf(view.configuration).map((member) => {
    const { id, incarnation, address, preference } = member;
    const key = keyOf(member);
    const role = voters.includes(member)
      ? 'voter'
      : isVoter(view.configuration, key)
        ? 'outgoing'
        : 'learner';
    const match = leads ? (key === self ? view.durable : view.matchOf(key)) : null;
    const peer = leads ? view.peerOf(key) : null;
    const lastContactAt = key === view.leader ? view.leaderContactAt : (peer?.lastContactAt ?? null);
    return {
      id,
      incarnation,
      address,
      preference,
      role,
      ephemeral: view.configuration.extension?.ephemeral.includes(key) ?? false,
      bonded: isBonded(key),
      heard: key === self || (peer?.responsive ?? isBonded(key)),
      stalled: isStalled(key),
      ...(isStalled(key) && isLoading(key) && { loading: true }),
      match,
      lag: match === null ? null : Math.max(0, view.last.index - match),
      mode: peer?.mode ?? null,
      inflightBytes: peer?.inflightBytes ?? null,
      heardMs: lastContactAt === null ? null : Math.max(0, Math.floor(now - lastContactAt)),
      memory: memoryOf(key),
    };
  });
}
