import type { MemberKey } from '@smalti/core';
import type { Heartbeat } from '../messages.ts';
import { type Core, resetElectionTimer } from '../state/core.ts';
import { keepaliveDurationMs, keepaliveIntervalMs, keepaliveTimeoutMs } from '../timing.ts';
import type { Progress } from './progress.ts';

/*
 * Quiescence. In an idle group, the peer connections' keepalives replace heartbeats and their replies. A
 * keepalive means only "I still lead in the agreed term", and its confirmation means "I still follow you in
 * that term". Both stop when the term, role or leader changes. A follower becomes quiescent only if it has
 * the leader's whole log. Everything else needs messages: in particular, a keepalive never confirms a read.
 */

/** Returns true if the follower is fully up to date, so that a heartbeat would carry nothing new. */
function isUpToDate(core: Core, progress: Progress): boolean {
  const { last } = core.log;
  return (
    progress.mode === 'replicate' &&
    progress.match === last.index &&
    progress.sentCommit === last.index &&
    core.commit === last.index &&
    progress.inflight.length === 0 &&
    progress.pendingReadTicket === null &&
    core.reads.asked === null
  );
}

/** Returns true if the next heartbeat should ask the follower to become quiescent. */
export function mayQuiesce(core: Core, progress: Progress): boolean {
  // Leader leases need heartbeat rounds, so a group with leases never becomes quiescent.
  return progress.hasKeepalives && core.options.leaseMs === 0 && isUpToDate(core, progress);
}

/**
 * Returns true if keepalives replace the heartbeat that is due. If so, it also extends the period during
 * which keepalives are sent.
 */
export function extendQuiescence(core: Core, to: MemberKey, progress: Progress): boolean {
  if (!progress.isQuiescent) return false;
  // If keepalives go unconfirmed, either they are being lost or the follower is stuck. Fall back to
  // heartbeats to find out.
  const confirmed = core.now < progress.lastContactAt + keepaliveTimeoutMs(core.options);
  if (!confirmed || !isUpToDate(core, progress) || progress.pendingHeartbeat !== null) {
    progress.isQuiescent = false;
    return false;
  }
  requestKeepalives(core, to);
  return true;
}

/** Handles a follower's agreement to become quiescent. */
export function beginQuiescence(core: Core, from: MemberKey, progress: Progress): void {
  progress.isQuiescent = true;
  requestKeepalives(core, from);
}

function requestKeepalives(core: Core, to: MemberKey): void {
  core.effects.push({ type: 'send-keepalives', to, forMs: keepaliveDurationMs(core.options) });
}

/** Returns true if the leader asks this follower to become quiescent, and the follower is up to date. */
export function agreesToQuiesce(core: Core, message: Heartbeat): boolean {
  const { last } = core.log;
  return (
    message.rest === true &&
    message.logEnd === last.index &&
    core.commit === last.index &&
    core.verified === last.index &&
    core.disk.durable === last.index &&
    core.session === null
  );
}

/** Records a keepalive or its confirmation, with the time at which it arrived. */
export function recordKeepalive(core: Core, peer: MemberKey, at: number): void {
  if (core.role === 'leader') {
    const progress = core.peers.get(peer);
    if (progress?.isQuiescent && at > progress.lastContactAt) progress.lastContactAt = at;
  } else if (core.role === 'follower' && core.leader === peer && at > core.leaderContactAt) {
    core.leaderContactAt = at;
    // Keepalives are rarer than heartbeats. Allow for that, so that an idle group tolerates the same pauses
    // as a busy one.
    resetElectionTimer(core, at + keepaliveIntervalMs(core.options) - core.options.heartbeatMs);
  }
}

/** Handles a rejected keepalive. The follower may have another leader, so it is sent a heartbeat. */
export function handleKeepaliveRejection(core: Core, peer: MemberKey): void {
  const progress = core.peers.get(peer);
  if (core.role !== 'leader' || !progress?.isQuiescent) return;
  progress.isQuiescent = false;
  core.heartbeatAt = core.now;
}
