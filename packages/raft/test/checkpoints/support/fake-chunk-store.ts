import {
  type Anchor,
  type ChunkName,
  type GroupLog,
  type Manifest,
  type Scheduler,
  type SmaltiError,
  type SnapshotStore,
  sameCursor,
} from '@smalti/core';
import { LogState, logOver } from '@smalti/core/storage';
import type { CapturedState } from '../../../src/checkpoints/capture.ts';
import { CheckpointCutter } from '../../../src/cutting/checkpoint-cutter.ts';
import { GROUP } from '../../machine/support/applier-harness.ts';

/** A minimal in-memory snapshot store for a replica. It records requests and can inject failures. */
export class FakeChunkStore implements SnapshotStore {
  readonly descriptor = {
    name: 'test/chunks',
    version: '0.1.0',
    contract: 'snapshot-store',
    contractVersion: 1,
  } as const;
  readonly chunks = new Map<ChunkName, Uint8Array>();
  readonly leased: (ChunkName | null)[] = [];
  list: Manifest[] = [];
  /** If set, the next commit fails with this error. */
  refusal: SmaltiError | null = null;
  readonly #scheduler: Scheduler;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  manifests(): readonly Manifest[] {
    return this.list;
  }

  has(name: ChunkName): boolean {
    return this.chunks.has(name);
  }

  get(name: ChunkName, done: Parameters<SnapshotStore['get']>[1]): void {
    this.#scheduler.nextTurn(() => done(null, this.chunks.get(name) ?? null));
  }

  put(chunks: ReadonlyMap<ChunkName, Uint8Array>, done: Parameters<SnapshotStore['put']>[1]): void {
    for (const [name, bytes] of chunks) this.chunks.set(name, Uint8Array.from(bytes));
    this.#scheduler.nextTurn(() => done(null));
  }

  commit(manifest: Manifest, done: Parameters<SnapshotStore['commit']>[1]): void {
    this.#scheduler.nextTurn(() => {
      const error = this.refusal;
      if (error === null) {
        this.list = [...this.list.filter(({ anchor }) => !sameCursor(anchor, manifest.anchor)), manifest];
        this.list.sort((a, b) => a.anchor.index - b.anchor.index);
      }
      done(error);
    });
  }

  drop(anchor: Manifest['anchor'], done: Parameters<SnapshotStore['drop']>[1]): void {
    this.list = this.list.filter((each) => !sameCursor(each.anchor, anchor));
    this.#scheduler.nextTurn(() => done(null));
  }

  lease(root: ChunkName | null): ReturnType<SnapshotStore['lease']> {
    this.leased.push(root);
    return { root, renew: () => {}, release: () => void this.leased.splice(this.leased.indexOf(root), 1) };
  }

  close(done: Parameters<SnapshotStore['close']>[0]): void {
    this.#scheduler.nextTurn(() => done(null));
  }

  /**
   * Splits the state snapshot into chunks and stores them. Commits the manifest unless `manifest` is null.
   */
  storeCheckpoint(
    captured: CapturedState,
    manifest: { readonly agreed: boolean } | null = { agreed: true },
  ): Anchor {
    const chunker = new CheckpointCutter(captured.checkpoint);
    while (chunker.result === null) {
      for (const { name, bytes } of chunker.step(64 * 1024)) this.chunks.set(name, bytes);
    }
    captured.release();
    const { name: root, bytes } = chunker.result;
    const anchor = { at: captured.at, root };
    if (manifest !== null) this.list.push({ anchor: captured.at, root, format: 1, bytes, ...manifest });
    return anchor;
  }
}

/** A log in memory. */
export function memoryLog(scheduler: Scheduler, state = new LogState()): GroupLog {
  return logOver(GROUP, state, (value, error, done) => scheduler.nextTurn(() => done(error, value)));
}
