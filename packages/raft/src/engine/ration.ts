import type { Entry, MemberKey } from '@smalti/core';
import type { Core } from './core.ts';
import type { Progress, Ration } from './progress.ts';
import { isObserver, isVoter } from './quorum.ts';

/*
 * A ration is what a learner that is behind gets of committed entries between two heartbeats, while the group is at work.
 * All at once they would take the time in which the leader serves commands. No commit waits for a learner, and a ration
 * is more than was committed in the same time, so the learner gains on the group. One that is in a session gets less,
 * one append for each heartbeat that it answers, and gains by the session. Voters and observers have no ration.
 */

/** So many entries that are committed between two heartbeats make a group one at work. */
const AT_WORK_ENTRIES = 8;
/** A ration has so many times the entries that were committed since the heartbeat before. */
const AHEAD = 3;
/** The least bytes of a ration: short entries cost little. */
const LEAST_RATION_BYTES = 256 * 1024;
/** The most in one append that is part of a ration. */
const HELPING_BYTES = 64 * 1024;

/** The time of heartbeats has come: what is left of the old rations is gone. */
export function renewRations(core: Core): void {
  core.committedInBeat = core.commit - core.commitAtBeat;
  core.commitAtBeat = core.commit;
  // A group at work that stands still for a moment has a slow disk more often than a rest.
  if (core.committedInBeat >= AT_WORK_ENTRIES) core.atWorkUntil = core.now + core.options.electionMinMs;
  core.peers.forEach((progress, key) => {
    progress.ration = rationFor(core, key);
  });
}

/** The configuration has changed: whoever votes now is waited for. */
export function liftRations(core: Core): void {
  for (const [key, progress] of core.peers) if (rationFor(core, key) === null) progress.ration = null;
}

/** Null if that peer gets all that it lacks. */
export function rationFor({ atWorkUntil, committedInBeat, log, now }: Core, peer: MemberKey): Ration | null {
  if (now >= atWorkUntil) return null;
  if (isVoter(log.configuration, peer) || isObserver(log.configuration, peer)) return null;
  return { entriesLeft: AHEAD * committedInBeat, bytesLeft: LEAST_RATION_BYTES };
}

/** The ration of which the next entries are a part, or null: what is not committed yet is part of none. */
function rationOf(core: Core, { ration, next }: Progress): Ration | null {
  return next <= core.commit ? ration : null;
}

/** True if the next entries wait for the next ration. */
export function hasHadRation(core: Core, progress: Progress): boolean {
  const ration = rationOf(core, progress);
  return ration !== null && ration.entriesLeft <= 0 && ration.bytesLeft <= 0;
}

/** The most bytes of entries in the next append. */
export function appendBytesFor(core: Core, progress: Progress): number {
  const { maxAppendBytes } = core.options;
  return rationOf(core, progress) === null ? maxAppendBytes : Math.min(maxAppendBytes, HELPING_BYTES);
}

/** The next entries are sent. */
export function drawRation(core: Core, progress: Progress, entries: readonly Entry[]): void {
  const ration = rationOf(core, progress);
  if (ration === null) return;
  ration.entriesLeft -= entries.length;
  for (const { frame } of entries) ration.bytesLeft -= frame.length;
}
