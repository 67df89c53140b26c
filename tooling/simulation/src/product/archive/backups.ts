/** Checks the archive of a cluster, and restores it as the first node of a new one. */
import { inspect, isDeepStrictEqual } from 'node:util';
import { CheckpointDownload, listCheckpoints, type RestorePoint } from '@smalti/backup';
import {
  type ClusterId,
  type GroupLog,
  type StoreCallback,
  silentLogger,
  toHex,
  toPeerId,
} from '@smalti/core';
import { nodeHasher as hasher } from '@smalti/platform-node';
import { appendArchived, bootstrapFromCheckpoint, continueFromCheckpoint } from '@smalti/raft';
import type { TestNode } from 'smalti/internal';
import { formatError } from '../app.ts';
import type { Cluster } from '../cluster.ts';
import { MAX_RECOVERY_MS, type World } from '../world.ts';
import { type AuditedHistory, NEVER_ABORTED } from './oracle.ts';
import type { TrueLog } from './true-log.ts';

/** A node retries a failed backup after a minute at most, and a request can hang for another. */
export const MAX_BACKUP_MS = 2 * MAX_RECOVERY_MS;

export async function waitForFirstBackup(world: World): Promise<void> {
  await world.eventually('backups-restore', MAX_BACKUP_MS, () =>
    world.archive.objects.keys().some((key) => key.includes('/manifests/'))
      ? null
      : 'the archive has no checkpoint',
  );
}

/** Waits until the archive has the cluster's entry at `index`. */
export function waitForBackup(world: World, cluster: string, index: number): Promise<void> {
  return world.eventually('backups-restore', MAX_BACKUP_MS, async () => {
    const listed = await listCheckpoints(world.archiveOracle.createClient(), NEVER_ABORTED);
    const hasEntry = listed.some((each) => each.cluster === cluster && each.index >= index);
    return hasEntry ? null : `no backup has entry ${index}`;
  });
}

/** Verifies all backups. No node may be running, because retention could delete one meanwhile. */
export async function verifyBackups(world: World): Promise<void> {
  const client = world.archiveOracle.createClient();
  for (const backup of await listCheckpoints(client, NEVER_ABORTED)) {
    if (!world.archiveOracle.isBackup(backup)) continue;
    await CheckpointDownload.open(client, backup, NEVER_ABORTED)
      .then((download) => download.verify())
      .catch((error) =>
        world.fail('backups-restore', `the backup at ${backup.index}: ${formatError(error)}`),
      );
  }
}

/** Audits the archive, and returns the history of a cluster that has stopped. */
export async function auditOriginal({ world, trueLog }: Cluster): Promise<AuditedHistory> {
  const histories = (await world.archiveOracle.audit()).filter(({ logs }) =>
    logs.includes(trueLog as TrueLog),
  );
  const [own] = histories.sort((a, b) => a.logs.length - b.logs.length);
  if (own === undefined) throw new Error('the archive has no history of the original');
  return own;
}

/**
 * Returns a random point of those that `smalti verify --list` offers: by one of `times`, or by index. The
 * latter may start from any earlier checkpoint.
 */
export async function pickPoint(
  world: World,
  { history, whole, times }: AuditedHistory,
): Promise<RestorePoint> {
  const { random } = world;
  const ofTimes = world.sim.random.fork('restore by time');
  const checkpoints = [random.pick(whole)];
  const { from, to } = random.pick(history.ranges(checkpoints));
  const index = from.index + (random.chance(0.2) ? 0 : random.below(to.index - from.index + 1));
  const target = times.length > 0 && ofTimes.chance(0.4) ? { time: ofTimes.pick(times) } : { index };
  const point = await history.find(target, NEVER_ABORTED, 'index' in target ? checkpoints : whole);
  if (point === null) throw new Error(`${JSON.stringify(target)} is offered, but cannot be restored`);
  return point;
}

/**
 * Fills the stores of a node that has never run, as `smalti restore` fills a data directory. Returns the id
 * of the new cluster, and the root of the old checkpoint.
 */
export async function restore(world: World, point: RestorePoint, node: TestNode) {
  const download = await CheckpointDownload.open(
    world.archiveOracle.createClient(),
    point.checkpoint,
    NEVER_ABORTED,
  );
  const { log, checkpoints } = node.openStores({ ...node.host.ports, hasher, logger: silentLogger } as never);
  const { root } = download;
  const { incarnation } = log.identity;
  const hasEntries = point.index > point.checkpoint.index;
  const founder = {
    cluster: toHex(world.random.bytes(16)) as ClusterId,
    group: root.group,
    member: { id: toPeerId(node.id), incarnation, address: node.id, preference: 'normal' },
  } as const;
  const checkpoint = (hasEntries ? continueFromCheckpoint : bootstrapFromCheckpoint)(root, founder, hasher);
  await download.restore({ store: checkpoints, checkpoint });
  const opened = await toPromise<GroupLog>((done) => log.openGroup(root.group, done));
  await toPromise((done) =>
    opened.resetTo(checkpoint.manifest.anchor, checkpoint.hardState, checkpoint.birth, done),
  );
  if (hasEntries) {
    const skips = await point.skips(NEVER_ABORTED);
    const entries = { checkpoint: root, skips, batches: point.entries(NEVER_ABORTED) };
    await appendArchived(opened, founder.cluster, entries, hasher);
  }
  node.crash();
  return { cluster: founder.cluster, root };
}

/**
 * Checks that the restored cluster has replayed the commands after the checkpoint, with their original times
 * and results.
 */
export function checkReplay(original: Cluster, restored: Cluster, point: RestorePoint): void {
  const { world } = original;
  for (let index = point.checkpoint.index + 1; index <= point.index; index++) {
    if (original.results.has(index)) world.count('replayed entry');
    const [before, after] = [original, restored].map(({ results }) => results.get(index));
    if (!isDeepStrictEqual(after, before))
      world.fail(
        'backups-restore',
        `entry ${index} has another effect after the restore: ${inspect(after)}, not ${inspect(before)}`,
      );
  }
}

export function toPromise<T = void>(submit: (done: StoreCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) =>
    submit((error, value) => (error === null ? resolve(value) : reject(error))),
  );
}
