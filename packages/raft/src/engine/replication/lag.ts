import type { Index, MemberKey } from '@smalti/core';
import type { Core } from '../state/core.ts';

/*
 * Measures a follower's lag as a time (Thesis §4.2.1). A number of entries would say little: a busy group
 * commits thousands within one round trip, and a few large ones can take minutes to send.
 */

/** The leader takes at most this many samples of its commit index per minimum election timeout. */
const SAMPLES_PER_TIMEOUT = 8;
/** The leader keeps this many samples. They cover at least ten election timeouts. */
const MAX_COMMIT_SAMPLES = 80;

/**
 * Starts a new leader's samples. The entries of earlier terms count as old, because the leader does not know
 * when they were committed.
 */
export function beginCommitSamples(core: Core): void {
  const index = (core.termStart - 1) as Index;
  core.commitSamples = [{ at: core.now - core.options.electionMinMs, index }];
}

/** Records that the leader's commit index has risen. */
export function sampleCommit({ commitSamples, commit, now, options }: Core): void {
  const newest = commitSamples.at(-1);
  if (newest !== undefined && now < newest.at + options.electionMinMs / SAMPLES_PER_TIMEOUT) {
    newest.index = commit;
    return;
  }
  commitSamples.push({ at: now, index: commit });
  if (commitSamples.length > MAX_COMMIT_SAMPLES) commitSamples.shift();
}

/**
 * Returns how long ago the first entry after `match` was committed, in milliseconds, or 0 if it is not
 * committed. For an entry that is older than all samples, the result is too low.
 */
function lagMsOf({ commitSamples, now }: Core, match: Index): number {
  return now - (commitSamples.find(({ index }) => index > match)?.at ?? now);
}

/**
 * Returns true if a follower receives entries as they are appended, and lags by less than the minimum
 * election timeout. As a voter, it would delay no commit for longer than that.
 */
export function keepsUp(core: Core, key: MemberKey): boolean {
  const progress = core.peers.get(key);
  if (progress?.mode !== 'replicate') return false;
  return /* mark: follower-lag */ lagMsOf(core, progress.match) < core.options.electionMinMs;
}

/** Explains why a follower does not keep up, and what to do about it. */
export function describeLag(core: Core, key: MemberKey): string {
  const progress = core.peers.get(key);
  if (progress?.mode === 'catch-up') return 'it is still catching up';
  if (progress?.mode !== 'replicate') return 'it has not responded to the leader yet';
  return (
    `it lags by ${Math.ceil(lagMsOf(core, progress.match))} ms, and must lag by less than electionMinMs (${core.options.electionMinMs} ms). ` +
    'If that lasts, check its disk and its link, and for a distant node raise electionMinMs or maxInflightBytes on all members'
  );
}
