import type { GroupStatus } from '@smalti/raft';

/**
 * Returns why a node cannot serve writes and current reads, or null if it can. Readiness and
 * Sentinel both follow this result. A node whose state is quarantined, or whose state machine has failed, is
 * not online.
 */
export function whyNotServing(online: boolean, stall: GroupStatus['stall']): string | null {
  if (stall != null) return `is stalled: it cannot ${stall.work} entries, and waits for ${stall.waitsFor}`;
  return online ? null : 'has no leader, or has not caught up yet';
}
