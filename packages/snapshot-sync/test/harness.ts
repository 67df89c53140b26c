import type { PeerId } from '@smalti/core';
import { type SimNode, simHasher } from '@smalti/simulator';
import { MemorySnapshotStore, type MemorySnapshots } from '@smalti/storage-memory';
import { type JoinerOptions as Entries, SyncHarness, type SyncHarnessOptions } from '@smalti/sync-harness';
import { type SnapshotSyncMessage, type SnapshotSyncOptions, snapshotSync } from '../src/index.ts';
import type { Checkpoint } from './checkpoint-at.ts';
import { Joiner } from './joiner.ts';
import { Provider, type ProviderOptions } from './provider.ts';

export interface JoinerOptions extends Entries {
  /** The complete checkpoints that the joiner already has. */
  readonly own?: readonly Checkpoint[];
}

/** By default, the joiner must install a checkpoint. */
export type HarnessOptions = SyncHarnessOptions &
  JoinerOptions & {
    readonly checkpoints?: readonly Checkpoint[];
    readonly options?: SnapshotSyncOptions;
  };

/** A node that fetches a checkpoint, and several that serve it. */
export class Harness extends SyncHarness<SnapshotSyncMessage, Provider, ProviderOptions> {
  readonly checkpoints: readonly Checkpoint[];
  readonly options: SnapshotSyncOptions;
  readonly joiner: Joiner;

  constructor(options: HarnessOptions) {
    super(options);
    this.checkpoints = options.checkpoints ?? [];
    const newest = this.checkpoints.at(-1);
    this.anchor = newest === undefined ? null : { at: newest.at, root: newest.root };
    // Fetching has no rate limit, unless a test is about a busy group.
    this.options = { busyBytesPerSecond: 0, ...options.options };
    this.joiner = new Joiner(this, { mustInstall: true, ...options });
  }

  strategy() {
    return snapshotSync(this.options);
  }

  /**
   * By default, a sync provider has all checkpoints and the source log. Its log is pruned up to the last
   * checkpoint.
   */
  protected make(name: string, options: ProviderOptions = {}): Provider {
    return new Provider(this, name, options);
  }

  openStore(node: SimNode, held: readonly Checkpoint[], data?: MemorySnapshots): MemorySnapshotStore {
    const { clock, scheduler } = node.ports;
    const store = new MemorySnapshotStore({
      clock,
      scheduler,
      hasher: simHasher,
      ...(data === undefined ? {} : { data }),
    });
    for (const { chunks, manifest } of held) this.keep(store, chunks, manifest);
    return store;
  }

  keep(store: MemorySnapshotStore, chunks: Checkpoint['chunks'], manifest: Checkpoint['manifest']): void {
    for (const [name, bytes] of chunks) store.data.parts.set(name, bytes);
    store.data.manifests = [...store.data.manifests, manifest];
  }

  /** Returns the chunk bytes delivered, in total or from one peer. */
  chunkBytes(from?: PeerId | string): number {
    return this.delivered
      .filter((each) => from === undefined || each.from === from)
      .flatMap(({ message }) => (message.type === 'parts' ? message.parts : []))
      .reduce((sum, { length }) => sum + length, 0);
  }

  /** Runs until `share` of the checkpoint's bytes are durable on the joiner. */
  runTo(share: number, ms = 60_000): void {
    const { bytes = 0 } = this.checkpoints.at(-1) ?? {};
    this.runUntil(() => this.joiner.storedBytes >= share * bytes, ms);
  }
}
