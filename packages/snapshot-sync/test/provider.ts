import type { MemorySnapshotStore } from '@smalti/storage-memory';
import { type ProviderOptions as Entries, HarnessProvider } from '@smalti/sync-harness';
import type { SnapshotSyncMessage } from '../src/index.ts';
import type { Checkpoint } from './checkpoint-at.ts';
import type { Harness } from './harness.ts';

/**
 * A provider's checkpoints and entries. Default: all checkpoints of the harness, and the entries after the
 * last one.
 */
export interface ProviderOptions extends Entries {
  readonly checkpoints?: readonly Checkpoint[];
}

/** A node that serves checkpoints. */
export class Provider extends HarnessProvider<SnapshotSyncMessage> {
  readonly store: MemorySnapshotStore;
  readonly #harness: Harness;

  constructor(harness: Harness, name: string, options: ProviderOptions) {
    const { checkpoints = harness.checkpoints } = options;
    const { first = (checkpoints.at(-1)?.at.index ?? 0) + 1 } = options;
    const store = harness.openStore(harness.sim.node(name), checkpoints);
    super(harness, name, { ...options, first }, store);
    this.#harness = harness;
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
    this.#harness.keep(this.store, checkpoint.chunks, checkpoint.manifest);
    if (keep > 0) return;
    for (const name of [...this.store.data.parts.keys()]) {
      if (!checkpoint.chunks.has(name)) this.store.data.parts.delete(name);
    }
  }
}
