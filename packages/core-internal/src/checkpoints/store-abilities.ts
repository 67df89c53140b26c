import type { SnapshotStore } from '@smalti/core';
import { SmaltiError } from '@smalti/core';

/** Returns the newest checkpoint format version that the store can hold. */
export function storeCheckpointVersion(store: Pick<SnapshotStore, 'checkpointVersion'>): number {
  return store.checkpointVersion ?? 1;
}

/**
 * A store that cannot parse a checkpoint's chunks would refuse its commit, or collect chunks that the
 * checkpoint needs.
 * @throws SmaltiError `STORAGE_VERSION` if the store does not declare this format version.
 */
export function checkStoreSupports(store: SnapshotStore, version: number): void {
  const supported = storeCheckpointVersion(store);
  if (version <= supported) return;
  const text = `the checkpoint has format ${version}, but the checkpoint store ${store.descriptor.name} supports up to ${supported}: upgrade the store to one whose checkpointVersion is ${version}`;
  throw new SmaltiError('STORAGE_VERSION', text, { details: { version, supported } });
}
