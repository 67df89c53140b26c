import type { SnapshotSyncOptions } from '@smalti/snapshot-sync';
import { collectionsOf } from './collections-of.ts';
import { FourCollections } from './four-collections.ts';
import { KvCluster, type KvClusterOptions, type KvMember } from './kv-cluster.ts';

/** The timeout for filling a cluster, in milliseconds. */
const FILL_TIMEOUT_MS = 600_000;

/** Returns one collection of each kind, on this member. */
export function fourCollectionsOf(member: KvMember): FourCollections {
  return new FourCollections(collectionsOf(member));
}

/** Creates a cluster with these collections, and compacts its log up to a checkpoint. */
export async function compactedCollections(
  fill: (four: FourCollections) => Promise<unknown>,
  snapshotSync: SnapshotSyncOptions = {},
  options: KvClusterOptions = {},
): Promise<KvCluster> {
  const cluster = await new KvCluster({ ...options, snapshotSync }).ready();
  await cluster.converge();
  await cluster.sim.complete(fill(fourCollectionsOf(cluster.member('n1'))), FILL_TIMEOUT_MS);
  await cluster.compactLogs();
  return cluster;
}
