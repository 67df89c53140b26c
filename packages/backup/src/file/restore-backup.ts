import type {
  CheckpointRoot,
  Hasher,
  Manifest,
  PartName,
  SmaltiError,
  SnapshotStore,
  StoreCallback,
} from '@smalti/core';
import { ArchiveReader } from './backup-reader.ts';
import type { ByteSource, ReadOptions } from './byte-source.ts';
import { verifyArchive } from './verify-backup.ts';

/** The approximate total size of the chunks in one write to the store. */
const BATCH_BYTES = 1024 * 1024;

/** The checkpoint that a new cluster begins with. */
export interface NewCheckpoint {
  readonly manifest: Manifest;
  /** The new root, and any other reachable chunks that the archive does not contain. */
  readonly parts: ReadonlyMap<PartName, Uint8Array>;
}

/** The destination of a restore. */
export interface Target {
  /** An empty store. */
  readonly store: SnapshotStore;
  readonly checkpoint: NewCheckpoint;
}

/** The options of `restoreArchive`. */
export interface Restoring<T extends Target = Target> extends ReadOptions {
  /** Creates the store, and the new cluster's checkpoint from the archive's root. Called once, after the archive is verified. */
  begin(root: CheckpointRoot): Promise<T>;
}

/**
 * Restores an archive into a store, as the first checkpoint of a new cluster. The archive is verified before anything else happens. The
 * manifest is written last, so a failed restore leaves no checkpoint in the store.
 *
 * @throws SmaltiError as `verifyArchive` does, or a `STORAGE_*` error of the store. Errors of `begin` are passed on.
 */
export async function restoreArchive<T extends Target>(
  source: ByteSource,
  restoring: Restoring<T>,
): Promise<T> {
  const { hasher, progress = () => {} } = restoring;
  const all = 3 * source.length;
  const { root } = await verifyArchive(source, { hasher, progress: (done) => progress(done, all) });
  const target = await restoring.begin(root);
  await fillTarget(
    target,
    batchesOf(source, hasher, (done) => progress(2 * source.length + done, all)),
  );
  progress(all, all);
  return target;
}

/** Stores the batches, and then commits the target's checkpoint. */
export async function fillTarget(
  { store, checkpoint }: Target,
  batches: AsyncIterable<ReadonlyMap<PartName, Uint8Array>>,
): Promise<void> {
  const lease = store.lease(null, Number.POSITIVE_INFINITY);
  try {
    for await (const batch of batches) await settled((done) => store.put(batch, done));
    await settled((done) => store.put(checkpoint.parts, done));
    await settled((done) => store.commit(checkpoint.manifest, done));
  } finally {
    lease.release();
  }
}

/** Yields all chunks except the root, which belongs to the old cluster and is replaced. */
async function* batchesOf(
  source: ByteSource,
  hasher: Hasher,
  onProgress: (done: number) => void,
): AsyncGenerator<ReadonlyMap<PartName, Uint8Array>, void> {
  const reader = await ArchiveReader.open(source, hasher);
  let batch = new Map<PartName, Uint8Array>();
  let bytes = 0;
  for await (const part of reader.parts()) {
    if (part.name === reader.manifest.root) continue;
    batch.set(part.name, part.bytes);
    bytes += part.bytes.length;
    if (bytes < BATCH_BYTES) continue;
    yield batch;
    batch = new Map();
    bytes = 0;
    onProgress(part.offset);
  }
  yield batch;
}

function settled(submit: (done: StoreCallback) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    submit((error: SmaltiError | null) => (error === null ? resolve() : reject(error)));
  });
}
