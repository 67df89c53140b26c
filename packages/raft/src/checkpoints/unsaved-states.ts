import type { ChunkName, Manifest, SnapshotLease, SnapshotStore } from '@smalti/core';
import type { DivergedStateSaver } from '../api/checkpoints.ts';

/** The delay before a failed save is retried, in milliseconds. */
const RETRY_MS = 5_000;

interface UnsavedCheckpoint {
  readonly manifest: Manifest;
  /** Protects the chunks, since the store does not always have a manifest for them. */
  readonly lease: SnapshotLease;
  hasFailed: boolean;
}

/**
 * Holds this node's checkpoints that differ from the majority's until the saver has copied them, because the
 * minority may be right. Until then they are not deleted, and no checkpoint is installed. Without a saver,
 * nothing is held.
 */
export class UnsavedStates {
  readonly #saver: DivergedStateSaver | null;
  readonly #store: Pick<SnapshotStore, 'lease'>;
  /** Called after each attempt to save. */
  readonly #onSaveAttempted: () => void;
  readonly #abortOnClose = new AbortController();
  #queue: UnsavedCheckpoint[] = [];
  /**
   * The root hash of the last checkpoint that was saved. Its manifest stays in the store for a moment longer.
   */
  #lastSavedRoot: ChunkName | null = null;
  #isBusy = false;
  #retryAt = 0;

  constructor(saver: DivergedStateSaver | null, store: Pick<SnapshotStore, 'lease'>, attempted: () => void) {
    this.#saver = saver;
    this.#store = store;
    this.#onSaveAttempted = attempted;
  }

  get isEmpty(): boolean {
    return this.#queue.length === 0;
  }

  /** True if the last attempt to save the next checkpoint failed. */
  get isFailing(): boolean {
    return this.#queue[0]?.hasFailed ?? false;
  }

  has({ root }: Manifest): boolean {
    return this.#queue.some(({ manifest }) => manifest.root === root);
  }

  /** Queues a checkpoint whose chunks are in the store. Saving starts at the next `poll`. */
  add(manifest: Manifest): void {
    if (this.#saver === null || this.#abortOnClose.signal.aborted) return;
    if (this.has(manifest) || manifest.root === this.#lastSavedRoot) return;
    const lease = this.#store.lease(manifest.root, Number.MAX_SAFE_INTEGER);
    this.#queue.push({ manifest, lease, hasFailed: false });
  }

  /** @returns the milliseconds until the next check is needed, unless an event comes first. */
  poll(now: number): number {
    const next = this.#queue[0];
    if (next === undefined || this.#isBusy) return Number.POSITIVE_INFINITY;
    if (next.hasFailed && now < this.#retryAt) return this.#retryAt - now;
    this.#retryAt = now + RETRY_MS;
    void this.#save(next);
    return Number.POSITIVE_INFINITY;
  }

  close(): void {
    this.#abortOnClose.abort();
    for (const { lease } of this.#queue) lease.release();
    this.#queue = [];
  }

  async #save(next: UnsavedCheckpoint): Promise<void> {
    const { signal } = this.#abortOnClose;
    this.#isBusy = true;
    try {
      await this.#saver?.save(next.manifest, signal);
      this.#lastSavedRoot = next.manifest.root;
      this.#queue.shift()?.lease.release();
    } catch {
      // The saver reports the reason in its alarm.
      next.hasFailed = true;
    }
    this.#isBusy = false;
    if (!signal.aborted) this.#onSaveAttempted();
  }
}
