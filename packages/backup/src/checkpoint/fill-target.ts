import type { ChunkName, Manifest, SmaltiError, SnapshotStore, StoreCallback } from '@smalti/core';
import { checkStoreSupports } from '@smalti/core-internal';

/** The checkpoint that a new cluster begins with. */
export interface NewCheckpoint {
  readonly manifest: Manifest;
  /** The new root, and any other reachable chunks that the backup does not contain. */
  readonly parts: ReadonlyMap<ChunkName, Uint8Array>;
}

/** The destination of a restore. */
export interface Target {
  /** An empty store. */
  readonly store: SnapshotStore;
  /** The checkpoint to commit once all its chunks are stored. */
  readonly checkpoint: NewCheckpoint;
}

/** Stores the batches, and then commits the target's checkpoint. */
export async function fillTarget(
  { store, checkpoint }: Target,
  batches: AsyncIterable<ReadonlyMap<ChunkName, Uint8Array>>,
): Promise<void> {
  checkStoreSupports(store, checkpoint.manifest.format);
  const lease = store.lease(null, Number.POSITIVE_INFINITY);
  try {
    for await (const batch of batches) await awaitCallback((done) => store.put(batch, done));
    await awaitCallback((done) => store.put(checkpoint.parts, done));
    await awaitCallback((done) => store.commit(checkpoint.manifest, done));
  } finally {
    lease.release();
  }
}

function awaitCallback(submit: (done: StoreCallback) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    submit((error: SmaltiError | null) => (error === null ? resolve() : reject(error)));
  });
}
