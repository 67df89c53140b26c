import type { PeerId } from '@smalti/core';
import type { SyncTotals } from '../api/sync.ts';
import { MAX_REPORTED_PEERS } from './bounds.ts';

/** Accumulates the {@link SyncTotals}. */
export class SyncCounters {
  sessions = 0;
  done = 0;
  failed = 0;
  entries = 0;
  bytes = 0;
  buffered = 0;
  dropped = 0;
  readonly #bySource = new Map<PeerId, number>();

  /** Adds to a peer's count. At most 1,024 peers are tracked, because a report can contain any name. */
  addFromSource(peer: PeerId, count: number): void {
    const before = this.#bySource.get(peer);
    if (before === undefined && this.#bySource.size >= MAX_REPORTED_PEERS) return;
    this.#bySource.set(peer, (before ?? 0) + count);
  }

  totals(): SyncTotals {
    const { sessions, done, failed, entries, bytes, buffered, dropped } = this;
    const bySource = Object.fromEntries(this.#bySource) as Record<PeerId, number>;
    return { sessions, done, failed, entries, bytes, bySource, buffered, dropped };
  }
}
