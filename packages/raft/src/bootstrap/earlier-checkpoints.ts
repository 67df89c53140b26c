import { type ClusterId, type Cursor, SmaltiError, type SnapshotStore, showCursor } from '@smalti/core';

/**
 * A checkpoint in the store of a node whose log is empty. A store that keeps its data outside the data
 * directory can outlive that directory.
 */
export interface EarlierCheckpoint {
  readonly at: Cursor;
  /** The cluster that took the checkpoint, or the reason why its root cannot be read. */
  readonly cluster: ClusterId | SmaltiError;
}

/** No message advises deleting the checkpoints, because they may be the last copy of their cluster's data. */
const USE_ANOTHER_STORE = 'configure another, empty checkpoint store, and keep this one';

/**
 * Returns the error of a node that must not enter a cluster with these checkpoints, or null. The node would
 * serve them as that cluster's, and refuse them at its next start.
 *
 * @param joined the cluster that the node is about to join, or null if it is about to create one.
 */
export function judgeEarlierCheckpoints(
  checkpoints: readonly EarlierCheckpoint[],
  joined: ClusterId | null,
): SmaltiError | null {
  const other = checkpoints.findLast(({ cluster }) => cluster !== joined);
  if (other === undefined) return null;
  const { at, cluster } = other;
  const found = `this node's log is empty, but its checkpoint store has a checkpoint at ${showCursor(at)}`;
  const goal = joined === null ? 'create a new cluster' : `join cluster ${joined}`;
  if (typeof cluster === 'string') {
    const text = `${found} of cluster ${cluster}. To continue that cluster, give the node its data directory. To ${goal}, ${USE_ANOTHER_STORE}`;
    return new SmaltiError('STORAGE_FOREIGN', text, { details: { found: cluster } });
  }
  const text = `${found} whose cluster is unknown (${cluster.message}). After a read error, check the disk and start the node again. Otherwise, to ${goal}, ${USE_ANOTHER_STORE}`;
  return new SmaltiError(cluster.code, text, { cause: cluster });
}

/**
 * Refuses a store that has checkpoints as that of a restored or recovered cluster.
 * @throws SmaltiError `STORAGE_FOREIGN`.
 */
export function refuseUsedCheckpointStore(store: SnapshotStore): void {
  const newest = store.manifests().at(-1);
  if (newest === undefined) return;
  const text =
    `the checkpoint store ${store.descriptor.name} already has a checkpoint at ${showCursor(newest.anchor)}, but a new cluster needs an empty one. ` +
    `It may be the only copy of the old cluster's data: ${USE_ANOTHER_STORE}. The store's factory can derive the location from its directory`;
  throw new SmaltiError('STORAGE_FOREIGN', text);
}
