import type { PeerId } from '@smalti/core';

/** Measures the delay of responses: how much longer each took than the fastest one of similar size from the same peer. */
export class Delays {
  /** The fastest response times in milliseconds, by peer and by the base-2 logarithm of the size. */
  readonly #quickest = new Map<PeerId, Map<number, number>>();

  /** Records a response, and returns its delay in milliseconds. */
  note(peer: PeerId, bytes: number, tookMs: number): number {
    const byLength = this.#quickest.get(peer) ?? new Map<number, number>();
    const length = Math.ceil(Math.log2(bytes));
    const quickest = Math.min(tookMs, byLength.get(length) ?? tookMs);
    this.#quickest.set(peer, byLength.set(length, quickest));
    return tookMs - quickest;
  }
}
