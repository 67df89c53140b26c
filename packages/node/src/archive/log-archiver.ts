import type { ArchiveUploader, LogUploader } from '@smalti/backup';
import type { Platform } from '@smalti/raft';

/** How often new entries are uploaded. */
const UPLOAD_EVERY_MS = 10_000;
/** How often the leader of an idle group checks that the archive is unchanged. */
const IDLE_CHECK_MS = 60_000;
/** How often the leader of a busy group lists the log, because one lost segment makes all later ones useless. */
const LIST_EVERY_MS = 60_000;

export interface LogArchiverDeps {
  readonly uploader: Pick<LogUploader, keyof LogUploader>;
  readonly checkpoints: Pick<ArchiveUploader, 'hasChanged'>;
  /** The maximum time between two checkpoints. The log is uploaded at least as often. */
  readonly everyMs: number;
  readonly platform: Pick<Platform, 'clock' | 'logger'>;
  /** Called if the archive was emptied or has a new writer. */
  onChange(): void;
  onFailure(): void;
}

/** Uploads the log during one period of leadership, and once more after it. Times are on the monotonic clock. */
export class LogArchiver {
  /** A restore has every write from before this time. */
  completeAt: number | null = null;
  error: string | null = null;
  readonly #deps: LogArchiverDeps;
  readonly #aborted = new AbortController();
  #rounds = Promise.resolve();
  #openRounds = 0;
  #nextAt = 0;
  /** When the first segment since the last listing was sent; null if there is none. */
  #unlistedSince: number | null = null;
  #checkedAt = Number.NEGATIVE_INFINITY;

  constructor(deps: LogArchiverDeps) {
    this.#deps = deps;
  }

  get restorableIndex(): number | null {
    return this.#deps.uploader.restorableIndex;
  }

  get gap(): string | null {
    return this.#deps.uploader.gap;
  }

  /** Starts an upload if one is due. */
  check(): void {
    if (this.#openRounds === 0 && this.#deps.platform.clock.now() >= this.#nextAt) void this.flush();
  }

  /** Makes the next check upload the log, and verify that it follows a checkpoint in the archive. */
  refresh(): void {
    this.#deps.uploader.refresh();
    this.#unlistedSince = null;
    this.hurry();
  }

  /** Makes the next check upload the log. */
  hurry(): void {
    this.#nextAt = 0;
  }

  /** Uploads the entries that are committed now, after the upload in progress. It never rejects. */
  flush(): Promise<void> {
    this.#openRounds += 1;
    this.#rounds = this.#rounds.then(() => this.#upload());
    return this.#rounds;
  }

  abort(): void {
    this.#aborted.abort();
  }

  async #upload(): Promise<void> {
    const { uploader, checkpoints, everyMs, platform, onChange, onFailure } = this.#deps;
    const { signal } = this.#aborted;
    const [startedAt, sent] = [platform.clock.now(), uploader.uploadedSegments];
    this.#nextAt = startedAt + Math.min(UPLOAD_EVERY_MS, everyMs);
    try {
      signal.throwIfAborted();
      if (startedAt - (this.#unlistedSince ?? startedAt) >= LIST_EVERY_MS) {
        uploader.refresh();
        this.#unlistedSince = null;
      }
      await uploader.upload(signal);
      if (uploader.uploadedSegments > sent) this.#unlistedSince ??= startedAt;
      const isIdle = uploader.uploadedSegments === sent && this.error === null;
      if (isIdle && startedAt - this.#checkedAt < IDLE_CHECK_MS) return;
      this.#checkedAt = startedAt;
      if (await checkpoints.hasChanged(signal)) onChange();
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
      this.#openRounds -= 1;
    }
  }
}
