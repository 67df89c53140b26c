import {
  type ClusterId,
  decodeGenesis,
  EntryKind,
  type GroupId,
  type GroupLog,
  type LogStore,
  payloadOf,
} from '@smalti/core';
import { settled } from '../group/settled.ts';

/**
 * Records which clusters a store has logs of. A log is found by a group id that is derived from the keys, so changed keys hide it. The node
 * must not then act as uninitialized: under its old incarnation, it would be counted for entries that it lacks.
 */
export class StoredClusters {
  readonly #store: LogStore;
  /** These are functions because an open group may learn its cluster later. */
  readonly #known = new Map<GroupId, () => ClusterId | null>();

  constructor(store: LogStore) {
    this.#store = store;
  }

  opened(slot: GroupId, clusterNow: () => ClusterId | null): void {
    this.#known.set(slot, clusterNow);
  }

  closed(slot: GroupId): void {
    const cluster = this.#known.get(slot)?.() ?? null;
    this.#known.set(slot, () => cluster);
  }

  /** Reads the cluster ids of the logs that are not open. Those for which `passed` is true are about to be opened, and are skipped. */
  async look(passed: (slot: GroupId) => boolean): Promise<void> {
    for (const slot of this.#store.groups) {
      if (this.#known.has(slot) || passed(slot)) continue;
      const log = await settled<GroupLog>((done) => this.#store.openGroup(slot, done));
      const [birth] = log.configurations;
      const genesis = birth?.kind === EntryKind.genesis ? decodeGenesis(payloadOf(birth)) : null;
      this.#known.set(slot, () => genesis?.cluster ?? null);
      await settled((done) => log.close(done));
    }
  }

  /** Returns true if the store has this cluster's log under a group id other than `own`. */
  holds(cluster: ClusterId, own: GroupId): boolean {
    return [...this.#known].some(([slot, known]) => slot !== own && known() === cluster);
  }
}
