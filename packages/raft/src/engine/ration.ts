import type { Entry, MemberKey } from '@smalti/core';
import type { Core } from './core.ts';
import type { Progress, Ration } from './progress.ts';
import { isObserver, isVoter } from './quorum.ts';

/*
 * A ration is the quota of committed entries that a lagging learner receives per heartbeat interval while the group is busy. Sending them
 * all at once would delay commands. No commit waits for a learner, and the quota exceeds the commit rate, so the learner still catches up.
 * A learner in a sync session gets only one append per answered heartbeat, and catches up through the session. Voters and observers have no
 * quota.
 */

/** A group is busy if it commits this many entries in one heartbeat interval. */
const AT_WORK_ENTRIES = 8;
/** A quota is this multiple of the entries committed in the previous interval. */
const AHEAD = 3;
/** The minimum quota in bytes, since small entries are cheap to send. */
const LEAST_RATION_BYTES = 256 * 1024;
/** The maximum size of one append under a quota. */
const HELPING_BYTES = 64 * 1024;

/** Resets the quotas at each heartbeat interval. Unused quota is not carried over. */
export function renewRations(core: Core): void {
  core.committedInBeat = core.commit - core.commitAtBeat;
  core.commitAtBeat = core.commit;
  // A short pause in a busy group usually means a slow disk, so keep treating it as busy.
  if (core.committedInBeat >= AT_WORK_ENTRIES) core.atWorkUntil = core.now + core.options.electionMinMs;
  core.peers.forEach((progress, key) => {
    progress.ration = rationFor(core, key);
  });
}

/** Removes the quotas of new voters after a configuration change, because commits now wait for them. */
export function liftRations(core: Core): void {
  for (const [key, progress] of core.peers) if (rationFor(core, key) === null) progress.ration = null;
}

/** Returns a new quota, or null if the peer has no limit. */
export function rationFor({ atWorkUntil, committedInBeat, log, now }: Core, peer: MemberKey): Ration | null {
  if (now >= atWorkUntil) return null;
  if (isVoter(log.configuration, peer) || isObserver(log.configuration, peer)) return null;
  return { entriesLeft: AHEAD * committedInBeat, bytesLeft: LEAST_RATION_BYTES };
}

/** Returns the quota that applies to the next entries, or null. Uncommitted entries are exempt. */
function rationOf(core: Core, { ration, next }: Progress): Ration | null {
  return next <= core.commit ? ration : null;
}

/** Returns true if the quota is used up. */
export function hasHadRation(core: Core, progress: Progress): boolean {
  const ration = rationOf(core, progress);
  return ration !== null && ration.entriesLeft <= 0 && ration.bytesLeft <= 0;
}

/** Returns the size limit for the next append. */
export function appendBytesFor(core: Core, progress: Progress): number {
  const { maxAppendBytes } = core.options;
  return rationOf(core, progress) === null ? maxAppendBytes : Math.min(maxAppendBytes, HELPING_BYTES);
}

/** Charges sent entries to the quota. */
export function drawRation(core: Core, progress: Progress, entries: readonly Entry[]): void {
  const ration = rationOf(core, progress);
  if (ration === null) return;
  ration.entriesLeft -= entries.length;
  for (const { frame } of entries) ration.bytesLeft -= frame.length;
}
