// This file holds the facts about indexes that are local to one replica: the indexes that its own code
// declares, and whether it trusts the stored ones.

import type { HandlerTable } from '../declaration/handler-table.ts';
import { STAMP_KEY, stampOf } from '../formats/index-stamp.ts';
import { IndexTrust } from '../legacy/trust.ts';
import type { HandlerScope } from '../maps/machine-map.ts';
import type { AnyStore, Writes } from '../store/writes.ts';
import { decodeStored } from '../values/value-codec.ts';
import {
  CATALOG_KEY,
  Catalog,
  type DeclaredIndex,
  EMPTY_CATALOG,
  type Index,
  type Layout,
  layoutOf,
  type StoredCatalog,
} from './catalog.ts';

export class ReplicaIndexes {
  readonly declared: readonly DeclaredIndex[];
  readonly #cluster: () => string;
  #trust = IndexTrust.NONE;
  /** A queued query may read an earlier state, which keeps the trust that it had. */
  readonly #trustBySnapshot = new WeakMap<AnyStore, IndexTrust>();
  #lastRead: readonly [stored: string | undefined, catalog: Catalog] = [undefined, EMPTY_CATALOG];

  constructor({ indexes }: HandlerTable, cluster: () => string) {
    this.declared = indexes.map((each) => ({ ...each, ...layoutOf(each) }));
    this.#cluster = cluster;
  }

  /** @param term the term of the installed checkpoint's last entry, or null if it is unknown. */
  onInstall(term: number | null): void {
    this.#trust = term === null ? IndexTrust.NONE : new IndexTrust(term);
  }

  /**
   * Must be called before each change of the state. Returns true if declared indexes lose their trust.
   * @param writes is null for a command that this replica runs itself, which writes no entries.
   */
  beforeApply(writes: Writes | null, term: number): boolean {
    const before = this.#trust;
    this.#trust = writes === null ? IndexTrust.NONE : before.after(writes, term);
    return this.#trust === IndexTrust.NONE && before !== IndexTrust.NONE && this.declared.length > 0;
  }

  /** Records the trust in a snapshot of the current state, and returns the snapshot. */
  captured(snapshot: AnyStore): AnyStore {
    this.#trustBySnapshot.set(snapshot, this.#trust);
    return snapshot;
  }

  /** @param store is the current state, a fork of it, or a result of {@link captured}. */
  isTrusted(store: AnyStore): boolean {
    return (this.#trustBySnapshot.get(store) ?? this.#trust).holds(store.get(STAMP_KEY), this.#cluster());
  }

  stampFor(term: number): string {
    return stampOf(this.#cluster(), term);
  }

  /** Returns true if a leader must stamp this state and maintain its indexes. */
  isInUse(store: AnyStore): boolean {
    return this.declared.length > 0 || store.get(CATALOG_KEY) !== undefined;
  }

  readCatalog(store: AnyStore): Catalog {
    const stored = store.get(CATALOG_KEY);
    if (stored === undefined) return EMPTY_CATALOG;
    if (stored !== this.#lastRead[0])
      this.#lastRead = [stored, new Catalog(decodeStored(stored) as StoredCatalog)];
    return this.#lastRead[1];
  }

  /** Returns the index if a query may read its entries. */
  findUsable(scope: HandlerScope, layout: Layout): Index | undefined {
    const { store, reads } = scope;
    reads?.addKey(CATALOG_KEY);
    const index = this.readCatalog(store).find(layout);
    if (index === undefined || index.phase === 'building') return undefined;
    if (this.isTrusted(store)) return index;
    reads?.addKey(STAMP_KEY);
    return undefined;
  }
}
