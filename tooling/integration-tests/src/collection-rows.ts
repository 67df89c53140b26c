import type { SnapshotSyncOptions } from '@smalti/snapshot-sync';
import { collectionsOf } from './collections-of.ts';
import { FourCollections } from './four-collections.ts';
import { KvCluster, type KvClusterOptions, type KvMember } from './kv-cluster.ts';

/** Of all that a cluster is filled with, in milliseconds. */
const FILLED_MS = 600_000;

/** One of each kind, as that member has them. */
export function fourOf(member: KvMember): FourCollections {
  return new FourCollections(collectionsOf(member));
}

/** A cluster that has these, and nothing of its log but what comes after a checkpoint. */
export async function frozenCollections(
  fill: (four: FourCollections) => Promise<unknown>,
  snapshotSync: SnapshotSyncOptions = {},
  options: KvClusterOptions = {},
): Promise<KvCluster> {
  const cluster = await new KvCluster({ ...options, snapshotSync }).ready();
  const isKnown = (): boolean =>
    cluster.running.every(({ group }) => group.status().machineVersion.inForce >= 3);
  await cluster.until('collections are known to all', isKnown);
  await cluster.sim.complete(fill(fourOf(cluster.member('n1'))), FILLED_MS);
  await cluster.freeze();
  return cluster;
}
