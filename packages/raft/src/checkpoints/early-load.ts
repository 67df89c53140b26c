import type { Anchor, ChunkName, SnapshotStore } from '@smalti/core';
import { run, type Steps } from '@smalti/core/steps';
import { CheckpointReader } from './checkpoint-reader.ts';
import { IncomingChunks } from './incoming-chunks.ts';
import { type LoadDeps, type LoadedCheckpoint, loadSteps } from './load.ts';

/**
 * The reader's time slices are this many times their usual length, so that it keeps pace with the arriving
 * chunks.
 */
const SLICE_FACTOR = 4;

/** The dependencies of {@link EarlyLoad}. */
export interface EarlyLoadDeps extends Omit<LoadDeps, 'store'> {
  readonly store: Pick<SnapshotStore, 'has' | 'get'>;
}

/**
 * Loads a checkpoint while its chunks are being fetched, so that they are read from memory and little work
 * remains after the last one arrives. Every chunk is verified against its hash, so the result equals a load
 * from the store. A failure is harmless: the installer then loads from the store, and reports any error from
 * that load.
 */
export class EarlyLoad {
  readonly anchor: Anchor;
  readonly #chunks: IncomingChunks;
  /** Undefined while loading; null after a failure, or once the result was taken. */
  #loadedCheckpoint: LoadedCheckpoint | null | undefined;
  #isOver = false;
  #onEnded: () => void = () => {};
  #onRead: () => void = () => {};

  constructor(anchor: Anchor, deps: EarlyLoadDeps) {
    this.anchor = anchor;
    this.#chunks = new IncomingChunks(deps.store, deps.clock, deps.scheduler);
    const get: SnapshotStore['get'] = (name, done) => {
      this.#onRead();
      this.#chunks.get(name, done);
    };
    const reader = new CheckpointReader(
      { ...deps, store: { get } },
      anchor,
      () => this.#isOver,
      SLICE_FACTOR,
    );
    run(loadSteps(reader, anchor, deps.machine), (_, loaded) => {
      this.#loadedCheckpoint = loaded ?? null;
      if (this.#isOver) this.#release();
      this.#onEnded();
    });
  }

  /** Receives chunks that are being written to the store. */
  addChunks(chunks: ReadonlyMap<ChunkName, Uint8Array>): void {
    this.#chunks.addChunks(chunks);
  }

  /** Signals that a write to the store has completed. */
  stored(): void {
    this.#chunks.stored();
  }

  /**
   * Returns the result after all chunks have arrived, or null if the checkpoint must be loaded from the
   * store. This must be the last call. `onRead` is called for each chunk that remains to be read.
   */
  *takeResult(onRead: () => void): Steps<LoadedCheckpoint | null> {
    this.#onRead = onRead;
    this.#chunks.end();
    if (this.#loadedCheckpoint === undefined) {
      yield (resume) => {
        this.#onEnded = () => resume(null, undefined);
      };
    }
    const loaded = this.#loadedCheckpoint ?? null;
    this.#loadedCheckpoint = null;
    return loaded;
  }

  /** Cancels the load. */
  stop(): void {
    this.#isOver = true;
    this.#chunks.end();
    this.#release();
  }

  #release(): void {
    this.#loadedCheckpoint?.machine.release();
    this.#loadedCheckpoint = null;
  }
}
