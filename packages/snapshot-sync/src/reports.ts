import type { PeerId, SyncProgress } from '@smalti/core';
import { RateMeter } from '@smalti/sync-kit';
import type { ChunkFetcher } from './chunk-fetcher.ts';
import type { SessionContext } from './context.ts';
import type { MissingChunks } from './missing-chunks.ts';

/** What a session is doing. */
export type Phase = 'asking' | 'fetching' | 'installing' | 'replaying';

/** The time left is estimated once this share of the missing bytes has been fetched. */
const WARM_UP_SHARE = 1 / 100;

/** Reports a session's progress whenever it changes. */
export class Reports {
  readonly #rateMeter = new RateMeter();
  #lastReport = '';
  #chunksReused = 0;
  #fetchedChunkBytes = 0;
  #peakHeldBytes = 0;
  #chunksByPeer: ReadonlyMap<PeerId, number> = new Map();

  /** Reports progress on the checkpoint. */
  send(
    phase: Phase,
    missingChunks: MissingChunks,
    fetcher: ChunkFetcher,
    tail: object | null,
    cx: SessionContext,
  ): void {
    const { total, added, reused } = missingChunks.bytes;
    // The first requests each fetch one level of the tree. Their rate does not predict the rate of the whole
    // transfer.
    if (total > 0 && missingChunks.fetchedBytes >= (total - reused) * WARM_UP_SHARE)
      this.#rateMeter.record(missingChunks.fetchedBytes, cx.clock.now());
    this.#chunksReused = missingChunks.reused;
    this.#fetchedChunkBytes = missingChunks.fetchedBytes;
    this.#peakHeldBytes = missingChunks.peakHeldBytes;
    this.#chunksByPeer = new Map(fetcher.sources);
    if (tail !== null) return;
    const done = added + reused;
    const peers = phase === 'fetching' ? fetcher.busy : [];
    const shown = [phase, done, total, ...peers].join();
    if (shown === this.#lastReport) return;
    this.#lastReport = shown;
    const tailBytes = fetcher.offerOf(missingChunks.anchor.root)?.tailBytes ?? 0;
    cx.report({
      phase,
      bytesDone: done,
      bytesFetched: this.#fetchedChunkBytes,
      bytesTotal: total === 0 ? null : total,
      partsReused: missingChunks.reused,
      peers,
      sources: this.#chunksByPeer,
      remainingMs: total === 0 ? null : this.#rateMeter.remainingMs(total - done + tailBytes),
      mostHeldBytes: missingChunks.peakHeldBytes,
    });
  }

  /** Reports progress on the entries that follow a checkpoint of `before` bytes. */
  sendTail(progress: SyncProgress, before: number, cx: SessionContext): void {
    const sources = new Map(this.#chunksByPeer);
    for (const [peer, count] of progress.sources) sources.set(peer, (sources.get(peer) ?? 0) + count);
    cx.report({
      ...progress,
      phase: 'replaying',
      bytesDone: before + progress.bytesDone,
      bytesFetched: this.#fetchedChunkBytes + progress.bytesDone,
      bytesTotal: progress.bytesTotal === null ? null : before + progress.bytesTotal,
      partsReused: this.#chunksReused,
      sources,
      mostHeldBytes: Math.max(this.#peakHeldBytes, progress.mostHeldBytes ?? 0),
    });
  }
}
