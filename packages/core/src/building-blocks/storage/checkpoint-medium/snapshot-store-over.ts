import type { PluginDescriptor } from '../../../contracts/descriptor.ts';
import type { Manifest, SnapshotStore } from '../../../contracts/storage/snapshot-store.ts';
import type { Clock, Scheduler } from '../../../ports/clock.ts';
import type { Hasher } from '../../../ports/hasher.ts';
import { closeQuietly, storageErrorOf } from '../medium/medium-errors.ts';
import type { CheckpointMedium } from './checkpoint-medium.ts';
import { MediumSnapshotStore } from './medium-snapshot-store.ts';
import { chunkNamesIn, decodeManifest, manifestKeysIn } from './stored-values.ts';

/** The options of `snapshotStoreOver`. The context of `plugins.checkpointStore` has all except `plugin`. */
export interface SnapshotStoreOver {
  /** Times the leases and the garbage collection. */
  readonly clock: Clock;
  /** Defers the callbacks. */
  readonly scheduler: Scheduler;
  /** Verifies chunks and manifests. */
  readonly hasher: Hasher;
  /**
   * The name and version of the package that provides the medium. Keep the name, because a data directory
   * records it.
   */
  readonly plugin: Pick<PluginDescriptor, 'name' | 'version'>;
  /**
   * The context has this field if `smalti doctor` or `smalti recover` only reads the store. The store then
   * collects no garbage, because the medium may be read-only, or a node may be writing a checkpoint to it.
   */
  readonly copyOf?: string;
}

/**
 * Creates a checkpoint store on top of a durable medium. The store verifies chunks, keeps the leases, and
 * collects garbage. It keeps the names of all chunks in memory.
 *
 * Rejects with `STORAGE_CORRUPT` if a manifest is damaged, or with the medium's error. In each case it closes
 * the medium.
 */
export async function snapshotStoreOver(
  medium: CheckpointMedium,
  given: SnapshotStoreOver,
): Promise<SnapshotStore> {
  try {
    const keys = await medium.keys();
    const manifests: Manifest[] = [];
    // Never skip an unreadable manifest: the store would then collect the chunks of its checkpoint.
    for (const key of manifestKeysIn(keys))
      manifests.push(decodeManifest(await medium.read(key), given.hasher, `${medium.location}: ${key}`));
    return new MediumSnapshotStore(medium, given, chunkNamesIn(keys), manifests);
  } catch (error) {
    await closeQuietly(medium);
    throw storageErrorOf(error, medium.location);
  }
}
