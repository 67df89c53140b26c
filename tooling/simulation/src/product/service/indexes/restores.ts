/** Carries the indexes of a cluster over to the clusters that a restore or a recovery creates from it. */
import type { RestorePoint } from '@smalti/backup';
import { type CopiedCluster, indexStampFor } from '@smalti/cli/internal';
import { type ClusterId, type GroupId, type GroupLog, silentLogger, toHex, toPeerId } from '@smalti/core';
import type { CheckpointRoot } from '@smalti/core/checkpoint';
import { nodeHasher as hasher } from '@smalti/platform-node';
import { bootstrapFromSurvivor, inspectSurvivor } from '@smalti/raft';
import { appendOrigin } from '@smalti/raft/internal';
import type { TestNode } from 'smalti/internal';
import { toPromise } from '../../archive/backups.ts';
import { Cluster } from '../../cluster.ts';
import { upgradeAll, waitForIndexes } from './recovery.ts';

/** The id of a new cluster, and the state of the old one from which it starts. */
interface Source extends Pick<CopiedCluster, 'cluster' | 'old'> {
  readonly checkpointIndex: number;
  readonly lastIndex: number;
  readonly time: number;
}

/** Must follow the restore of the first node of `restored`, whose new id is `cluster`. */
export async function restoreIndexes(
  original: Cluster,
  restored: Cluster,
  { checkpoint, index }: RestorePoint,
  { cluster, root }: { readonly cluster: ClusterId; readonly root: CheckpointRoot },
): Promise<void> {
  const old = { cluster: root.cluster, checkpointTerm: root.anchor.term };
  const source = { cluster, old, checkpointIndex: checkpoint.index, lastIndex: index, time: root.time };
  await carryOver(original, restored, root.group, source);
}

/** Waits until a new cluster has rebuilt its indexes, or has kept them because of its stamp. */
export async function checkRestoredIndexes(restored: Cluster): Promise<void> {
  const indexes = restored.deployment?.indexes;
  if (!indexes) return;
  await upgradeAll(restored, indexes);
  await waitForIndexes(restored, indexes);
}

/** Creates a cluster from any stopped node, as `smalti recover` does, and checks its indexes. */
export async function checkRecover(original: Cluster): Promise<void> {
  const { world } = original;
  if (!original.deployment?.indexes) return;
  const recovered = new Cluster(world, 's', []);
  const [lost, node] = [world.random.pick(original.nodes), recovered.addNode('sn1', ['sn1'])];
  const [group] = [...(lost.stores?.log.data.groups.keys() ?? [])] as [GroupId];
  const [from, to] = [await openStores(lost, group), await openStores(node, group)];
  const survivor = await inspectSurvivor(from, hasher);
  const cluster = toHex(world.random.bytes(16)) as ClusterId;
  const member = {
    id: toPeerId(node.id),
    incarnation: to.incarnation,
    address: node.id,
    preference: 'normal',
  } as const;
  await bootstrapFromSurvivor(from, survivor, { cluster, group, member }, to, hasher);
  for (const each of [lost, node]) each.crash();
  world.note('operator', `recovers ${lost.id} at index ${survivor.last.index}`);
  world.count('index seed with a recovery');
  const anchor = survivor.checkpoint?.anchor;
  await carryOver(original, recovered, group, {
    cluster,
    old: { cluster: survivor.cluster, checkpointTerm: anchor?.term ?? null },
    checkpointIndex: anchor?.index ?? 0,
    lastIndex: survivor.last.index,
    time: survivor.time,
  });
  await recovered.start(node);
  await checkRestoredIndexes(recovered);
}

/** Appends the stamp on which the command line decides, unless an older command line runs. */
async function carryOver(original: Cluster, next: Cluster, group: GroupId, source: Source): Promise<void> {
  const [{ world, deployment }, node] = [next, next.nodes[0] as TestNode];
  if (!deployment?.indexes || !original.deployment?.indexes) return;
  deployment.indexes.log.restore(original.deployment.indexes.log, source.checkpointIndex);
  if (world.random.chance(0.3)) return;
  const { cluster, old } = source;
  const stores = await openStores(node, group);
  const platform = { ...node.host.ports, hasher, logger: silentLogger };
  const { signature } = deployment.unobserved;
  const stamp = await indexStampFor({ stores, cluster, signature, old, platform }, (message) =>
    world.note('operator', message),
  );
  world.note('operator', `${stamp === null ? 'does not stamp' : 'stamps'} the indexes`);
  world.count(`index ${stamp === null ? 'distrusted' : 'stamped'} by a restore`);
  const origin = { cluster: old.cluster, index: source.lastIndex, history: null };
  await appendOrigin(stores.log, cluster, origin, source.time, hasher, { commands: stamp ? [stamp] : [] });
  node.crash();
}

async function openStores(node: TestNode, group: GroupId) {
  if (!node.host.running) node.host.restart();
  const { log, checkpoints } = node.openStores({ ...node.host.ports, hasher, logger: silentLogger } as never);
  const opened = await toPromise<GroupLog>((done) => log.openGroup(group, done));
  return { log: opened, checkpoints, incarnation: log.identity.incarnation };
}
