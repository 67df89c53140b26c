import type { Term } from '@smalti/core';
import type { Core } from '../state/core.ts';
import { longPauseMs, recurringSilenceMs, slowDelayMs } from '../timing.ts';

/*
 * This file lets a follower report that it kept running while its leader was paused. The leader cannot see
 * that itself, because a follower that was paused at the same time also answers promptly afterwards.
 *
 * After a long silence of the leader, a follower measures the delays of its own event loop (the *watch*), for
 * as long as such silences recur. The follower is *steady* if it kept running through the last two silences,
 * and reports that in its heartbeat replies. Once the steady followers form a quorum, a leader that has
 * recently paused tries to transfer leadership to one of them: see `noteSteadyFollower` in `slow-leader.ts`.
 */

/** A follower is steady after it has kept running through this many silences in a row. */
const MIN_STEADY_SILENCES = 2;
/** A follower has kept running if its event loop was blocked for less than this share of the silence. */
const MAX_BLOCKED_SHARE = 1 / 3;

/**
 * Starts or continues the watch if a message from the current leader ends a long silence. Call it before the
 * contact is recorded.
 */
export function judgeSilence(core: Core, term: Term): void {
  const { slowness, options, now } = core;
  const silenceMs = now - core.leaderContactAt;
  if (silenceMs < longPauseMs(options) || silenceMs > recurringSilenceMs(options)) return;
  const { watch } = slowness;
  const hasKeptRunning = watch?.term === term && watch.blockedMs < MAX_BLOCKED_SHARE * silenceMs;
  slowness.watch = {
    term,
    checkAt: now + options.heartbeatMs,
    endsAt: now + recurringSilenceMs(options),
    blockedMs: 0,
    steadySilences: hasKeptRunning ? watch.steadySilences + 1 : 0,
  };
}

/** Measures how late the watch's timer is, and ends a watch whose leader has not been silent again. */
export function checkWatch({ slowness, options, now }: Core): void {
  const { watch } = slowness;
  if (watch === null || now < watch.checkAt) return;
  const lateMs = now - watch.checkAt;
  if (lateMs >= slowDelayMs(options)) watch.blockedMs += lateMs;
  watch.checkAt = now + options.heartbeatMs;
  if (now >= watch.endsAt) slowness.watch = null;
}

export function isSteady({ slowness: { watch }, term }: Core): boolean {
  return watch?.term === term && watch.steadySilences >= MIN_STEADY_SILENCES;
}
