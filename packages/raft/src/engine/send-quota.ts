import type { Entry, MemberKey } from '@smalti/core';
import type { Core } from './core.ts';
import type { Progress, SendQuota } from './progress.ts';
import { isObserver, isVoter } from './quorum.ts';

/*
 * A send quota limits the committed entries that a lagging learner receives per heartbeat interval while the group is busy. Sending them
 * all at once would delay commands. No commit waits for a learner, and the quota exceeds the commit rate, so the learner still catches up.
 * A learner in a sync session gets only one append per answered heartbeat, and catches up through the session. Voters and observers have no
 * quota.
 */

/** A group is busy if it commits this many entries in one heartbeat interval. */
const MIN_BUSY_ENTRIES = 8;
/** A quota is this multiple of the entries committed in the previous interval. */
const QUOTA_FACTOR = 3;
/** The minimum quota in bytes, since small entries are cheap to send. */
const MIN_QUOTA_BYTES = 256 * 1024;
/** The maximum size of one append under a quota. */
const MAX_QUOTA_APPEND_BYTES = 64 * 1024;

/** Resets the quotas at each heartbeat interval. Unused quota is not carried over. */
export function renewQuotas(core: Core): void {
  core.committedInBeat = core.commit - core.commitAtBeat;
  core.commitAtBeat = core.commit;
  // A short pause in a busy group usually means a slow disk, so keep treating it as busy.
  if (core.committedInBeat >= MIN_BUSY_ENTRIES) core.busyUntil = core.now + core.options.electionMinMs;
  core.peers.forEach((progress, key) => {
    progress.quota = quotaFor(core, key);
  });
}

/** Removes the quotas of new voters after a configuration change, because commits now wait for them. */
export function liftQuotas(core: Core): void {
  for (const [key, progress] of core.peers) if (quotaFor(core, key) === null) progress.quota = null;
}

/** Returns a new quota, or null if the peer has no limit. */
export function quotaFor({ busyUntil, committedInBeat, log, now }: Core, peer: MemberKey): SendQuota | null {
  if (now >= busyUntil) return null;
  if (isVoter(log.configuration, peer) || isObserver(log.configuration, peer)) return null;
  return { entriesLeft: QUOTA_FACTOR * committedInBeat, bytesLeft: MIN_QUOTA_BYTES };
}

/** Returns the quota that applies to the next entries, or null. Uncommitted entries are exempt. */
function quotaOf(core: Core, { quota, next }: Progress): SendQuota | null {
  return next <= core.commit ? quota : null;
}

/** Returns true if the quota is used up. */
export function isQuotaSpent(core: Core, progress: Progress): boolean {
  const quota = quotaOf(core, progress);
  return quota !== null && quota.entriesLeft <= 0 && quota.bytesLeft <= 0;
}

/** Returns the size limit for the next append. */
export function appendBytesFor(core: Core, progress: Progress): number {
  const { maxAppendBytes } = core.options;
  return quotaOf(core, progress) === null ? maxAppendBytes : Math.min(maxAppendBytes, MAX_QUOTA_APPEND_BYTES);
}

/** Charges sent entries to the quota. */
export function chargeQuota(core: Core, progress: Progress, entries: readonly Entry[]): void {
  const quota = quotaOf(core, progress);
  if (quota === null) return;
  quota.entriesLeft -= entries.length;
  for (const { frame } of entries) quota.bytesLeft -= frame.length;
}
