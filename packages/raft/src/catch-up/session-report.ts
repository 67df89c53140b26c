import type { PeerId, SyncProgress } from '@smalti/core';
import { MAX_REPORTED_PEERS } from './bounds.ts';
import { refusedError } from './errors.ts';

const MAX_PHASE_LENGTH = 64;

/**
 * Validates and copies a session's progress report.
 *
 * @throws SmaltiError `SYNC_REFUSED` if it is invalid, for example with negative or infinite numbers or too
 * many peers.
 */
export function checkedReport(strategy: string, progress: SyncProgress): SyncProgress {
  const { phase, bytesDone, bytesTotal, partsReused, peers, sources, remainingMs, mostHeldBytes } =
    progress ?? {};
  const bytesFetched = progress?.bytesFetched;
  const counts = [
    bytesDone,
    bytesFetched ?? 0,
    bytesTotal ?? 0,
    partsReused,
    remainingMs ?? 0,
    mostHeldBytes ?? 0,
  ];
  const named: readonly PeerId[] = Array.isArray(peers) ? [...peers] : [];
  const legal =
    typeof phase === 'string' &&
    counts.every(isAmount) &&
    Array.isArray(peers) &&
    named.length <= MAX_REPORTED_PEERS &&
    named.every((peer) => typeof peer === 'string') &&
    sources instanceof Map &&
    sources.size <= MAX_REPORTED_PEERS &&
    [...sources].every(([peer, count]) => typeof peer === 'string' && isAmount(count));
  if (!legal) throw refusedError(strategy, 'invalid progress report: amounts must be finite and at least 0');
  return Object.freeze({
    phase: phase.slice(0, MAX_PHASE_LENGTH),
    bytesDone,
    bytesTotal: bytesTotal ?? null,
    ...(bytesFetched === undefined ? {} : { bytesFetched }),
    partsReused,
    peers: Object.freeze(named),
    sources: new Map(sources),
    remainingMs: remainingMs ?? null,
    mostHeldBytes: mostHeldBytes ?? null,
  });
}

/** Returns how much each source's count has grown since the previous report. */
export function growthBySource(before: SyncProgress | null, now: SyncProgress): ReadonlyMap<PeerId, number> {
  const growth = new Map<PeerId, number>();
  for (const [peer, count] of now.sources) {
    const more = count - (before?.sources.get(peer) ?? 0);
    if (more > 0) growth.set(peer, more);
  }
  return growth;
}

function isAmount(value: unknown): value is number {
  return typeof value === 'number' && Number.isFinite(value) && value >= 0;
}
