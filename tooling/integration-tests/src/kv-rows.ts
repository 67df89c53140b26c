import type { KvCommand } from '@smalti/node-cluster';
import type { SnapshotSyncOptions } from '@smalti/snapshot-sync';
import { expect } from 'vitest';
import { KvCluster, type KvClusterOptions, type KvMember } from './kv-cluster.ts';

/**
 * The approximate size of an item in a checkpoint, and the size limits of a state sync response, in bytes.
 */
const ITEM_BYTES = 32;
const MIN_BATCH_BYTES = 4 * 1024;
const MAX_BATCH_BYTES = 16 * 1024 * 1024;

/** Returns the response size that carries about `count` typical items. */
export function batchBytesFor(count: number): number {
  return Math.min(MAX_BATCH_BYTES, Math.max(MIN_BATCH_BYTES, count * ITEM_BYTES));
}

/** Creates a cluster with these commands applied, and compacts its log up to a checkpoint. */
export async function compactedCluster(
  commands: readonly KvCommand[],
  snapshotSync: SnapshotSyncOptions = {},
  options: KvClusterOptions = {},
): Promise<KvCluster> {
  const cluster = new KvCluster({ ...options, snapshotSync });
  await cluster.ready();
  await cluster.writeEach(commands);
  await cluster.compactLogs();
  return cluster;
}

/**
 * Asserts that the read-only node installed a checkpoint and received no log entry from before that
 * checkpoint.
 */
export function expectInstalled(cluster: KvCluster, { id, group }: KvMember): void {
  const { log, sync } = group.status();
  const anchors = cluster.ids.map((voter) => cluster.member(voter).group.checkpoints.list());
  const base = group.checkpoints.list().find(({ anchor }) => anchor.index === log.first - 1);
  const shown = `${id} ${JSON.stringify(sync?.totals)}\n${cluster.describe()}`;
  expect(base, shown).toMatchObject({ agreed: true });
  expect(
    anchors.flat().map(({ root }) => root),
    shown,
  ).toContain(base?.root);
  expect(sync?.totals, shown).toMatchObject({ failed: 0 });
  expect(sync?.totals.done, shown).toBeGreaterThan(0);
  expect(sync?.totals.entries, shown).toBeLessThanOrEqual(log.last - log.first + 1);
}

/** Runs until the read-only node has started fetching checkpoint chunks. */
export async function untilFetching(cluster: KvCluster, { group }: KvMember): Promise<void> {
  const begun = (): boolean => group.status().sync?.session?.progress?.phase === 'fetching';
  expect(await cluster.sim.runUntil(begun, 20_000), cluster.describe()).toBe(true);
}
