import type { GroupStatus } from '@smalti/raft';

/** The progress of a slow startup stage, before the node is online. */
export interface StartStage {
  readonly what: 'reading the log' | 'catching up' | 'applying the log';
  readonly unit: 'bytes' | 'entries';
  readonly done: number;
  readonly all: number;
}

/** Returns the current stage; null if the node is waiting for peers, or the total is unknown. */
export function startStage({
  sync,
  applied,
  committed,
}: Pick<GroupStatus, 'sync' | 'applied' | 'committed'>): StartStage | null {
  const progress = sync?.session?.progress;
  if (progress != null && progress.bytesTotal !== null) {
    const { bytesDone: done, bytesTotal: all } = progress;
    return { what: 'catching up', unit: 'bytes', done, all };
  }
  if (applied.index >= committed.index) return null;
  return { what: 'applying the log', unit: 'entries', done: applied.index, all: committed.index };
}
