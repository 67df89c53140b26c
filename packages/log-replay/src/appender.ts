import { type Cursor, type Entry, type PeerId, SmaltiError } from '@smalti/core';
import type { Run } from '@smalti/sync-kit';
import { type Episode, penalizePeer, type SessionContext } from './episode.ts';

/**
 * The limits on appends in flight. They are below the runtime's limits, so that a slow disk causes
 * backpressure rather than rejected appends or a failed session.
 */
const MAX_PENDING = 256;
const MAX_PENDING_BYTES = 32 * 1024 * 1024;

/** Appends entries in order as soon as they continue the log, and counts those that become durable. */
export class Appender {
  readonly #episode: Episode;
  /** The number of appends in flight. */
  pending = 0;
  #pendingBytes = 0;
  /** The total bytes of frames that became durable. It never decreases. */
  bytes = 0;
  /** Entries that became durable. */
  entries = 0;
  /** The number of durable entries from each peer. */
  readonly sources = new Map<PeerId, number>();
  /** The error that ends the session, or null. */
  failure: SmaltiError | null = null;

  constructor(episode: Episode) {
    this.#episode = episode;
  }

  appendContiguous(cx: SessionContext): void {
    const { runs, claims } = this.#episode;
    // Realign the reorder buffer with `cx.verified`. A rejected append moves `verified` back, and other
    // writers may have advanced it.
    if (runs.next !== cx.verified.index + 1) runs.moveTo(cx.verified.index + 1);
    let before: Cursor = cx.verified;
    for (let run = runs.peek(); run !== undefined && this.failure === null; run = runs.peek()) {
      const claim = claims.get(run.first);
      if (claim !== undefined && claim.prevTerm !== before.term) {
        // This run of entries and the entry before it were both checked against the leader's term table, so
        // the `prevTerm` that the peer sent must be wrong.
        runs.discard();
        claims.delete(run.first);
        const reason = `it claims term ${claim.prevTerm} before entry ${run.first}, but the term is ${before.term}`;
        penalizePeer(this.#episode, claim.peer, reason, cx);
        continue;
      }
      if (!this.#hasCapacity(run)) break;
      before = this.#append(run, cx) ?? before;
    }
    for (const first of claims.keys()) if (first < runs.next) claims.delete(first);
  }

  #hasCapacity({ items }: Run<Entry>): boolean {
    if (this.pending === 0) return true;
    return this.pending < MAX_PENDING && this.#pendingBytes + frameBytes(items) <= MAX_PENDING_BYTES;
  }

  #append({ items, source }: Run<Entry>, cx: SessionContext): Cursor | undefined {
    const bytes = this.#episode.runs.take()?.bytes ?? 0;
    const last = items.at(-1);
    if (last === undefined) return undefined;
    const at: Cursor = { index: last.index, term: last.term };
    const frames = frameBytes(items);
    this.pending++;
    this.#pendingBytes += frames;
    cx.append(items, (error) => {
      this.pending--;
      this.#pendingBytes -= frames;
      this.#episode.runs.release(bytes);
      if (error === null) this.#onDurable(items, frames, source, at, cx);
      else this.#onRefused(error, source, cx);
      cx.wakeAfter(0);
    });
    return at;
  }

  #onDurable(items: readonly Entry[], bytes: number, source: PeerId, at: Cursor, cx: SessionContext): void {
    this.bytes += bytes;
    this.entries += items.length;
    this.sources.set(source, (this.sources.get(source) ?? 0) + items.length);
    try {
      cx.setCommitted(at);
    } catch (error) {
      if (!isRefusal(error)) throw error;
      cx.logger.debug('could not set the committed cursor', { at, reason: error.message });
    }
  }

  #onRefused(error: SmaltiError, source: PeerId, cx: SessionContext): void {
    if (!isRefusal(error)) {
      const message = `the log rejected entries: ${error.message}`;
      this.failure = new SmaltiError('CANNOT_SYNC', message, { cause: error });
      return;
    }
    // The entries are refetched from the end of the log. Backing off from the peer prevents a tight retry
    // loop.
    cx.logger.warn('the runtime refused entries', { peer: source, reason: error.message });
    this.#episode.peers.slow(source, cx.clock.now());
  }
}

function frameBytes(entries: readonly Entry[]): number {
  return entries.reduce((sum, { frame }) => sum + frame.length, 0);
}

function isRefusal(error: unknown): error is SmaltiError & { readonly code: 'SYNC_REFUSED' } {
  return error instanceof SmaltiError && error.code === 'SYNC_REFUSED';
}
