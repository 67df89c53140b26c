import type { Collection } from '../entries/collection.ts';
import { entriesOf } from '../entries/open-collection.ts';
import { Tree } from '../entries/tree.ts';
import type { KeyDiff } from '../tree/index.ts';
import { ScanOrder, type ScanPage, scanPage } from './scan-order.ts';

/**
 * How long an index is kept after its last use, in milliseconds of group time. It keeps overwritten members
 * in memory.
 */
const IDLE_TTL_MS = 60_000;
/**
 * Beyond this many indexes, the complete one that was used least recently is dropped. The others stay, so
 * that every scan can begin.
 */
const MAX_INDEXES = 256;
/** A page first moves its index by up to this many members. */
const PAGE_STEPS = 1_024;

/** A database, or a fork of one. */
export interface ScannedCollections {
  readonly time: number;
  collection(key: string): Collection | undefined;
  freezeOpenCollections(): void;
}

/** The members of one frozen version of a collection, by hash. */
class MemberIndex {
  usedAt = 0;
  /** The size of the indexed version, as in {@link Collection.bytes}. */
  bytes = 0;
  readonly #order = new ScanOrder();
  #entries: Collection['entries'] | null = null;
  #tree: Tree | null = null;
  /** The changes that the index still lacks. */
  #diff: KeyDiff | null = null;

  get isComplete(): boolean {
    return this.#diff === null;
  }

  /**
   * Moves the index towards this version by up to `max` members. Returns true once the index has exactly its
   * members.
   */
  advanceTo(collection: Collection, state: ScannedCollections, max: number): boolean {
    if (!this.#applyDiff(max)) return false;
    if (collection.entries === this.#entries) return true;
    state.freezeOpenCollections();
    const entries = entriesOf(collection);
    const tree = entries instanceof Tree ? entries : Tree.from(entries.walk(), {});
    this.#diff = tree.diffFrom(this.#tree);
    [this.#entries, this.#tree, this.bytes] = [collection.entries, tree, collection.bytes];
    return this.#applyDiff(max);
  }

  page(from: number, count: number, maxBytes: number): ScanPage {
    return scanPage(this.#order.entries(from), count, maxBytes);
  }

  #applyDiff(max: number): boolean {
    if (this.#diff?.advance(max, this.#order)) this.#diff = null;
    return this.#diff === null;
  }
}

/**
 * The scan indexes of a database's collections, which are not part of the replicated state. The database and
 * its forks share them: an index moves to the version that is scanned by comparing the two trees, so writes
 * do not have to maintain it.
 */
export class MemberIndexes {
  /** The indexes by key, least recently used first. */
  readonly #indexes = new Map<string, MemberIndex>();
  /** The key whose scan ended last. */
  #lastFinishedKey: string | null = null;

  /**
   * Indexes up to `max` more members of the collection that `state` has at the key. Returns true once the
   * index is up to date.
   */
  prepare(state: ScannedCollections, key: string, max: number): boolean {
    const collection = state.collection(key);
    const index = this.#indexes.get(key) ?? new MemberIndex();
    this.#indexes.delete(key);
    if (collection === undefined) return true;
    if (key === this.#lastFinishedKey) this.#lastFinishedKey = null;
    if (this.#indexes.size >= MAX_INDEXES) this.#evictIfFull();
    this.#indexes.set(key, index);
    index.usedAt = state.time;
    return index.advanceTo(collection, state, max);
  }

  /**
   * Returns members of the collection that `state` has at the key, starting at the hash `from`. Returns none
   * until the index is complete.
   */
  page(state: ScannedCollections, key: string, from: number, count: number, maxBytes: number): ScanPage {
    // Since the caller prepared the index, it may have been dropped, or moved to the version of a fork.
    if (!this.prepare(state, key, PAGE_STEPS)) return { keys: [], next: from };
    return this.#indexes.get(key)?.page(from, count, maxBytes) ?? { keys: [], next: null };
  }

  /**
   * Records the end of a scan. Other clients may be scanning the key too, so its index stays until the scan
   * of another key ends.
   */
  finish(key: string): void {
    if (this.#lastFinishedKey !== null && this.#lastFinishedKey !== key)
      this.#indexes.delete(this.#lastFinishedKey);
    this.#lastFinishedKey = key;
  }

  /**
   * Drops the key's index if the collection has shrunk to `bytes`, less than half, so that deleting data
   * frees its memory.
   */
  dropIfShrunk(key: string, bytes: number): void {
    if (this.#indexes.size > 0 && 2 * bytes < (this.#indexes.get(key)?.bytes ?? 0)) this.#indexes.delete(key);
  }

  /** Calls {@link dropIfShrunk} for all indexes, after writes were discarded or the data was replaced. */
  prune(state: ScannedCollections): void {
    for (const key of this.#indexes.keys()) this.dropIfShrunk(key, state.collection(key)?.bytes ?? 0);
  }

  /** Drops the indexes that have not been used for a while. */
  expire(time: number): void {
    if (this.#indexes.size === 0) return;
    for (const [key, { usedAt }] of this.#indexes) {
      if (time <= usedAt + IDLE_TTL_MS) return;
      this.#indexes.delete(key);
    }
  }

  #evictIfFull(): void {
    for (const [key, { isComplete }] of this.#indexes) {
      if (this.#indexes.size < MAX_INDEXES) return;
      if (isComplete) this.#indexes.delete(key);
    }
  }
}
