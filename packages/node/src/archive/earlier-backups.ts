/**
 * Finds the backups of earlier clusters in a node's archive, so that an operator does not mistake an empty
 * cluster for the lost one.
 */
import { resolve } from 'node:path';
import { ArchiveClient, type ArchivedCluster, listClusters } from '@smalti/backup';
import { backoffMs, type CheckpointArchive, type Timer } from '@smalti/core';
import type { Platform } from '@smalti/raft';
import type { KvEarlierBackups } from '../service/node-service.ts';
import type { AllSettings } from '../settings/settings.ts';
import { showCommand } from '../settings/shell-quoting.ts';
import { describeCluster } from './archive-labels.ts';
import { locationForCommand, openArchive } from './open-archive.ts';

/** The delay before a failed listing is repeated starts at the minimum, and doubles up to the maximum. */
const MIN_RETRY_MS = 1_000;
const MAX_RETRY_MS = 60_000;
/**
 * The peer address that a restored node with a key and without a peer port is recorded with. Nothing listens
 * there or dials it.
 */
const PLACEHOLDER_ADDRESS = '127.0.0.1:9001';

type Ports = Pick<Platform, 'clock' | 'random' | 'hasher'>;

/** Lists the archive in the background when it is first asked, and keeps trying until that succeeds. */
export class EarlierBackups implements KvEarlierBackups {
  readonly #settings: AllSettings;
  readonly #archive: CheckpointArchive;
  readonly #ports: Ports;
  readonly #ownCluster: () => string | null;
  readonly #hasKey: boolean;
  readonly #closeController = new AbortController();
  #listing: Promise<readonly ArchivedCluster[]> | null = null;
  #retryTimer: Timer | null = null;
  /** Why there is no listing yet. */
  #whyNoListing = 'it has not answered in time';

  private constructor(
    settings: AllSettings,
    archive: CheckpointArchive,
    ports: Ports,
    ownCluster: () => string | null,
    hasKey: boolean,
  ) {
    this.#hasKey = hasKey;
    this.#settings = settings;
    this.#archive = archive;
    this.#ports = ports;
    this.#ownCluster = ownCluster;
  }

  /**
   * Opens the archive without accessing it.
   * @param source the archive's location, or the plugin that provides it.
   * @param ownCluster returns the id of this node's cluster, whose backups do not count.
   * @param hasKey false for a program that supplies no group key.
   */
  static async open(
    settings: AllSettings,
    source: string | CheckpointArchive,
    ports: Ports,
    ownCluster: () => string | null,
    hasKey = true,
  ): Promise<EarlierBackups> {
    const archive = typeof source === 'string' ? await openArchive(source) : source;
    return new EarlierBackups(settings, archive, ports, ownCluster, hasKey);
  }

  /**
   * Describes the backups and how to restore them, or returns null if there are none. It stays pending while
   * the archive fails.
   */
  async describe(): Promise<string | null> {
    this.#listing ??= new Promise((listed) => this.#list(listed));
    const listing = await this.#listing;
    const own = this.#ownCluster();
    const others = listing.filter(({ cluster }) => cluster !== own);
    const [first] = others;
    if (first === undefined) return null;
    // The newest backup may be that of a staging copy, or of another empty cluster, so only the operator can
    // choose.
    const cluster = others.length === 1 ? first.cluster : null;
    return (
      `the archive ${this.#archive.location} has backups of ${others.map(describeCluster).join(', and of ')}. ` +
      'To get that data back, stop all nodes, move their data directories aside, restore one node, and start all as usual' +
      restoreAdvice(this.#settings, cluster, this.#hasKey)
    );
  }

  async warningWithin(timeoutMs: number): Promise<string | null> {
    let timer: Timer | undefined;
    const late = new Promise<string>((warn) => {
      timer = this.#ports.clock.setTimer(timeoutMs, () =>
        warn(
          `the archive ${this.#archive.location} could not be checked for backups of an earlier cluster (${this.#whyNoListing}). ` +
            'If it has some, smalti restore gets that data back',
        ),
      );
    });
    const text = await Promise.race([this.describe(), late]).finally(() => timer?.cancel());
    return text === null ? null : `a new cluster starts empty, and ${text}`;
  }

  close(): void {
    this.#closeController.abort();
    this.#retryTimer?.cancel();
  }

  #list(listed: (clusters: readonly ArchivedCluster[]) => void, failures = 0): void {
    const { signal } = this.#closeController;
    listClusters(new ArchiveClient(this.#archive, this.#ports, 1), signal).then(listed, (error: Error) => {
      if (signal.aborted) return;
      this.#whyNoListing = error.message;
      const again = () => this.#list(listed, failures + 1);
      this.#retryTimer = this.#ports.clock.setTimer(backoffMs(MIN_RETRY_MS, failures, MAX_RETRY_MS), again);
    });
  }
}

/**
 * Returns the end of a sentence, with the command that restores a cluster into this node. The command always
 * selects the cluster, because an empty one adds its own backups to the archive.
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
