import type { PeerId } from '@smalti/core';

/** Tells by how much answers are delayed: how much longer one took than the quickest of that peer and about that length. */
export class Delays {
  /** Milliseconds, by peer and by the power of two of the bytes. */
  readonly #quickest = new Map<PeerId, Map<number, number>>();

  /** Notes an answer, and gives its delay in milliseconds. */
  note(peer: PeerId, bytes: number, tookMs: number): number {
    const byLength = this.#quickest.get(peer) ?? new Map<number, number>();
    const length = Math.ceil(Math.log2(bytes));
    const quickest = Math.min(tookMs, byLength.get(length) ?? tookMs);
    this.#quickest.set(peer, byLength.set(length, quickest));
    return tookMs - quickest;
  }
}
