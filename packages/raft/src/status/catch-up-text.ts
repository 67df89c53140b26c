import type { GroupStatus } from '../api/status.ts';

/**
 * Describes how far a node has caught up, as a phrase that follows "this node is". Returns null if the node
 * lacks nothing that it knows to be committed, or has stopped applying entries.
 */
export function describeCatchUp(
  status: Pick<GroupStatus, 'sync' | 'applied' | 'committed' | 'machineFailure'>,
): string | null {
  const { sync, applied, committed, machineFailure } = status;
  if (machineFailure != null) return null;
  if (sync?.session != null) {
    const { strategy, progress } = sync.session;
    if (progress === null) return `catching up with ${strategy}`;
    const total = progress.bytesTotal === null ? '' : ` of ${progress.bytesTotal}`;
    return `catching up with ${strategy}: ${progress.phase}, ${progress.bytesDone}${total} bytes`;
  }
  // Clients receive this text, and the failure's own message can name paths and archives.
  if (sync?.failure != null) return 'behind, and cannot catch up (its status names the cause)';
  if (applied.index >= committed.index) return null;
  return `catching up: it has applied ${applied.index} of ${committed.index} entries`;
}
