import { type Logger, silentLogger } from '@smalti/core';
import { NodeScheduler, openDisk } from '@smalti/platform-node';
import { RestoreMarker, StoreDirectory } from '@smalti/raft/internal';
import { exists } from './create.ts';

/**
 * Marks a directory under construction as that of the first node of `cluster`.
 * @throws SmaltiError `STORAGE_*`.
 */
export async function createRestoreMarker(data: string, cluster: string): Promise<void> {
  await RestoreMarker.create(await openDirectory(data, false), cluster);
}

/**
 * Returns the marker of a node that holds its directory's lock, or null if there is none.
 * @throws SmaltiError `STORAGE_*`.
 */
export async function openRestoreMarker(data: string, logger: Logger): Promise<RestoreMarker | null> {
  return await RestoreMarker.open(await openDirectory(data, false), logger);
}

/**
 * Returns the cluster that was restored into a directory and is still forming, or null. It changes nothing.
 * @throws SmaltiError `STORAGE_*`.
 */
export async function readRestoredCluster(data: string): Promise<string | null> {
  if (!(await exists(data))) return null;
  return (await RestoreMarker.open(await openDirectory(data, true), silentLogger))?.cluster ?? null;
}

async function openDirectory(data: string, readOnly: boolean): Promise<StoreDirectory> {
  const ports = { scheduler: new NodeScheduler(), logger: silentLogger };
  return new StoreDirectory(ports, await openDisk(data, { readOnly, create: false }), readOnly);
}
