import { type CommittedLog, SmaltiError } from '@smalti/core';
import type { AncestryPort } from '@smalti/core-internal';
import { EpochKeeper } from '../ancestry/epoch-keeper.ts';
import { EpochLogUploader } from '../ancestry/epoch-log-uploader.ts';
import { GroupAccess } from '../ancestry/group-access.ts';
import type { ArchiveClient } from '../archive/archive-client.ts';
import type { ArchivedCheckpoint } from '../archive/layout.ts';
import { LogUploader } from '../legacy/log-uploader.ts';
import { CheckpointUploader, type Upload, type UploaderOptions } from '../upload/checkpoint-uploader.ts';
import type { ExpiryMemory } from '../upload/deferred-expiry.ts';
import { DAY_MS, DEFAULT_RETENTION } from '../upload/retention.ts';
import type { LogSource } from '../upload/segment-upload.ts';
import { Handover } from './handover.ts';
import { inspectLocation, type LayoutRequest, requireRefusal } from './location.ts';

export interface ArchiveWriterOptions extends UploaderOptions, LayoutRequest {
  /** The term in which this node leads. Without it, every applied entry counts as one of that term. */
  readonly term?: number;
  /** How long a new leader deletes nothing. Default: five minutes. */
  readonly deleteAfterMs?: number;
  /** Lets a later process delete what has expired while this one had to wait. */
  readonly memory?: ExpiryMemory;
  /** The writer of this node's previous term, whose caches and counters are taken over. */
  readonly previous?: ArchiveWriter | undefined;
}

/**
 * Uploads a group's checkpoints and log to the archive in layout 2, for one term in which this node leads. If
 * the cluster's earlier backups have layout 1, it joins the two with a {@link Handover}.
 */
export class ArchiveWriter {
  /** The uploader of the log, which is idle until the writer is ready. */
  readonly log: Pick<EpochLogUploader, keyof EpochLogUploader> = this.#routeLog();
  readonly #client: ArchiveClient;
  readonly #options: Omit<ArchiveWriterOptions, 'previous'>;
  readonly #group: GroupAccess;
  readonly #keeper: EpochKeeper;
  readonly #checkpoints: CheckpointUploader;
  readonly #log: EpochLogUploader;
  /** The uploader of the log in layout 1, which runs only during a handover. */
  readonly #oldLog: LogUploader;
  readonly #handover: Handover;
  #mayUseLocation = false;
  #isReady = false;
  /** During a handover, the upload of a checkpoint uploads the log too, so the calls need a queue. */
  #logQueue: Promise<unknown> = Promise.resolve();

  constructor(
    client: ArchiveClient,
    source: LogSource,
    ancestry: AncestryPort,
    { previous, ...options }: ArchiveWriterOptions,
  ) {
    const group = new GroupAccess(source, ancestry, options.term ?? 0, client.ports.clock);
    const isSameCluster = previous !== undefined && previous.#group.source.cluster === source.cluster;
    const keeper = isSameCluster
      ? previous.#keeper
      : new EpochKeeper(client, group, options.deleteAfterMs, options.memory);
    keeper.group = group;
    this.#client = client;
    this.#options = options;
    this.#group = group;
    this.#keeper = keeper;
    this.#checkpoints = isSameCluster
      ? previous.#checkpoints
      : new CheckpointUploader(client, keeper, options);
    this.#log = new EpochLogUploader(client, source, keeper);
    this.#oldLog = new LogUploader(client, {
      ...source,
      log: upToTerm(source.log, options.term ?? Infinity),
    });
    this.#handover = new Handover(client, keeper, group);
  }

  /** The state of the uploaded checkpoints. */
  get checkpoints(): Omit<CheckpointUploader, 'upload'> {
    return this.#checkpoints;
  }

  /** True once {@link prepare} has succeeded, so that uploads may begin. */
  get isReady(): boolean {
    return this.#isReady;
  }

  /** True if the cluster's backups in layout 1 are past their retention period. */
  get mayForgetOld(): boolean {
    return this.#handover.mayForgetOld;
  }

  /** An earlier checkpoint cannot be uploaded, because the log does not record its epoch. */
  get minCheckpointIndex(): number {
    return (this.#isReady ? this.#group.ancestry.current()?.epochs[0]?.first : undefined) ?? Infinity;
  }

  /**
   * Checks the location, and logs the switch to layout 2 if the group has no epochs yet. The writer is not
   * ready afterwards if the leader must first apply more of its log, so call this until it is.
   * @throws SmaltiError `ARCHIVE_FAILED`, also if the cluster must not write to this location.
   */
  async prepare(signal: AbortSignal): Promise<void> {
    const applied = this.#group.ancestry.current();
    if (this.#isReady || applied === null) return;
    const hasSwitched = applied.epochs.length > 0;
    // The entries that are not applied yet may hold the switch.
    if (!hasSwitched && !(await this.#group.isInTerm(applied))) return;
    if (!this.#mayUseLocation) await this.#checkLocation(signal);
    const failure = hasSwitched ? null : await this.#group.propose('switchLayout', signal);
    if (failure !== null) throw this.#notBegunError(`the switch to layout 2 was not committed: ${failure}`);
    this.#mayUseLocation = true;
    this.#isReady = await this.#handover.inspect(signal);
  }

  /** See {@link CheckpointUploader.upload}. */
  async uploadCheckpoint(upload: Upload): Promise<ArchivedCheckpoint> {
    const [handover, { manifest, signal }] = [this.#handover, upload];
    if (!this.#isReady) throw this.#notBegunError('the leader has not applied its log yet');
    this.#keeper.replacesOldLayout = handover.needsCheckpoint;
    if (!handover.writesOldLog) return await this.#checkpoints.upload(upload);
    await this.log.upload(signal);
    await handover.storeBridges(manifest, signal);
    const checkpoint = await this.#checkpoints.upload({ ...upload, expectsBackups: false });
    handover.needsCheckpoint = false;
    this.#log.refresh();
    await this.log.upload(signal);
    return checkpoint;
  }

  async #checkLocation(signal: AbortSignal): Promise<void> {
    // The handover needs the keeper to know the archived epochs. The inspection explains a refused listing.
    const listing = await this.#keeper.listEpochs(signal).catch(requireRefusal);
    const isRefused = listing instanceof SmaltiError;
    if (!isRefused && listing.epochs.length > 0) return;
    const refusal = await inspectLocation(this.#client, this.#group.source.cluster, this.#options, signal);
    if (/* mark: location-is-refused */ refusal !== null) throw refusal;
    if (isRefused) await this.#keeper.listEpochs(signal);
  }

  #notBegunError(reason: string): SmaltiError {
    const message = `${this.#client.location}: the backups have not begun, because ${reason}`;
    return new SmaltiError('ARCHIVE_FAILED', message, { retryable: true });
  }

  async #uploadLog(signal: AbortSignal): Promise<void> {
    try {
      await this.#log.upload(signal);
    } finally {
      if (this.#handover.writesOldLog) await this.#oldLog.upload(signal);
    }
    await this.#handover.advance(this.#log.restorableIndex, signal);
  }

  async #checkLog(signal: AbortSignal): Promise<readonly string[]> {
    const { retention = DEFAULT_RETENTION, maxGapMs = DAY_MS } = this.#options;
    const foreign = await this.#log.check(signal);
    await this.#handover.checkOldObjects({ retention, maxGapMs }, signal);
    return foreign;
  }

  /** Runs `work` after the earlier calls for the log, unless the writer is not ready by then. */
  #enqueue<T>(work: () => Promise<T>): Promise<T | undefined> {
    const result = this.#logQueue.then(() => (this.#isReady ? work() : undefined));
    this.#logQueue = result.catch(() => {});
    return result;
  }

  #routeLog(): ArchiveWriter['log'] {
    const writer = this;
    const restorable = () => (this.#handover.needsCheckpoint ? this.#oldLog : this.#log);
    return {
      get uploadedSegments() {
        return writer.#oldLog.uploadedSegments + writer.#log.uploadedSegments;
      },
      get uploadedEntryBytes() {
        return writer.#oldLog.uploadedEntryBytes + writer.#log.uploadedEntryBytes;
      },
      get gap() {
        return restorable().gap;
      },
      get restorableIndex() {
        return restorable().restorableIndex;
      },
      refresh: (listed) => this.#log.refresh(listed),
      upload: (signal) => this.#enqueue(() => this.#uploadLog(signal)),
      check: async (signal) => (await this.#enqueue(() => this.#checkLog(signal))) ?? [],
    };
  }
}

/**
 * Hides the entries of later terms. In the last upload of a deposed leader, they could pass the end of layout
 * 1 that its successor records.
 */
function upToTerm(log: CommittedLog, term: number): CommittedLog {
  return {
    get base() {
      return log.base;
    },
    get commit() {
      return log.commit;
    },
    read: async (first, maxBytes) => (await log.read(first, maxBytes)).filter((entry) => entry.term <= term),
  };
}
