import { resolve } from 'node:path';
import { ArchiveClient, chunkArchive, DEFAULT_RETENTION } from '@smalti/backup';
import { ArchiveWriter } from '@smalti/backup/internal';
import {
  type AnyStateMachine,
  type CheckpointArchive,
  type ChunkArchive,
  type ChunkRead,
  invariant,
  isSnapshotStateMachine,
} from '@smalti/core';
import type { AncestryPort } from '@smalti/core-internal';
import type { Platform } from '@smalti/raft';
import { refuseBuildOutput } from '../data-directory/build-output.ts';
import type { AnyGroup } from '../machine/node-machine.ts';
import type { NodePlugins } from '../plugins/node-plugins.ts';
import type { ArchiveStatus } from '../service/archive-status.ts';
import type { KvCheckpoints } from '../service/kv-checkpoints.ts';
import { settingName } from '../settings/schema.ts';
import type { AllSettings } from '../settings/settings.ts';
import { UsageError } from '../settings/usage-error.ts';
import { ArchiveMemory } from './archive-memory.ts';
import { Archiver, NON_LEADER_STATUS } from './archiver.ts';
import { refuseEarlierBackups } from './earlier-backups.ts';
import { isS3Url, locationForCommand, openArchive, withLoggedWarnings } from './open-archive.ts';

const DEFAULT_EVERY_MS = 15 * 60_000;
/**
 * Retention treats a gap between two checkpoints as a jump of time if it exceeds the backup interval, or a
 * day, by this much.
 */
const GAP_TOLERANCE_MS = 3_600_000;
const DAY_MS = 86_400_000;
/**
 * A lagging node can fall back on its peers, so it gives up on an archive request sooner than an upload does.
 */
const CATCH_UP_ATTEMPTS = 3;

/**
 * The checkpoint archive of a node: a source of chunks while the node catches up, and the target of its
 * backups while it leads.
 */
export class NodeArchive {
  readonly parts: ChunkArchive;
  readonly #client: ArchiveClient;
  readonly #archiveMemory: ArchiveMemory;
  readonly #platform: Platform;
  readonly #writerOptions: Omit<ConstructorParameters<typeof ArchiveWriter>[3], 'term'>;
  readonly #everyMs: number;
  readonly #store: CheckpointArchive;
  readonly #commandArguments: readonly string[];
  #archiver: Archiver | null = null;
  #ancestry: AncestryPort | null = null;
  /** The writer of the newest leadership, whose caches and counters the next one takes over. */
  #writer: ArchiveWriter | undefined;
  #receivedBytes = 0;

  private constructor(
    archive: CheckpointArchive,
    settings: AllSettings,
    memory: ArchiveMemory,
    platform: Platform,
  ) {
    const {
      archiveGenerations: generations = DEFAULT_RETENTION.generations,
      archiveDays: days = DEFAULT_RETENTION.days,
    } = settings;
    const logger = platform.logger.with({ archive: archive.location });
    this.#client = new ArchiveClient(archive, platform);
    this.#archiveMemory = memory;
    this.#platform = { ...platform, logger };
    this.#store = archive;
    // Only a plugin's module knows how to reach its store.
    const { archive: location, configFile } = settings;
    this.#commandArguments =
      location === undefined
        ? ['--config', configFile === undefined ? 'MODULE_WITH_THE_ARCHIVE_PLUGIN' : resolve(configFile)]
        : [locationForCommand(location)];
    const everyMs = settings.archiveEveryMs ?? DEFAULT_EVERY_MS;
    const isRequested = settings.archiveLayout === '2';
    if (isRequested)
      logger.warn(
        `${settingName(settings, 'archiveLayout')} switches the whole location to layout 2, even if this node is a copy of the cluster that uses it, and releases up to 0.6.0 then cannot restore from there: prefer a new location, and remove the setting after the switch`,
      );
    this.#everyMs = everyMs;
    this.#writerOptions = {
      isRequested,
      retention: {
        generations,
        days,
        keepsLastDay: (settings.archiveGenerations ?? Infinity) > DEFAULT_RETENTION.generations,
      },
      maxGapMs: Math.min(everyMs, DAY_MS) + GAP_TOLERANCE_MS,
      warn: (message) => logger.warn(message),
    };
    const source = chunkArchive(new ArchiveClient(archive, platform, CATCH_UP_ATTEMPTS));
    this.parts = {
      open: async (...args) => {
        const chunks = await source.open(...args);
        return {
          has: (name) => chunks.has(name),
          plan: (names, maxBytes) => chunks.plan(names, maxBytes).map((read) => this.#withByteCount(read)),
        };
      },
    };
  }

  /**
   * Opens the configured archive without accessing it, so an outage cannot prevent a restart or a join.
   * @throws SmaltiError `BAD_OPTION`.
   */
  static async open(
    settings: AllSettings,
    plugins: NodePlugins,
    machine: AnyStateMachine,
    platform: Platform,
  ): Promise<NodeArchive> {
    if (!isSnapshotStateMachine(machine)) {
      const rule = 'needs a state machine with snapshots, because an archive holds checkpoints';
      throw new UsageError(settingName(settings, 'archive'), undefined, rule);
    }
    const { archive: location, data } = settings;
    const store = location === undefined ? plugins.given.archive : await openArchive(location, data);
    invariant(store !== undefined, 'an archive is configured');
    const archive = withLoggedWarnings(store, platform.logger);
    plugins.use('archive', [archive]);
    return new NodeArchive(archive, settings, await ArchiveMemory.open(settings.data), platform);
  }

  get status(): ArchiveStatus {
    const status = this.#archiver?.status ?? { ...NON_LEADER_STATUS, uploads: { done: 0, failed: 0 } };
    // Only the leader writes, so the store's warnings would go stale on a follower.
    const ofStore = status.bytes === null ? [] : (this.#store.warnings ?? []);
    // The epochs of a group that has switched elsewhere name nothing in a location with layout 1.
    const epoch = status.layout === 1 ? undefined : this.#ancestry?.current()?.epochs.at(-1);
    return {
      location: this.#client.location,
      ...status,
      history: epoch?.id.slice(0, 8) ?? null,
      warnings: [...(status.warnings ?? []), ...ofStore],
      sentBytes: this.#writer?.checkpoints.uploadedBytes ?? 0,
      receivedBytes: this.#receivedBytes,
    };
  }

  /**
   * Starts the backups of a group. The caller passes the group's events to the returned archiver, and lets
   * the archiver finish before it closes the group.
   */
  serve(group: AnyGroup, checkpoints: KvCheckpoints): Archiver {
    const { ancestry } = group;
    ancestry.requireDates();
    this.#ancestry = ancestry;
    this.#archiver = new Archiver({
      group,
      checkpoints,
      client: this.#client,
      commandArguments: this.#commandArguments,
      createWriter: (source, term) => {
        const memory = this.#archiveMemory.expiryOf(source.cluster);
        const options = { ...this.#writerOptions, term, previous: this.#writer, memory };
        this.#writer = new ArchiveWriter(this.#client, source, ancestry, options);
        return this.#writer;
      },
      memory: this.#archiveMemory,
      ancestry,
      everyMs: this.#everyMs,
      platform: this.#platform,
    });
    return this.#archiver;
  }

  /** Refuses a new cluster beside earlier backups, and one whose backups the next build would delete. */
  async checkBootstrap(settings: AllSettings, hasKey: boolean, signal: AbortSignal): Promise<void> {
    await refuseEarlierBackups({ settings, archive: this.#store, ports: this.#platform, hasKey }, signal);
    // The listing has shown that the volume responds, so this cannot hang on a lost mount.
    const { archive: location } = settings;
    if (location !== undefined && !isS3Url(location))
      await refuseBuildOutput(location, settingName(settings, 'archive'));
  }

  /** See {@link Archiver.awaitLayout}. */
  async awaitLayout(): Promise<void> {
    await this.#archiver?.awaitLayout();
  }

  #withByteCount(read: ChunkRead): ChunkRead {
    const run: ChunkRead['run'] = async (signal) => {
      const chunks = await read.run(signal);
      for (const chunk of chunks) this.#receivedBytes += chunk?.length ?? 0;
      return chunks;
    };
    return { ...read, run };
  }
}
