import type { ChunkName, Hasher } from '@smalti/core';
import type { CheckpointRoot } from '@smalti/core/checkpoint';
import { fillTarget, type Target } from '../checkpoint/fill-target.ts';
import { BackupReader } from './backup-reader.ts';
import type { ByteSource, ReadOptions } from './byte-source.ts';
import { verifyBackup } from './verify-backup.ts';

/** The approximate total size of the chunks in one write to the store. */
const BATCH_BYTES = 1024 * 1024;

/** The options of `restoreBackup`. */
export interface RestoreBackupOptions<T extends Target = Target> extends ReadOptions {
  /**
   * Creates the store, and the new cluster's checkpoint from the backup's root. Called once, after the backup
   * is verified.
   */
  begin(root: CheckpointRoot): Promise<T>;
}

/**
 * Restores a backup into a store, as the first checkpoint of a new cluster. The backup is verified before
 * anything else happens. The manifest is written last, so a failed restore leaves no checkpoint in the store.
 *
 * @throws SmaltiError as `verifyBackup` does, or a `STORAGE_*` error of the store. Errors of `begin` are
 * passed on.
 */
export async function restoreBackup<T extends Target>(
  source: ByteSource,
  options: RestoreBackupOptions<T>,
): Promise<T> {
  const { hasher, progress = () => {} } = options;
  const all = 3 * source.length;
  const { root } = await verifyBackup(source, { hasher, progress: (done) => progress(done, all) });
  const target = await options.begin(root);
  await fillTarget(
    target,
    readBatches(source, hasher, (done) => progress(2 * source.length + done, all)),
  );
  progress(all, all);
  return target;
}

/** Yields all chunks except the root, which belongs to the old cluster and is replaced. */
async function* readBatches(
  source: ByteSource,
  hasher: Hasher,
  onProgress: (done: number) => void,
): AsyncGenerator<ReadonlyMap<ChunkName, Uint8Array>, void> {
  const reader = await BackupReader.open(source, hasher);
  let batch = new Map<ChunkName, Uint8Array>();
  let bytes = 0;
  for await (const chunk of reader.parts()) {
    if (chunk.name === reader.manifest.root) continue;
    batch.set(chunk.name, chunk.bytes);
    bytes += chunk.bytes.length;
    if (bytes < BATCH_BYTES) continue;
    yield batch;
    batch = new Map();
    bytes = 0;
    onProgress(chunk.offset);
  }
  yield batch;
}
