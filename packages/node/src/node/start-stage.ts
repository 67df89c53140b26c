import type { GroupStatus } from '@smalti/raft';

/** How far a node is with what takes long before it is online. */
export interface StartStage {
  readonly what: 'reading the log' | 'fetching what is missing' | 'applying the log';
  readonly unit: 'bytes' | 'entries';
  readonly done: number;
  readonly all: number;
}

/** Null if it waits for others, or nobody can say how long it takes. */
export function startStage({
  sync,
  applied,
  committed,
}: Pick<GroupStatus, 'sync' | 'applied' | 'committed'>): StartStage | null {
  const progress = sync?.session?.progress;
  if (progress != null && progress.bytesTotal !== null) {
    const { bytesDone: done, bytesTotal: all } = progress;
    return { what: 'fetching what is missing', unit: 'bytes', done, all };
  }
  if (applied.index >= committed.index) return null;
  return { what: 'applying the log', unit: 'entries', done: applied.index, all: committed.index };
}
