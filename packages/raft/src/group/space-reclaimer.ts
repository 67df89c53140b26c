import type { Clock, SnapshotStore, StoreCallback } from '@smalti/core';

/** Every group on a full disk reports it, so the stores are asked at most once in this many milliseconds. */
const MIN_INTERVAL_MS = 500;

/**
 * Asks all checkpoint stores of a node to collect garbage when a disk is full. The garbage of an idle group
 * may be what fills it.
 */
export class SpaceReclaimer {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #stores: () => readonly SnapshotStore[];
  #askedAt = Number.NEGATIVE_INFINITY;

  /** @param stores returns the stores of the open groups. */
  constructor(clock: Pick<Clock, 'now'>, stores: () => readonly SnapshotStore[]) {
    this.#clock = clock;
    this.#stores = stores;
  }

  onDiskFull(): void {
    const now = this.#clock.now();
    if (now - this.#askedAt < MIN_INTERVAL_MS) return;
    this.#askedAt = now;
    for (const store of this.#stores()) store.collectNow?.();
  }

  /**
   * Returns a store whose writes report a full disk.
   * @param store is a result of `checkedSnapshotStore`, whose members can be copied.
   */
  watch(store: SnapshotStore): SnapshotStore {
    const reporting =
      (done: StoreCallback): StoreCallback =>
      (error) => {
        if (error?.code === 'STORAGE_FULL') this.onDiskFull();
        done(error);
      };
    return {
      ...store,
      put: (chunks, done, onProgress) => store.put(chunks, reporting(done), onProgress),
      commit: (manifest, done, onProgress) => store.commit(manifest, reporting(done), onProgress),
    };
  }
}
