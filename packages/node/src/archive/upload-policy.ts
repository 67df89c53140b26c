import { chunkSourceOf } from '@smalti/backup';
import type { Clock, CommittedLog, Hasher, Manifest, SnapshotStore } from '@smalti/core';
import { openRoot } from '@smalti/core/checkpoint';
import type { LogArchiver } from './log-archiver.ts';

/** A checkpoint is uploaded if the archived log has not reached it after this long. */
const MAX_LOG_DELAY_MS = 20_000;
/**
 * No checkpoint is skipped this long after the last upload, because retention keeps one for each day and
 * takes long gaps for clock jumps.
 */
const MAX_SKIP_MS = 3_600_000;
/** A checkpoint is uploaded once a restore would replay a log of this share of the state's size. */
const MAX_REPLAY_SHARE = 0.5;
/**
 * Retention keeps the log between two archived checkpoints if the second has less than this share of the
 * first one's size.
 */
const SIZE_DROP_RATIO = 0.75;

export interface UploadPolicyDeps {
  readonly log: Pick<CommittedLog, 'base'>;
  readonly archivedLog: Pick<LogArchiver, 'restorableIndex' | 'uploadedEntryBytes'>;
  readonly store: SnapshotStore;
  readonly clock: Pick<Clock, 'now'>;
  readonly hasher: Hasher;
}

/** A checkpoint, with the monotonic time and the total size of the archived entries when its upload began. */
interface UploadStart {
  readonly manifest: Manifest;
  readonly at: number;
  readonly entryBytes: number;
}

/**
 * Decides which checkpoints one leader uploads. A checkpoint may be skipped while the archived log leads to
 * it from an archived one. The archiver asks every second, so a skip is never final.
 */
export class UploadPolicy {
  readonly #deps: UploadPolicyDeps;
  #lastUpload: UploadStart | null = null;
  #newest: Manifest | null = null;
  /** The checkpoint format and the machine version of the last root that was read. */
  #versions: string | null = null;
  /**
   * The index of the last checkpoint with other versions than its predecessor, or with a much smaller size.
   */
  #changeIndex = 0;
  /** The index of the last entry that skips a command. */
  #skipEntryIndex = 0;
  /** The oldest checkpoint that the archived log has not reached, and the time when that was noticed. */
  #unreached: { readonly index: number; readonly since: number } | null = null;
  /** The index of the last result of `takeBeforeDrop`. */
  #beforeDropIndex = 0;

  constructor(deps: UploadPolicyDeps) {
    this.#deps = deps;
  }

  /** Records the node's newest checkpoint. The archiver also calls this during an upload. */
  observe(newest: Manifest): void {
    const { archivedLog, clock } = this.#deps;
    const { index } = newest.anchor;
    const reached = archivedLog.restorableIndex ?? 0;
    if (this.#unreached === null || this.#unreached.index <= reached)
      this.#unreached = index <= reached ? null : { index, since: clock.now() };
    if (index <= (this.#newest?.anchor.index ?? 0)) return;
    if (this.#newest !== null && isSizeDrop(this.#newest, newest)) this.#changeIndex = index;
    this.#newest = newest;
    void this.#compareVersions(newest);
  }

  /**
   * Makes the first checkpoint after a skip entry due, because a restore from it does not meet the failing
   * command.
   */
  noteSkipEntry(index: number): void {
    this.#skipEntryIndex = Math.max(this.#skipEntryIndex, index);
  }

  /** Runs the upload of a checkpoint, and records its success. */
  async track<T>(manifest: Manifest, upload: () => Promise<T>): Promise<T> {
    const { archivedLog, clock } = this.#deps;
    const start = { manifest, at: clock.now(), entryBytes: archivedLog.uploadedEntryBytes };
    this.observe(manifest);
    const result = await upload();
    this.#lastUpload = start;
    return result;
  }

  /** @param requested the index of the newest checkpoint that a caller has asked for, or 0. */
  mustUpload(newest: Manifest, requested: number): boolean {
    const { archivedLog, clock } = this.#deps;
    const last = this.#lastUpload;
    if (last === null || this.#isLogBehind()) return true;
    const isDue = (index: number): boolean =>
      last.manifest.anchor.index < index && index <= newest.anchor.index;
    return (
      [requested, this.#changeIndex, this.#skipEntryIndex].some(isDue) ||
      isSizeDrop(last.manifest, newest) ||
      archivedLog.uploadedEntryBytes - last.entryBytes >= MAX_REPLAY_SHARE * newest.bytes ||
      clock.now() - last.at >= MAX_SKIP_MS
    );
  }

  /**
   * Returns a skipped checkpoint whose successor is much smaller, but only once. Retention would miss that
   * loss if the state had grown since the last upload.
   * @param manifests the node's checkpoints, oldest first.
   */
  takeBeforeDrop(manifests: readonly Manifest[]): Manifest | undefined {
    if (this.#lastUpload === null) return undefined;
    const before = manifests.findLast((each, i) => isSizeDrop(each, manifests[i + 1] ?? each));
    const handled = Math.max(this.#lastUpload.manifest.anchor.index, this.#beforeDropIndex);
    if (before === undefined || before.anchor.index <= handled) return undefined;
    this.#beforeDropIndex = before.anchor.index;
    return before;
  }

  #isLogBehind(): boolean {
    const { log, archivedLog, clock } = this.#deps;
    const { restorableIndex } = archivedLog;
    if (restorableIndex === null || restorableIndex < log.base) return true;
    return this.#unreached !== null && clock.now() - this.#unreached.since >= MAX_LOG_DELAY_MS;
  }

  /**
   * Reads the root, because the version in force can be ahead of the checkpoint. The upload reports a root
   * that cannot be read.
   */
  async #compareVersions({ root, format, anchor }: Manifest): Promise<void> {
    const { store, hasher } = this.#deps;
    const versions = await chunkSourceOf(store)
      .get([root])
      .then(([bytes]) =>
        bytes == null ? null : `${format} ${openRoot(root, bytes, hasher).machine.version}`,
      )
      .catch(() => null);
    const hasChanged = versions === null || versions !== this.#versions;
    if (hasChanged) this.#changeIndex = Math.max(this.#changeIndex, anchor.index);
    this.#versions = versions;
  }
}

function isSizeDrop(before: Manifest, after: Manifest): boolean {
  return after.bytes < SIZE_DROP_RATIO * before.bytes;
}
