import { type ChunkName, cursor } from '@smalti/core';
import type { CheckpointHeader } from '@smalti/core/checkpoint';
import { CheckpointCutter, CheckpointViews, type ItemSource } from '@smalti/raft/internal';
import { simHasher } from '@smalti/simulator';

export const HEADER = {
  format: { version: 1, minBytes: 256, targetBytes: 300, maxBytes: 400 },
  cluster: 'c3'.repeat(16),
  group: 'a1'.repeat(32),
  anchor: cursor(1, 1),
  time: 0,
  machine: { signature: 'test/1', version: 1 },
  configuration: new Uint8Array(1),
} as CheckpointHeader;

/** Writes checkpoints to memory, and opens views of them. */
export class Disk {
  readonly #chunks = new Map<ChunkName, Uint8Array>();
  leases = 0;
  readonly views = new CheckpointViews({
    hasher: simHasher,
    cacheBytes: 50_000,
    store: {
      getNow: (name) => this.#chunks.get(name) ?? null,
      manifests: () => [],
      lease: (root) => {
        this.leases += 1;
        return { root, renew() {}, release: () => void this.leases-- };
      },
    },
  });

  cut(source: ItemSource) {
    const cutter = new CheckpointCutter({
      header: HEADER,
      sections: new Map([['machine', source]]),
      hasher: simHasher,
    });
    while (cutter.result === null)
      for (const { name, bytes } of cutter.step(1e9)) this.#chunks.set(name, bytes);
    return cutter.result;
  }

  /** Returns the number of chunks that `work` reads. */
  countReads(work: () => unknown): number {
    const before = this.views.coldReads;
    work();
    return this.views.coldReads - before;
  }
}
