import type { ChunkName, Clock, SnapshotStore } from '@smalti/core';

/**
 * A download is kept through a full disk for at least this many milliseconds, because the disk may be full
 * only until the next garbage collection.
 */
const MIN_FULL_DISK_MS = 10_000;

/** A checkpoint lease, and when it expires. */
export interface HeldLease {
  until: number;
  /** Does nothing if the lease has been released already. */
  release(): void;
}

/**
 * Holds the checkpoint leases of the failed sessions of one catch-up, so that the next session can resume
 * their download.
 *
 * On a full disk, the download itself may be in the way. Chunks of an earlier checkpoint can share a file
 * with chunks of the current one, and a store without free space can delete only whole files. So a download
 * that stays blocked is given up altogether. That happens once for each checkpoint: if a download that began
 * from nothing does not fit, the disk is too small.
 */
export class DownloadLeases {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #store: Pick<SnapshotStore, 'has'> | null;
  #leases: HeldLease[] = [];
  /** The checkpoint that the leader had announced when the newest session began, and since when. */
  #wanted: { readonly root: ChunkName | null; readonly since: number };
  /** The newest chunk that a session has stored. If it is missing, the store has deleted the download. */
  #newestChunk: ChunkName | null = null;
  #storedAt: number;
  /** The checkpoint whose download began after the store had deleted the previous download. */
  #restartedRoot: ChunkName | null = null;

  constructor(clock: Pick<Clock, 'now'>, store: Pick<SnapshotStore, 'has'> | null) {
    this.#clock = clock;
    this.#store = store;
    this.#storedAt = clock.now();
    this.#wanted = { root: null, since: this.#storedAt };
  }

  /** @param root the checkpoint that the leader announces. */
  onSessionStarted(root: ChunkName | null): void {
    if (root !== this.#wanted.root) this.#wanted = { root, since: this.#clock.now() };
    if (this.#newestChunk === null || this.#store?.has(this.#newestChunk)) return;
    this.#newestChunk = null;
    this.#restartedRoot = root;
  }

  /** Records that a session has stored a chunk that was new to the store. */
  onChunkStored(name: ChunkName): void {
    this.#newestChunk = name;
    this.#storedAt = this.#clock.now();
  }

  /** Takes over the leases of a session that has ended. */
  keep(leases: Iterable<HeldLease>): void {
    const now = this.#clock.now();
    this.#leases = [...this.#leases, ...leases].filter(({ until }) => until > now);
  }

  /**
   * Gives up the download if the disk has stayed full. The wait is at least as long as the download of the
   * wanted checkpoint has taken, which is what starting again would cost.
   */
  onDiskFull(): void {
    const { root, since } = this.#wanted;
    if (root === this.#restartedRoot) return;
    const fullMs = this.#clock.now() - this.#storedAt;
    if (fullMs >= /* mark: full-disk-wait */ Math.max(MIN_FULL_DISK_MS, this.#storedAt - since))
      this.release();
  }

  /** Releases all leases. The store then collects the chunks that no checkpoint needs. */
  release(): void {
    for (const lease of this.#leases.splice(0)) lease.release();
  }
}
