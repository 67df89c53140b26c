import type { Anchor, Index } from '@smalti/core';
import { raiseCommit } from '../replication/commit.ts';
import type { Core } from '../state/core.ts';
import { sendCatchUp } from './catch-up.ts';

/*
 * Tracks this node's newest agreed checkpoint (its anchor). The anchor bounds log compaction, and a leader
 * announces the anchor to lagging followers.
 */

/** Records the newest agreed checkpoint that is completely stored on this node. */
export function recordAnchor(core: Core, anchor: Anchor): void {
  core.anchor = anchor;
  const { at } = anchor;
  const held = core.log.termAt(at.index) === at.term && at.index <= core.disk.durable;
  if (held) {
    // An agreed checkpoint is committed, even if the commit index recovered at a restart is lower.
    if (at.index > core.verified) core.verified = at.index;
    raiseCommit(core, at.index);
  }
  resendCatchUp(core, () => true);
}

/**
 * Sends a new catch-up request to the selected followers, because the anchor (the newest agreed checkpoint)
 * or the log's base has changed.
 */
function resendCatchUp(core: Core, whom: (match: Index) => boolean): void {
  if (core.role !== 'leader') return;
  for (const [key, progress] of core.peers) {
    const { catchUp, match } = progress;
    // Skip a follower that has reached its catch-up target, because it is about to report that it has
    // finished.
    const isBusy = progress.mode === 'catch-up' && catchUp !== null && match < catchUp.position;
    if (isBusy && progress.bonded && whom(match)) sendCatchUp(core, key, progress, catchUp.anchored);
  }
}

/**
 * Compacts the log up to `through`, but never beyond the commit index or the newest agreed checkpoint. A
 * follower that lacks earlier entries can then install that checkpoint.
 */
export function prune(core: Core, through: Index): void {
  const max = Math.min(through, core.commit, core.anchor?.at.index ?? 0) as Index;
  if (max <= core.log.base.index) return;
  core.log.pruneTo(max);
  resendCatchUp(core, (match) => match < max);
}
