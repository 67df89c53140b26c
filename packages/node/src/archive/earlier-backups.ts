/**
 * Refuses a new cluster beside the backups of an earlier one. Nodes that have all lost their data directories
 * would otherwise serve an empty state as if it were the old one.
 */
import { createHash } from 'node:crypto';
import { resolve } from 'node:path';
import { ArchiveClient, listCheckpoints, listClusters } from '@smalti/backup';
import { type CheckpointArchive, SmaltiError } from '@smalti/core';
import type { Platform } from '@smalti/raft';
import { SETTINGS, settingName, variableOf } from '../settings/schema.ts';
import type { AllSettings } from '../settings/settings.ts';
import { showCommand } from '../settings/shell-quoting.ts';
import { describeCluster } from './archive-labels.ts';
import { locationForCommand } from './open-archive.ts';

/** How long a node tries to list its archive before it gives up bootstrapping. */
const LISTING_TIMEOUT_MS = 30_000;
/**
 * How long a refusal waits for the times and hosts of the backups, which are slower to read than their ids.
 */
const DETAILS_TIMEOUT_MS = 3_000;
/**
 * The peer address that a restored node with a key and without a peer port is recorded with. Nothing listens
 * there or dials it.
 */
const PLACEHOLDER_ADDRESS = '127.0.0.1:9001';

/** The node that is about to create a cluster. */
export interface Founding {
  readonly settings: AllSettings;
  readonly archive: CheckpointArchive;
  readonly ports: Pick<Platform, 'clock' | 'random' | 'hasher'>;
  /** False for a program that supplies no group key. */
  readonly hasKey: boolean;
}

/**
 * Resolves if the archive has no backups, or if the setting `confirmEmptyStart` confirms exactly those that
 * it has.
 * @throws SmaltiError `ALREADY_BORN`; `ARCHIVE_FAILED` if the archive cannot be listed.
 */
export async function refuseEarlierBackups(founding: Founding, signal: AbortSignal): Promise<void> {
  const { settings, archive, hasKey } = founding;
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
  const message =
    `a new cluster would start empty, but the archive ${archive.location} has backups of ${names.join(', and of ')}. ` +
    `To start empty nevertheless, ${confirmationAdvice(settings, code)}. ` +
    'To get the data back, stop all nodes, move their data directories aside, restore one node, and start all as usual' +
    restoreAdvice(settings, lost, hasKey);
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

function confirmationAdvice(settings: AllSettings, code: string): string {
  const name = settingName(settings, 'confirmEmptyStart');
  const how =
    settings.origin === 'options'
      ? `the option ${name}: '${code}'`
      : `the variable ${variableOf(SETTINGS.confirmEmptyStart)}=${code}, or run smalti node with ${name} ${code}`;
  const given = settings.confirmEmptyStart;
  const stale = given === undefined ? '' : ` (the given ${given} does not confirm these backups)`;
  return `give every node ${how}${stale}`;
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

/**
 * Returns the end of a sentence, with the command that restores a cluster into this node.
 * @param cluster null if the operator has to choose one.
 */
function restoreAdvice(settings: AllSettings, cluster: string | null, hasKey: boolean): string {
  const { id, data, listen, archive, network, keyFile, configFile, origin, machine, plugins } = settings;
  const address = settings.advertise ?? settings.peers[id] ?? listen;
  const words = ['smalti', 'restore'];
  const notes =
    cluster === null ? ['CLUSTER is the id of the lost cluster, which need not have the newest backup'] : [];
  const show = (): string => `${notes.length === 0 ? '' : ` (${notes.join('; ')})`}: ${showCommand(words)}`;
  if (archive !== undefined) words.push(locationForCommand(archive));
  words.push('--cluster', cluster ?? 'CLUSTER', '--id', id, '--data', data === '' ? 'DIR' : resolve(data));
  if (hasKey) words.push('--listen', listen || PLACEHOLDER_ADDRESS);
  if (address !== listen) words.push('--advertise', address);
  if (network !== 'smalti') words.push('--network', network);
  if (origin !== 'options') {
    words.push('--key-file', resolve(keyFile));
    if (configFile !== undefined) words.push('--config', resolve(configFile));
    return show();
  }
  // A program's options are in no file that the command could read.
  if (hasKey) {
    notes.push('KEY_FILE is a file with the option key');
    words.push('--key-file', 'KEY_FILE');
  }
  if (data === '') notes.push('DIR is the option data');
  if (
    machine !== undefined ||
    [plugins?.archive, plugins?.logStore, plugins?.checkpointStore].some(Boolean)
  ) {
    notes.push('MODULE exports the options machine and plugins as its default object');
    words.push('--config', 'MODULE');
  }
  return show();
}
