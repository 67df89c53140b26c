import { describeCatchUp, type GroupStatus } from '@smalti/raft';
import { refusalIn } from './readiness.ts';

/** Returns a human-readable reason why a node is not online, as far as it is known. */
export function whyWaiting(status: GroupStatus | null): string {
  if (status === null) return 'it is opening its log';
  const { leader, applied, committed, role } = status;
  // The divergence alarm outlasts the repair, and keeps no node offline.
  const trouble = status.trouble === status.checkpoints?.divergenceAlarm ? null : status.trouble;
  if (status.unsafe) return `it is online, but it is not yet safe to stop another node: ${status.unsafe}`;
  if (leader !== null) {
    // Until a session has ended, the commit index is that of the node's own log.
    if (status.sync?.session != null && status.machineFailure == null)
      return `it is ${describeCatchUp(status)}${trouble === null ? '' : `; ${trouble}`}`;
    const progress = `it has applied ${applied.index} of ${committed.index} entries`;
    if (trouble !== null) return `${progress}; ${trouble}`;
    return applied.index < committed.index
      ? `${progress}, and is catching up`
      : `${progress}, and is waiting for more`;
  }
  // For a member, its own diagnosis is more useful than a peer's refusal.
  if (role !== 'blank' && trouble !== null) return trouble;
  const refusal = refusalIn(status);
  if (refusal !== null) return `${refusal.address}: ${refusal.code} ${refusal.detail}`;
  return trouble ?? 'it cannot reach a leader';
}
