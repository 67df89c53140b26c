import type { MemberKey } from '@smalti/core';
import type { Core } from '../state/core.ts';
import type { Progress } from './progress.ts';

/*
 * A group may have dozens of read-only observers. Sending each one a message per batch, and another per
 * commit, would cost the leader more than serving its voters does. Messages to observers are therefore
 * delayed briefly and sent together, with the same bytes for all. An observer that requests strong reads or
 * forwards commands is served immediately for a while, because a caller is waiting there.
 */

/** The leader sends messages to observers at most this many times per heartbeat interval. */
const OBSERVER_SENDS_PER_HEARTBEAT = 4;

/** Delays the messages to an observer. Returns false if they must be sent now. */
export function tryDelaySend(core: Core, progress: Progress): boolean {
  if (!progress.isObserver || progress.mode !== 'replicate' || core.now < progress.eagerUntil) return false;
  const { heartbeatMs } = core.options;
  core.observersAt = Math.min(core.observersAt, core.now + heartbeatMs / OBSERVER_SENDS_PER_HEARTBEAT);
  return true;
}

/** Serves a peer without delays for one heartbeat interval, because a caller is waiting there. */
export function suspendDelays(core: Core, peer: MemberKey): void {
  const progress = core.peers.get(peer);
  if (progress !== undefined) progress.eagerUntil = core.now + core.options.heartbeatMs;
}

/**
 * Delays sending a new commit index. If the next append carries it, two messages are saved. Returns false if
 * the commit index must be sent now.
 */
export function tryDelayCommit(core: Core, progress: Progress): boolean {
  const { commitDelayMs = 0 } = core.options;
  if (progress.isObserver || commitDelayMs === 0) return tryDelaySend(core, progress);
  if (core.now < progress.eagerUntil) return false;
  core.commitAt = Math.min(core.commitAt, core.now + commitDelayMs);
  return true;
}
