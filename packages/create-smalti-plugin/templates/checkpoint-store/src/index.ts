import type { SnapshotStore } from '@smalti/core';
import { type SnapshotStoreOver, snapshotStoreOver } from '@smalti/core/storage';
import { type MediumOptions, openMedium } from './medium.ts';

/** The options that this store uses, out of those that a node passes to `plugins.checkpointStore`. */
export interface StoreOptions extends MediumOptions, Omit<SnapshotStoreOver, 'plugin'> {}

/** Opens a node's checkpoint store. */
export async function openStore(options: StoreOptions): Promise<SnapshotStore> {
  const plugin = { name: 'chunk-files', version: '0.1.0' };
  return await snapshotStoreOver(await openMedium(options), { ...options, plugin });
}
