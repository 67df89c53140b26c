import { SmaltiError } from '@smalti/core';
import type { AncestryPort } from '@smalti/core-internal';
import { EpochKeeper } from '../ancestry/epoch-keeper.ts';
import { EpochLogUploader } from '../ancestry/epoch-log-uploader.ts';
import { GroupAccess } from '../ancestry/group-access.ts';
import type { ArchiveClient } from '../archive/archive-client.ts';
import type { ArchivedCheckpoint } from '../archive/layout.ts';
import { CheckpointUploader, type Upload, type UploaderOptions } from '../upload/checkpoint-uploader.ts';
import type { ExpiryMemory } from '../upload/deferred-expiry.ts';
import type { LogSource } from '../upload/segment-upload.ts';

export interface ArchiveWriterOptions extends UploaderOptions {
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
 * Uploads a group's checkpoints and log to the archive in layout 2, for one term in which this node leads.
 */
export class ArchiveWriter {
  /** The uploader of the log, which is idle until the writer is ready. */
  readonly log: Pick<EpochLogUploader, keyof EpochLogUploader>;
  readonly #client: ArchiveClient;
  readonly #group: GroupAccess;
  readonly #keeper: EpochKeeper;
  readonly #checkpoints: CheckpointUploader;
  #isReady = false;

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
    this.#group = group;
    this.#keeper = keeper;
    this.#checkpoints = isSameCluster
      ? previous.#checkpoints
      : new CheckpointUploader(client, keeper, options);
    this.log = new EpochLogUploader(client, source, keeper, () => this.#isReady);
  }

  /** The state of the uploaded checkpoints. */
  get checkpoints(): Omit<CheckpointUploader, 'upload'> {
    return this.#checkpoints;
  }

  /** True once {@link prepare} has succeeded, so that uploads may begin. */
  get isReady(): boolean {
    return this.#isReady;
  }

  /** An earlier checkpoint cannot be uploaded, because the log does not record its epoch. */
  get minCheckpointIndex(): number {
    return (this.#isReady ? this.#group.ancestry.current()?.epochs[0]?.first : undefined) ?? Infinity;
  }

  /**
   * Lists the archived epochs, and logs the switch to layout 2 if the group has no epochs yet. The writer is
   * not ready afterwards if the leader must first apply more of its log, so call this until it is.
   * @throws SmaltiError `ARCHIVE_FAILED`.
   */
  async prepare(signal: AbortSignal): Promise<void> {
    const applied = this.#group.ancestry.current();
    if (this.#isReady || applied === null) return;
    const hasSwitched = applied.epochs.length > 0;
    // The entries that are not applied yet may hold the switch.
    if (!hasSwitched && !(await this.#group.isInTerm(applied))) return;
    // The leader's line continues through epochs that its log has forgotten.
    await this.#keeper.listEpochs(signal);
    const failure = hasSwitched ? null : await this.#group.propose('switchLayout', signal);
    if (failure !== null) throw this.#notBegunError(`the switch to layout 2 was not committed: ${failure}`);
    this.#isReady = true;
  }

  /** See {@link CheckpointUploader.upload}. */
  async uploadCheckpoint(upload: Upload): Promise<ArchivedCheckpoint> {
    if (!this.#isReady) throw this.#notBegunError('the leader has not applied its log yet');
    return await this.#checkpoints.upload(upload);
  }

  #notBegunError(reason: string): SmaltiError {
    const message = `${this.#client.location}: the backups have not begun, because ${reason}`;
    return new SmaltiError('ARCHIVE_FAILED', message, { retryable: true });
  }
}
