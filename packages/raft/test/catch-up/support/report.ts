import type { SyncProgress } from '@smalti/core';
import { peer } from './world.ts';

/** Returns a sync progress report with `bytesDone` and the amount of data accepted from each peer. */
export function report(bytesDone: number, sources: Record<string, number> = {}): SyncProgress {
  return {
    phase: 'fetching',
    bytesDone,
    bytesTotal: null,
    partsReused: 0,
    peers: [peer('n2')],
    sources: new Map(Object.entries(sources).map(([name, count]) => [peer(name), count])),
    remainingMs: null,
  };
}
