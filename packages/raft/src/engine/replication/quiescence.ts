import type { MemberKey } from '@smalti/core';
import type { Heartbeat } from '../messages.ts';
import { type Core, resetElectionTimer } from '../state/core.ts';
import { pulseDurationMs, pulseTimeoutMs } from '../timing.ts';
import type { Progress } from './progress.ts';

/*
 * Quiescence. In an idle group, the peer connections' keepalives (pulses) replace heartbeats and their replies. A pulse means only "I
 * still lead in the agreed term", and its confirmation means "I still follow you in that term". Both stop when the term, role or leader
 * changes. A follower becomes quiescent (rests) only if it has the leader's whole log. Everything else needs messages: in particular, a
 * pulse never confirms a read.
 */

/** Returns true if the follower is fully up to date, so that a heartbeat would carry nothing new. */
function isSettled(core: Core, progress: Progress): boolean {
  const { last } = core.log;
  return (
    progress.mode === 'replicate' &&
    progress.match === last.index &&
    progress.sentCommit === last.index &&
    core.commit === last.index &&
    progress.inflight.length === 0 &&
    progress.reading === null &&
    core.reads.asked === null
  );
}

/** Returns true if the next heartbeat should ask the follower to become quiescent. */
export function mayRest(core: Core, progress: Progress): boolean {
  // Leader leases need heartbeat rounds, so a group with leases never becomes quiescent.
  return progress.pulses && core.options.leaseMs === 0 && isSettled(core, progress);
}

/** Returns true if pulses (keepalives) replace the heartbeat that is due. If so, it also extends the period during which pulses are sent. */
export function rests(core: Core, to: MemberKey, progress: Progress): boolean {
  if (!progress.resting) return false;
  // If pulses (keepalives) go unconfirmed, either they are being lost or the follower is stuck. Fall back to heartbeats to find out.
  const confirmed = core.now < progress.lastContactAt + pulseTimeoutMs(core.options);
  if (!confirmed || !isSettled(core, progress) || progress.beat !== null) {
    progress.resting = false;
    return false;
  }
  beat(core, to);
  return true;
}

/** Handles a follower's agreement to become quiescent. */
export function beginRest(core: Core, from: MemberKey, progress: Progress): void {
  progress.resting = true;
  beat(core, from);
}

function beat(core: Core, to: MemberKey): void {
  core.effects.push({ type: 'beat', to, forMs: pulseDurationMs(core.options) });
}

/** Returns true if the leader asks this follower to become quiescent, and the follower is up to date. */
export function agreesToRest(core: Core, message: Heartbeat): boolean {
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

/** Records a pulse (keepalive) or its confirmation, with the time at which it arrived. */
export function recordPulse(core: Core, peer: MemberKey, at: number): void {
  if (core.role === 'leader') {
    const progress = core.peers.get(peer);
    if (progress?.resting && at > progress.lastContactAt) progress.lastContactAt = at;
  } else if (core.role === 'follower' && core.leader === peer && at > core.leaderContactAt) {
    core.leaderContactAt = at;
    resetElectionTimer(core, at);
  }
}

/** Handles a rejected pulse (keepalive). The follower may have another leader, so it is sent a heartbeat. */
export function handlePulseRejection(core: Core, peer: MemberKey): void {
  const progress = core.peers.get(peer);
  if (core.role !== 'leader' || !progress?.resting) return;
  progress.resting = false;
  core.heartbeatAt = core.now;
}
