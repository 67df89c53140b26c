import type { ArchiveWriter } from '@smalti/backup/internal';
import type { Platform } from '@smalti/raft';

/** How often new entries are uploaded. */
const UPLOAD_EVERY_MS = 10_000;
/**
 * How often a leader lists the end of the log and the epochs. One lost segment makes all later ones
 * useless, and another writer's objects show a copied data directory. A copy begins with an election, so the
 * first check comes early.
 */
const CHECK_EVERY_MS = 60_000;
const FIRST_CHECK_MS = 10_000;

export interface LogArchiverDeps {
  readonly uploader: ArchiveWriter['log'];
  readonly checkpoints: Pick<ArchiveWriter['checkpoints'], 'hasChanged' | 'isEmptied'>;
  /** The maximum time between two archived checkpoints. The log is uploaded at least as often. */
  readonly everyMs: number;
  readonly platform: Pick<Platform, 'clock' | 'logger'>;
  /** Called if the archive has lost its checkpoint or has a new writer. */
  onChange(): void;
  onFailure(): void;
}

/**
 * Uploads the log during one period of leadership, and once more after it. Times are on the monotonic clock.
 */
export class LogArchiver {
  /** A restore has every write from before this time. */
  completeAt: number | null = null;
  error: string | null = null;
  readonly #deps: LogArchiverDeps;
  readonly #abortController = new AbortController();
  #uploadQueue = Promise.resolve();
  #pendingUploadCount = 0;
  #nextUploadAt = 0;
  #nextCheckAt: number;

  constructor(deps: LogArchiverDeps) {
    this.#deps = deps;
    this.#nextCheckAt = deps.platform.clock.now() + FIRST_CHECK_MS;
  }

  get restorableIndex(): number | null {
    return this.#deps.uploader.restorableIndex;
  }

  get uploadedEntryBytes(): number {
    return this.#deps.uploader.uploadedEntryBytes;
  }

  get gap(): string | null {
    return this.#deps.uploader.gap;
  }

  /** Starts an upload if one is due. */
  check(): void {
    if (this.#pendingUploadCount === 0 && this.#deps.platform.clock.now() >= this.#nextUploadAt)
      void this.flush();
  }

  /** Makes the next check upload the log, and verify that it follows a checkpoint in the archive. */
  refresh(listed?: ArchiveWriter['checkpoints']['listedCheckpoints']): void {
    this.#deps.uploader.refresh(listed);
    this.requestUpload();
  }

  /** Makes the next check upload the log. */
  requestUpload(): void {
    this.#nextUploadAt = 0;
  }

  /** Uploads the entries that are committed now, after the upload in progress. It never rejects. */
  flush(): Promise<void> {
    this.#pendingUploadCount += 1;
    this.#uploadQueue = this.#uploadQueue.then(() => this.#upload());
    return this.#uploadQueue;
  }

  abort(): void {
    this.#abortController.abort();
  }

  async #upload(): Promise<void> {
    const { uploader, checkpoints, everyMs, platform, onChange, onFailure } = this.#deps;
    const { signal } = this.#abortController;
    const [startedAt, sent] = [platform.clock.now(), uploader.uploadedSegments];
    this.#nextUploadAt = startedAt + Math.min(UPLOAD_EVERY_MS, everyMs);
    try {
      signal.throwIfAborted();
      await uploader.upload(signal);
      const isCheckDue = startedAt >= this.#nextCheckAt;
      if (!isCheckDue && uploader.uploadedSegments === sent && this.error === null) return;
      const wasRestorable = uploader.restorableIndex !== null;
      const hasChanged = isCheckDue
        ? await checkpoints.hasChanged(signal, await uploader.check(signal))
        : await checkpoints.isEmptied(signal);
      if (isCheckDue) this.#nextCheckAt = startedAt + CHECK_EVERY_MS;
      if (hasChanged || (wasRestorable && uploader.restorableIndex === null)) onChange();
      else if (uploader.restorableIndex !== null) this.completeAt = startedAt;
      if (this.error !== null) platform.logger.info('the log is archived again');
      this.error = null;
    } catch (error) {
      if (signal.aborted) return;
      const reason = error instanceof Error ? error.message : String(error);
      if (this.error === null)
        platform.logger.warn('the upload of the log to the archive failed', { reason });
      this.error = reason;
      onFailure();
    } finally {
      this.#pendingUploadCount -= 1;
    }
  }
}
