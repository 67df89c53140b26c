/**
 * Refuses a new cluster beside the backups of an earlier one. Nodes that have all lost their data directories
 * would otherwise serve an empty state as if it were the old one.
 */
import { createHash } from 'node:crypto';
import { ArchiveClient, listCheckpoints, listClusters } from '@smalti/backup';
import { type CheckpointArchive, SmaltiError } from '@smalti/core';
import type { Platform } from '@smalti/raft';
import { describeCluster } from './archive-labels.ts';
import type { ArchiveSettings } from './archive-settings.ts';

/** How long a node tries to list its archive before it gives up bootstrapping. */
const LISTING_TIMEOUT_MS = 30_000;
/**
 * How long a refusal waits for the times and hosts of the backups, which are slower to read than their ids.
 */
const DETAILS_TIMEOUT_MS = 3_000;

/** The node that is about to create a cluster. */
export interface Founding {
  readonly settings: Pick<ArchiveSettings, 'confirmEmptyStart' | 'advice'>;
  readonly archive: CheckpointArchive;
  readonly ports: Pick<Platform, 'clock' | 'random' | 'hasher'>;
}

/**
 * Resolves if the archive has no backups, or if the setting `confirmEmptyStart` confirms exactly those that
 * it has.
 * @throws SmaltiError `ALREADY_BORN`; `ARCHIVE_FAILED` if the archive cannot be listed.
 */
export async function refuseEarlierBackups(founding: Founding, signal: AbortSignal): Promise<void> {
  const { settings, archive } = founding;
  const checkpoints = await readArchive(founding, LISTING_TIMEOUT_MS, signal, listCheckpoints).catch(
    (error: Error) => /* mark: unlisted-archive */ Promise.reject(unlistedError(archive, error)),
  );
  const clusters = [...new Set(checkpoints.map(({ cluster }) => cluster))].sort();
  const code = confirmationCode(/* mark: confirmed-clusters */ clusters);
  if (clusters.length === 0 || settings.confirmEmptyStart === code) return;
  const names = await readArchive(founding, DETAILS_TIMEOUT_MS, signal, listClusters).then(
    (listing) => listing.map(describeCluster),
    () => clusters.map((cluster) => `cluster ${cluster}`),
  );
  // The newest backup may be that of a staging copy, so only the operator can choose among several.
  const lost = clusters.length === 1 ? (clusters[0] as string) : null;
  const { confirmEmptyStart: given, advice } = settings;
  const stale = given === undefined ? '' : ` (the given ${given} does not confirm these backups)`;
  const message =
    `a new cluster would start empty, but the archive ${archive.location} has backups of ${names.join(', and of ')}. ` +
    `To start empty nevertheless, give every node ${advice.confirmation(code)}${stale}. ` +
    'To get the data back, stop all nodes, move their data directories aside, restore one node, and start all as usual' +
    advice.restore(lost);
  throw new SmaltiError('ALREADY_BORN', message, {
    outcome: 'not-applied',
    details: { clusters, confirmEmptyStart: code },
  });
}

/**
 * A node cannot remember that a confirmation was used, because its directory is what gets lost. The code
 * therefore depends on all clusters in the archive, and the new cluster's first backup makes it invalid. Its
 * prefix keeps YAML from reading it as a number.
 */
function confirmationCode(sortedClusters: readonly string[]): string {
  return `empty-${createHash('sha256').update(sortedClusters.join()).digest('hex').slice(0, 12)}`;
}

/** An archive that cannot be listed has no code, and a fixed one would disable the check for good. */
function unlistedError({ location }: CheckpointArchive, cause: Error): SmaltiError {
  const message =
    `a new cluster would start empty, and the archive ${location} cannot be checked for backups of an earlier one: ${cause.message}. ` +
    'Repair the access to the archive. If it has backups, smalti restore gets that data back. ' +
    'To start empty without the check, start once without the archive';
  return new SmaltiError('ARCHIVE_FAILED', message, { cause, outcome: 'not-applied' });
}

/** Runs `read`, whose requests are retried for at most `timeoutMs`. */
async function readArchive<T>(
  { archive, ports }: Founding,
  timeoutMs: number,
  signal: AbortSignal,
  read: (client: ArchiveClient, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const client = new ArchiveClient(archive, ports, Number.POSITIVE_INFINITY);
  const late = new AbortController();
  const timer = ports.clock.setTimer(timeoutMs, () =>
    late.abort(new Error(`timed out after ${timeoutMs} ms (${client.trouble ?? 'the listing is too slow'})`)),
  );
  try {
    return await read(client, AbortSignal.any([signal, late.signal]));
  } finally {
    timer.cancel();
  }
}
