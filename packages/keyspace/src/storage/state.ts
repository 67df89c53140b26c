import { type ChangeLimits, Changes } from './changes/changes.ts';
import { type Collection, collectionMemory } from './entries/collection.ts';
import { CollectionStore } from './entries/collection-store.ts';
import { COPIED_BYTES_PER_WRITE, isUnexpired, type OpenCollection } from './entries/open-collection.ts';
import type { Type } from './entries/types.ts';
import { createDeadlineSet, type DeadlineSet } from './ordered-map.ts';
import { PackedMap } from './packed/index.ts';
import { KeyIndex } from './scans/key-index.ts';
import { MemberIndexes } from './scans/member-indexes.ts';
import { type ScanPage, scanPage } from './scans/scan-order.ts';
import type { KvInteger } from './values/integer.ts';
import { expiryOf, isLive, type KvItem, textOf } from './values/item.ts';

/** A page of keys in order, and the cursor for the next page. */
export interface KeyPage {
  readonly keys: readonly string[];
  readonly next: string | null;
}

/** The data of one database. Code that receives this object takes ownership of it. */
export interface StateContent {
  /** The keys that hold strings, with their values. */
  readonly items: PackedMap;
  readonly deadlines: DeadlineSet;
  readonly collections: CollectionStore;
}

export function emptyState(): StateContent {
  return { items: new PackedMap(), deadlines: createDeadlineSet(), collections: new CollectionStore() };
}

/** The approximate limit on the bytes of keys in one page, because keys can be long. */
const PAGE_BYTES = 1024 * 1024;

/**
 * One database: its keys, their strings and collections, and their expiries. Data that has expired by group
 * time is hidden at once and removed incrementally. Only the log determines when it is removed, so all
 * replicas hold the same state.
 */
export class KvState {
  /** The heap bytes available for overwritten strings: see `PackedMap.set`. */
  spareHeap = 0;
  #strings = new PackedMap();
  #collections = new CollectionStore();
  /** The change feed; null until it is first requested on this node. */
  #changeFeed: Changes | null = null;
  /** True once a snapshot was installed or the state was cleared. */
  #wasReplaced = false;
  /** The expiries of keys. The collections track the expiries of hash fields. */
  #deadlines: DeadlineSet = createDeadlineSet();
  #time = 0;
  /** The state to restore if the current transaction is rolled back. */
  #rollbackState: StateContent | null = null;
  readonly #keyIndex = new KeyIndex({
    from: (key) => this.#keysFrom(key),
    has: (key) => this.#isStored(key),
  });
  readonly #memberIndexes = new MemberIndexes();
  /** In a fork, the database whose member indexes it uses; otherwise this database. */
  #origin: KvState = this;
  /** True if this fork has scanned members. */
  #hasScanned = false;
  readonly #onExpired: ((key: string) => void) | undefined;
  readonly #onReplaced: ((key: string | null, bytes: number) => void) | undefined;

  /**
   * @param onExpired is called when an expired key is removed or overwritten.
   * @param onReplaced is called with an estimate of the memory that a write leaves to earlier snapshots. A
   * null key stands for all keys.
   */
  constructor(onExpired?: (key: string) => void, onReplaced?: (key: string | null, bytes: number) => void) {
    this.#onExpired = onExpired;
    this.#onReplaced = onReplaced;
  }

  /**
   * Returns the change feed, which starts at the first call. From now on it keeps at least as much history as
   * `limits` specifies.
   *
   * @param index returns the index of the entry that is being applied, or was applied last.
   */
  follow(index: () => number, limits: ChangeLimits): Changes {
    if (this.#changeFeed === null) {
      this.#changeFeed = new Changes(index, limits);
      // An installed snapshot does not record its log index, so the feed cannot know its own start index.
      if (this.#wasReplaced) this.#changeFeed.replaced();
    }
    if (limits.records > this.#changeFeed.limits.records) this.#changeFeed.limits = limits;
    return this.#changeFeed;
  }

  #afterReplace(): void {
    this.#keyIndex.reset();
    this.#pruneMemberIndexes();
    this.#wasReplaced = true;
    this.#changeFeed?.replaced();
  }

  /** Group time of the last entry that was applied, in milliseconds. */
  get time(): number {
    return this.#time;
  }

  /** The number of keys. */
  get size(): number {
    return this.#storedKeyCount - this.#expiredCount;
  }

  /** True if the database has no keys, not even expired ones. */
  get isEmpty(): boolean {
    return this.#storedKeyCount === 0;
  }

  /** The estimated memory of the database, in bytes. */
  get memory(): number {
    return this.#strings.memory + this.#collections.memory;
  }

  /** The number of keys that have an expiry. */
  get expiring(): number {
    return this.#deadlines.size - this.#expiredCount;
  }

  /** The number of hashes that have expiring fields. */
  get expiringHashes(): number {
    return this.#collections.expiringHashes;
  }

  /** The number of keys that have expired and are not removed yet. */
  get #expiredCount(): number {
    return this.#deadlines.rankOf({ at: this.#time + 1, key: '' });
  }

  /**
   * The group time at which the first key or field expires, or null. It is in the past while expired data
   * awaits removal.
   */
  get deadline(): number | null {
    const key = this.#deadlines.minKey();
    const field = this.#collections.firstExpiring;
    if (key === undefined && field === undefined) return null;
    return Math.min(
      Number(key?.at ?? Number.POSITIVE_INFINITY),
      Number(field?.at ?? Number.POSITIVE_INFINITY),
    );
  }

  /**
   * Advances group time, and removes up to `max` expired keys and fields, keys first. Returns `max` minus the
   * number removed.
   */
  moveTo(time: number, max: number): number {
    if (time > this.#time) {
      this.#time = time;
      this.#keyIndex.expire(time);
      this.#memberIndexes.expire(time);
    }
    let left = max;
    for (; left > 0; left--) {
      const first = this.#deadlines.minKey();
      if (first === undefined || first.at > this.#time) break;
      this.#remove(first.key);
      this.#changeFeed?.add(first.key, null, null);
    }
    return this.#collections.size > 0 ? this.#removeExpiredFields(left) : left;
  }

  get(key: string): KvItem | undefined {
    const item = this.#strings.get(key);
    return item !== undefined && isLive(item, this.#time) ? item : undefined;
  }

  /** Returns the collection at the key; undefined if the key is absent or holds a string. */
  collection(key: string): Collection | undefined {
    const found = this.#collections.size === 0 ? undefined : this.#collections.get(key);
    return found !== undefined && isUnexpired(found, this.#time) ? found : undefined;
  }

  /** Opens a collection for reading or writing. Pass null to create one. */
  open(type: Type, found: Collection | null): OpenCollection {
    const open = this.#collections.open(type, found, this.#time);
    if (this.#changeFeed === null) return open;
    open.changed = [];
    open.maxChanged = this.#changeFeed.maxPerWrite;
    return open;
  }

  /** Returns true if the key holds a string. */
  hasText(key: string): boolean {
    const at = this.#strings.expiry(key);
    return at === null || (at !== undefined && at > this.#time);
  }

  has(key: string): boolean {
    return this.hasText(key) || this.collection(key) !== undefined;
  }

  /** Returns the key's expiry: null for never, undefined if the key is absent. */
  expiry(key: string): KvInteger | null | undefined {
    return this.hasText(key) ? this.#strings.expiry(key) : this.collection(key)?.at;
  }

  /**
   * Stores a string.
   * @param at the group time at which it expires, or null for never. If that time has been reached, the key
   * is removed.
   */
  set(key: string, value: string, at: KvInteger | null): void {
    const item = at === null ? value : at > this.#time ? { value, at } : null;
    if (item === null) this.#remove(key);
    else this.#putString(key, item);
    this.#changeFeed?.add(key, null, item, item === null ? null : 'string');
  }

  /** Stores a collection, replacing any that was at the key. */
  put(key: string, collection: Collection): void {
    this.#storeCollection(key, collection);
    this.#changeFeed?.add(key, null, null);
  }

  /** Stores a collection that another key also holds. Writes to one of them do not affect the other. */
  copy(key: string, collection: Collection): void {
    this.#collections.share();
    this.put(key, collection);
  }

  /** Stores a modified collection, or removes the key if the collection is empty. */
  close(key: string, open: OpenCollection, revision: number, at: KvInteger | null): void {
    const collection = open.close(revision, at);
    const keys = this.#storedKeyCount;
    this.#storeCollection(key, collection);
    if (collection !== null) this.#onReplaced?.(key, open.replacedBytes);
    if (this.#changeFeed === null) return;
    // Expired data that is dropped here will not be removed by a tick, so watchers would miss its removal.
    // Report the whole key as changed instead.
    const dropsExpired = open.isNew
      ? this.#storedKeyCount < keys + (collection === null ? 0 : 1)
      : open.size === 0 && open.hasExpired;
    if (open.changed?.length === open.maxChanged) this.#changeFeed.replaced();
    else if (open.changed === null || dropsExpired) this.#changeFeed.add(key, null, null);
    // List elements have no stable names, so the change does not name an element.
    else if (open.type === 'list') this.#changeFeed.add(key, '', null, 'list');
    else for (const entry of open.changed) this.#changeFeed.add(key, entry[0], entry[1], open.type);
  }

  /** Returns true if the key holds data, even if the data has expired. */
  #isStored(key: string): boolean {
    return this.#strings.expiry(key) !== undefined || this.#collections.get(key) !== undefined;
  }

  /** The number of keys that hold data, even if the data has expired. */
  get #storedKeyCount(): number {
    return this.#strings.size + this.#collections.size;
  }

  /**
   * Sets the expiry of an existing key, with null for never. If that time has been reached, the key is
   * removed.
   */
  expire(key: string, at: KvInteger | null, revision: number): void {
    const item = this.get(key);
    const found = item === undefined ? this.collection(key) : undefined;
    if (item !== undefined) this.set(key, textOf(item), at);
    if (found === undefined) return;
    this.#storeCollection(key, { ...found, at, revision });
    if (at !== null && at <= this.#time) this.#changeFeed?.add(key, null, null);
  }

  #storeCollection(key: string, collection: Collection | null): void {
    if (collection === null || (collection.at !== null && collection.at <= this.#time)) {
      this.#remove(key);
      return;
    }
    const before = this.#collections.set(key, collection);
    // A key without a collection may still hold an expired string.
    const expiry = before === undefined ? this.#strings.delete(key, this.spareHeap) : before.at;
    if (expiry === undefined) this.#keyIndex.add(key);
    else if (expiry !== null) this.#dropDeadline(expiry, key);
    if (collection.at !== null) this.#deadlines.set({ at: collection.at, key }, undefined);
    if (before !== undefined && collection.bytes < before.bytes)
      this.#memberIndexes.dropIfShrunk(key, collection.bytes);
  }

  /** Removes the key. Returns false if it did not exist. */
  delete(key: string): boolean {
    const keys = this.#storedKeyCount;
    const found = this.#remove(key);
    // An expired key counts as absent, but watchers have not been notified of its removal yet.
    if (this.#storedKeyCount < keys) this.#changeFeed?.add(key, null, null);
    return found;
  }

  clear(): void {
    this.#onReplaced?.(null, this.memory);
    this.#strings.release();
    this.#strings = new PackedMap();
    this.#collections = new CollectionStore();
    this.#deadlines = createDeadlineSet();
    this.#afterReplace();
  }

  /** Examines `count` keys after `after`, or fewer if they are long. */
  page(after: string | null, count: number): KeyPage {
    const keys: string[] = [];
    let examined = 0;
    let bytes = 0;
    let last: string | null = null;
    for (const key of this.#keysFrom(after)) {
      if (key === after) continue;
      if (examined === count || bytes >= PAGE_BYTES) return { keys, next: last };
      examined++;
      bytes += key.length;
      last = key;
      if (this.has(key)) keys.push(key);
    }
    return { keys, next: null };
  }

  /** Adds up to `max` keys to the scan index. Returns true once the index is complete. */
  prepareScan(max: number): boolean {
    return this.#keyIndex.prepare(max, this.#time);
  }

  /**
   * Examines `count` keys starting at the hash `from`, or fewer if they are long. Returns none until the
   * index is complete.
   */
  scan(from: number, count: number): ScanPage {
    const entries = this.#keyIndex.entries(from);
    return entries === null
      ? { keys: [], next: from }
      : scanPage(entries, count, PAGE_BYTES, (key) => this.has(key));
  }

  /**
   * Indexes up to `max` members of the collection at the key. Returns true once its scan index is up to date.
   */
  prepareMemberScan(key: string, max: number): boolean {
    this.#hasScanned = true;
    return this.#origin.#memberIndexes.prepare(this, key, max);
  }

  /** Like {@link scan}, for the members of a collection. The page can contain expired fields. */
  scanMembers(key: string, from: number, count: number, maxBytes: number): ScanPage {
    this.#hasScanned = true;
    return this.#origin.#memberIndexes.page(this, key, from, count, maxBytes);
  }

  /** Lets the database drop the index of a collection whose scan has ended. */
  finishMemberScan(key: string): void {
    this.#origin.#memberIndexes.finish(key);
  }

  /**
   * Lets this state, a new fork of `origin`, use the scan indexes of `origin`. They then outlive the fork.
   */
  borrowScanIndexes(origin: KvState): void {
    this.#origin = origin.#origin;
    this.#keyIndex.forkFrom(origin.#keyIndex);
  }

  /** Drops the indexes of data that the origin no longer has, or that only this fork had. */
  #pruneMemberIndexes(): void {
    if (this.#origin === this || this.#hasScanned) this.#origin.#memberIndexes.prune(this.#origin);
  }

  /**
   * Returns the key that `fraction`, from 0 to below 1, selects; null if there are no keys. All keys are
   * about equally likely.
   */
  randomKey(fraction: number): string | null {
    if (this.size === 0) return null;
    const strings = this.#strings.size;
    const place = fraction * (strings + this.#collections.size);
    const start =
      place < strings
        ? this.#strings.keyNear(place / strings)
        : this.#collections.keyAt(Math.floor(place) - strings);
    for (const from of [start ?? null, null])
      for (const key of this.#keysFrom(from)) if (this.has(key)) return key;
    return null;
  }

  /**
   * Returns a copy of the content in O(1), unaffected by later changes. Writes are slower until the copy's
   * strings are released.
   */
  content(): StateContent {
    const [items, deadlines, collections] = [this.#strings, this.#deadlines, this.#collections];
    return { items: items.clone(), deadlines: deadlines.clone(), collections: collections.clone() };
  }

  /**
   * Makes all collections copy-on-write, in O(1), so that later writes do not change the collections that are
   * open now.
   */
  freezeOpenCollections(): void {
    this.#collections.share();
  }

  /** Replaces the state in O(1). Later changes do not affect `content`. */
  replace(content: StateContent, time: number): void {
    this.#onReplaced?.(null, this.memory);
    this.#adoptContent(content);
    this.#time = time;
    this.#afterReplace();
  }

  /** Begins a transaction. Its changes are kept and published only if {@link end} commits them. */
  begin(): void {
    this.#rollbackState = this.content();
    this.#keyIndex.begin();
    this.#changeFeed?.hold();
  }

  /** @param counts true to commit, false to roll back to the state at `begin`. */
  end(counts: boolean): void {
    if (!counts && this.#rollbackState !== null) this.#adoptContent(this.#rollbackState);
    this.#rollbackState?.items.release();
    this.#rollbackState = null;
    this.#keyIndex.end(counts);
    this.#changeFeed?.release(counts);
  }

  #adoptContent({ items, deadlines, collections }: StateContent): void {
    this.#strings.release();
    this.#strings = items.clone();
    this.#deadlines = deadlines.clone();
    this.#collections = collections.clone();
  }

  #removeExpiredFields(max: number): number {
    let left = max;
    while (left > 0) {
      const first = this.#collections.firstExpiring;
      const found = first === undefined ? undefined : this.#collections.get(first.key);
      if (first === undefined || found === undefined || first.at > this.#time) break;
      const open = this.open('hash', found);
      left -= open.removeDue(left);
      this.close(first.key, open, found.revision, found.at);
    }
    return left;
  }

  /** Iterates over the keys in order, starting at `from`, including expired ones. */
  #keysFrom(from: string | null): Iterable<string> {
    const strings = this.#strings.keys(from ?? '');
    return this.#collections.size === 0
      ? strings
      : mergeSorted(strings, this.#collections.keys(from ?? undefined));
  }

  #putString(key: string, item: KvItem): void {
    const { memory } = this.#strings;
    const before = this.#strings.set(key, item, this.spareHeap);
    const overwritten = Math.max(0, memory + textOf(item).length - this.#strings.memory);
    this.#onReplaced?.(key, overwritten + COPIED_BYTES_PER_WRITE);
    if (before === undefined) {
      if (this.#takeCollection(key) === undefined) this.#keyIndex.add(key);
    } else if (before !== null) {
      this.#dropDeadline(before, key);
    }
    const at = expiryOf(item);
    if (at !== null) this.#deadlines.set({ at, key }, undefined);
  }

  /** Removes the value at the key. Returns false if the key was absent or had expired. */
  #remove(key: string): boolean {
    const { memory } = this.#strings;
    const before = this.#strings.delete(key, this.spareHeap);
    if (before !== undefined) this.#onReplaced?.(key, memory - this.#strings.memory + COPIED_BYTES_PER_WRITE);
    const collection = before === undefined ? this.#takeCollection(key) : undefined;
    if (before === undefined && collection === undefined) return false;
    if (before != null) this.#dropDeadline(before, key);
    this.#keyIndex.remove(key);
    if (collection !== undefined) return isUnexpired(collection, this.#time);
    return before == null || before > this.#time;
  }

  #dropDeadline(at: KvInteger, key: string): void {
    this.#deadlines.delete({ at, key });
    if (at <= this.#time) this.#onExpired?.(key);
  }

  /** Removes the collection at the key, and returns it. */
  #takeCollection(key: string): Collection | undefined {
    const found = this.#collections.size === 0 ? undefined : this.#collections.get(key);
    if (found === undefined) return undefined;
    this.#collections.set(key, null);
    this.#onReplaced?.(key, collectionMemory(key, found));
    this.#memberIndexes.dropIfShrunk(key, 0);
    if (found.at !== null) this.#dropDeadline(found.at, key);
    return found;
  }
}

/** Merges two sorted iterators. */
function* mergeSorted(a: Iterator<string>, b: Iterator<string>): IterableIterator<string> {
  let [first, second] = [a.next(), b.next()];
  while (first.done !== true || second.done !== true) {
    if (second.done === true || (first.done !== true && first.value < second.value)) {
      yield first.value;
      first = a.next();
    } else {
      yield second.value;
      second = b.next();
    }
  }
}
