import type { Anchor, Index, Term } from '@smalti/core';
import type { SessionEnd } from '../io.ts';
import type { Core } from '../state/core.ts';
import type { SyncSessionState } from '../state/substates.ts';

/**
 * The maximum number of announced checkpoints that a sync session may still install. Older ones stay
 * installable so that a newer checkpoint does not invalidate a download in progress.
 */
const MAX_ANCHORS = 1_024;

/** Allows the session to install a checkpoint. */
export function addAnchor(session: SyncSessionState, anchor: Anchor): void {
  if (session.anchors.some(({ at }) => at.index === anchor.at.index)) return;
  const all = [...session.anchors, anchor].sort((a, b) => a.at.index - b.at.index);
  session.anchors = all.slice(-MAX_ANCHORS);
}

/** Returns true if the session can finish only by installing a checkpoint. */
export function mustInstall(session: SyncSessionState): boolean {
  return session.isRepair || session.end.index < session.since;
}

/**
 * Raises the session's ceiling (the highest index that it may append) to the leader's commit index, if the
 * term table is open-ended and comes from this leader.
 */
export function raiseCeiling(core: Core, term: Term, leaderCommit: Index): void {
  const { session } = core;
  if (session === null || session.term !== term || !session.table.isOpen) return;
  if (leaderCommit <= session.ceiling) return;
  session.ceiling = leaderCommit;
  core.effects.push({ type: 'session-moved', sessionNumber: session.sessionNumber });
}

/**
 * Drops the buffered entries after a change of term or leader, because they may never be committed. The
 * session continues.
 */
export function dropBufferedEntries(core: Core): void {
  if (core.session === null) return;
  core.session.buffered = null;
  core.session.ticket = 0;
}

/**
 * Ends the sync session because replication has closed the gap in the log, unless the state still needs
 * repair.
 */
export function endSessionAfterGapClosed(core: Core): void {
  const { session } = core;
  if (session?.isRepair !== true) {
    endSession(core, 'replication');
    return;
  }
  session.lacksEntries = false;
  session.buffered = null;
  session.ticket = 0;
}

/** Ends the session, so that normal replication appends to the log again. */
export function endSession(core: Core, why: SessionEnd): void {
  const { session } = core;
  if (session === null) return;
  core.session = null;
  core.effects.push({ type: 'session-over', sessionNumber: session.sessionNumber, why });
}
