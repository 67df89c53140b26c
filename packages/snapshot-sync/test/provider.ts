import type { MemorySnapshotStore } from '@smalti/storage-memory';
import { BenchProvider, type ProviderOptions as Entries } from '@smalti/sync-harness';
import type { SnapshotSyncMessage } from '../src/index.ts';
import type { Bench } from './bench.ts';
import type { Checkpoint } from './checkpoint-at.ts';

/** What a provider has. Default: all checkpoints of the bench, and the entries after the last one. */
export interface ProviderOptions extends Entries {
  readonly checkpoints?: readonly Checkpoint[];
}

/** A node that serves checkpoints. */
export class Provider extends BenchProvider<SnapshotSyncMessage> {
  readonly store: MemorySnapshotStore;
  readonly #bench: Bench;

  constructor(bench: Bench, name: string, options: ProviderOptions) {
    const { checkpoints = bench.checkpoints } = options;
    const { first = (checkpoints.at(-1)?.at.index ?? 0) + 1 } = options;
    const store = bench.openStore(bench.sim.node(name), checkpoints);
    super(bench, name, { ...options, first }, store);
    this.#bench = bench;
    this.store = store;
  }

  /** Also deletes the provider's checkpoints. */
  override wipe(): void {
    this.store.data.parts.clear();
    this.store.data.manifests = [];
    super.wipe();
  }

  /** Adds a complete checkpoint and drops older ones. */
  replace(checkpoint: Checkpoint, keep = 0): void {
    this.store.data.manifests = keep === 0 ? [] : this.store.data.manifests.slice(-keep);
    this.#bench.keep(this.store, checkpoint.chunks, checkpoint.manifest);
    if (keep > 0) return;
    for (const name of [...this.store.data.parts.keys()]) {
      if (!checkpoint.chunks.has(name)) this.store.data.parts.delete(name);
    }
  }
}
