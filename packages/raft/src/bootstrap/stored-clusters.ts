import type { ClusterId, Entry, GroupId, GroupLog, Hasher, LogStore } from '@smalti/core';
import { Framer } from '@smalti/core/internal';
import { awaitCallback } from '../async/await-callback.ts';

/**
 * Records the clusters whose logs a store holds. A log is found by a group id that is derived from the keys,
 * so changing the keys hides the log. The node must not then act as uninitialized: under its old incarnation,
 * the group would count it as holding entries that it lacks.
 */
export class StoredClusters {
  readonly #store: LogStore;
  readonly #hasher: Hasher;
  /** The values are functions because an open group may learn its cluster later. */
  readonly #openGroupClusters = new Map<GroupId, () => ClusterId | null>();
  /**
   * One configuration entry from each log whose group is not running, or null for an empty log. A compacted
   * log may lack the genesis entry, which names the cluster. But any entry identifies its cluster, because
   * its checksum covers the cluster id.
   */
  readonly #closedLogEntries = new Map<GroupId, Entry | null>();

  constructor(store: LogStore, hasher: Hasher) {
    this.#store = store;
    this.#hasher = hasher;
  }

  /** Records the cluster of a log whose group is not running, such as one that still loads its state. */
  read(slot: GroupId, log: GroupLog): void {
    this.#closedLogEntries.set(slot, log.configurations[0] ?? null);
  }

  opened(slot: GroupId, clusterNow: () => ClusterId | null): void {
    this.#closedLogEntries.delete(slot);
    this.#openGroupClusters.set(slot, clusterNow);
  }

  closed(slot: GroupId): void {
    const cluster = this.#openGroupClusters.get(slot)?.() ?? null;
    this.#openGroupClusters.set(slot, () => cluster);
  }

  /**
   * Reads the logs that are not open. Those for which `passed` is true are about to be opened, and are
   * skipped.
   */
  async scan(passed: (slot: GroupId) => boolean): Promise<void> {
    for (const slot of this.#store.groups) {
      if (this.#openGroupClusters.has(slot) || this.#closedLogEntries.has(slot) || passed(slot)) continue;
      const log = await awaitCallback<GroupLog>((done) => this.#store.openGroup(slot, done));
      this.read(slot, log);
      await awaitCallback((done) => log.close(done));
    }
  }

  /** The groups whose logs are known to have entries. */
  get initialized(): readonly GroupId[] {
    return this.#store.groups.filter(
      (slot) => (this.#openGroupClusters.get(slot)?.() ?? this.#closedLogEntries.get(slot)) != null,
    );
  }

  /** Returns true if the store has this cluster's log under a group id other than `own`. */
  holds(cluster: ClusterId, own: GroupId): boolean {
    const framer = new Framer(cluster, this.#hasher);
    return (
      [...this.#openGroupClusters].some(([slot, known]) => slot !== own && known() === cluster) ||
      [...this.#closedLogEntries].some(
        ([slot, entry]) => slot !== own && entry !== null && framer.verify(entry),
      )
    );
  }
}
