import { DATA_TYPES, type DataType } from '../data-types.ts';
import type { KvInteger } from '../values/integer.ts';
import { EXPIRY_OVERHEAD_BYTES, expiryOf, isLive, type KvItem } from '../values/item.ts';
import { type Collection, entryBytes } from './collection.ts';
import { memberOfOrderKey, sortableScore } from './number-text.ts';
import { PackedEntries } from './packed-entries.ts';
import { Tree } from './tree.ts';
import type { Draft, Entries, Entry, Pair, Type } from './types.ts';

/** A collection is packed into one string while it stays within both of these limits. */
const MAX_PACKED_ENTRIES = 64;
const MAX_PACKED_BYTES = 1024;
/**
 * The approximate memory of the tree nodes that a write has to copy while a snapshot shares them, averaged
 * over many writes.
 */
export const COPIED_BYTES_PER_WRITE = 256;

/** Returns false if the key has expired, or if all fields of the hash have expired. */
export function isUnexpired(collection: Collection, time: number): boolean {
  const { at, nextExpiry, type } = collection;
  if (at !== null && at <= time) return false;
  return nextExpiry === null || nextExpiry > time || new OpenCollection(type, collection, time, {}).size > 0;
}

/** Returns all entries, including expired fields. */
export function entriesOf({ entries, size }: Collection): PackedEntries | Tree {
  return typeof entries === 'string' ? new PackedEntries(entries, size) : entries;
}

/** A collection opened for reading or writing at a given group time. Expired hash fields are hidden. */
export class OpenCollection implements Draft {
  /**
   * Collects the changed entries, with null for a removed entry. The whole field is null if changes are not
   * tracked, and after `refill` has replaced all entries.
   */
  changed: (readonly [string, KvItem | null])[] | null = null;
  /** `changed` stops growing at this length. */
  maxChanged = Number.POSITIVE_INFINITY;
  /** An estimate of the memory that the writes so far have left to the snapshots of the collection. */
  replacedBytes = 0;
  readonly type: Type;
  /** True if the key held no live collection when this collection was opened. */
  readonly isNew: boolean;
  readonly #dataType: DataType;
  readonly #time: number;
  readonly #generation: object;
  #entries: PackedEntries | Tree;
  /** For a packed collection, this index is built on demand. */
  #orderIndex: PackedEntries | Tree | null;
  #bytes: number;
  #expiringBytes: number;
  /** False while no field of the hash has an expiry. */
  #hasExpiries: boolean;
  #wasWritten = false;

  /**
   * @param found null for a new collection.
   * @param generation the copy-on-write generation in which the collection may be written.
   */
  constructor(type: Type, found: Collection | null, time: number, generation: object) {
    this.type = type;
    this.#dataType = DATA_TYPES[type];
    this.isNew = found === null;
    this.#time = time;
    this.#generation = generation;
    this.#entries = found === null ? new PackedEntries() : entriesOf(found);
    this.#orderIndex = found?.order ?? null;
    this.#bytes = found?.bytes ?? 0;
    this.#expiringBytes = found?.expiringBytes ?? 0;
    this.#hasExpiries = found !== null && found.nextExpiry !== null;
  }

  /** True if the collection was modified. */
  get written(): boolean {
    return this.#wasWritten;
  }

  get size(): number {
    return this.#entries.size - this.#expiredCount;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get stored(): Entries {
    return this.#entries;
  }

  /** True if the hash has expired fields that are not removed yet. */
  get hasExpired(): boolean {
    return this.#expiredCount > 0;
  }

  get order(): Entries {
    this.#orderIndex ??= PackedEntries.from(this.#orderKeys().map((place) => [place, '']));
    return this.#orderIndex;
  }

  get nextExpiry(): KvInteger | null {
    return this.#expiryAt(this.#expiredCount);
  }

  get(member: string): KvItem | undefined {
    const item = this.#entries.get(member);
    return item !== undefined && isLive(item, this.#time) ? item : undefined;
  }

  at(rank: number): Entry | undefined {
    if (this.#expiredCount === 0) return this.#entries.at(rank);
    const [found] = rank < 0 ? [] : this.walk(rank);
    return found;
  }

  rank(member: string): number {
    const rank = this.#entries.rank(member);
    if (this.#expiredCount === 0) return rank;
    let live = 0;
    for (const [each] of this.walk()) {
      if (each >= member) break;
      live++;
    }
    return live;
  }

  walk(rank = 0, backwards = false): IterableIterator<Entry> {
    return this.#expiredCount === 0
      ? this.#entries.walk(rank, backwards)
      : this.#walkUnexpired(rank, backwards);
  }

  set(member: string, item: KvItem): boolean {
    this.#beginWrite();
    if (this.#entries instanceof PackedEntries && !this.#staysSmall(member, item))
      this.#buildTree(this.#entries.walk());
    const before = this.#entries.set(member, item);
    if (before !== undefined) this.#unindexEntry(member, before);
    this.#indexEntry(member, item);
    this.#recordChange(member, item);
    return before === undefined || !isLive(before, this.#time);
  }

  /**
   * Like {@link set}, for loading a checkpoint: the member must sort after all others, and the change is not
   * tracked.
   */
  append(member: string, item: KvItem): void {
    this.#beginWrite();
    if (this.#entries instanceof Tree) {
      this.#entries.append(member, item);
      this.#indexEntry(member, item, true);
    } else this.set(member, item);
  }

  /** True if the entries are in a tree, to which a load can append whole leaves. */
  get isLarge(): boolean {
    return this.#entries instanceof Tree;
  }

  /**
   * Returns the trees of a large collection, to which the caller appends loaded entries without an expiry.
   * @param bytes the `entryBytes` of those entries.
   */
  treesForLeaf(bytes: number): { readonly entries: Tree; readonly order: Tree } {
    this.#beginWrite();
    this.#bytes += bytes;
    return { entries: this.#entries as Tree, order: this.#orderIndex as Tree };
  }

  /** Returns true if the collection may stay packed after `member` is set to `item`. */
  #staysSmall(member: string, item: KvItem): boolean {
    const { size } = this.#entries;
    const bytes = this.#bytes + entryBytes(member, item);
    if (isSmall(size + 1, bytes)) return true;
    const before = this.#entries.get(member);
    return before !== undefined && isSmall(size, bytes - entryBytes(member, before));
  }

  setAll(pairs: readonly Pair[]): number {
    const entries = this.#entries;
    const { size } = entries;
    let bytes = this.#bytes;
    for (const pair of pairs) bytes += entryBytes(pair[0], pair[1]);
    const hasOrder = this.type === 'zset' || this.#hasExpiries;
    if (
      pairs.length > 1 &&
      entries instanceof PackedEntries &&
      !hasOrder &&
      isSmall(size + pairs.length, bytes)
    ) {
      this.#beginWrite();
      this.#bytes += entries.setAll(pairs);
      for (const pair of pairs) this.#recordChange(pair[0], pair[1]);
      return entries.size - size;
    }
    let added = 0;
    for (const pair of pairs) if (this.set(pair[0], pair[1])) added++;
    return added;
  }

  delete(member: string): boolean {
    if (this.get(member) === undefined) return false;
    this.#beginWrite();
    this.#remove(member);
    return true;
  }

  changeWhole(): void {
    this.changed = null;
  }

  refill(all: Iterable<Entry>): void {
    this.#wasWritten = true;
    this.changed = null;
    this.replacedBytes += this.#bytes + this.#entries.size * COPIED_BYTES_PER_WRITE;
    this.#buildTree(all);
  }

  #buildTree(all: Iterable<Entry>): void {
    this.#entries = Tree.from(all, this.#generation);
    this.#bytes = 0;
    this.#expiringBytes = 0;
    for (const [member, item] of this.#entries.walk()) {
      this.#adjustBytes(member, item, 1);
      this.#hasExpiries ||= expiryOf(item) !== null;
    }
    this.#orderIndex = Tree.from(
      this.#orderKeys().map((place) => [place, '']),
      this.#generation,
    );
  }

  /** Removes up to `max` expired fields, earliest first, and returns how many it removed. */
  removeDue(max: number): number {
    const count = Math.min(this.#expiredCount, max);
    if (count > 0) this.#beginWrite();
    for (let left = count; left > 0; left--) {
      const member = memberOfOrderKey(this.order.at(0)?.[0] ?? '');
      this.#remove(member);
    }
    return count;
  }

  /** Returns the record to store; null if the collection is empty. */
  close(revision: number, at: KvInteger | null): Collection | null {
    if (this.size === 0) return null;
    const { size } = this.#entries;
    const bytes = this.#bytes;
    // The choice between a packed string and a tree must depend only on the content, because replicas reach
    // the same content by different paths.
    let entries = this.#entries instanceof PackedEntries ? this.#entries.text : this.#entries;
    if (typeof entries !== 'string' && isSmall(size, bytes))
      entries = PackedEntries.from(entries.walk()).text;
    const order = typeof entries === 'string' ? null : (this.#orderIndex as Tree);
    return {
      type: this.type,
      revision,
      at,
      size,
      bytes,
      expiringBytes: this.#expiringBytes,
      nextExpiry: this.#expiryAt(0),
      entries,
      order,
    };
  }

  /** The number of expired fields that are not removed yet. They come first in the `order` index. */
  get #expiredCount(): number {
    return this.#hasExpiries ? this.order.rank(sortableScore(this.#time + 1)) : 0;
  }

  /** Returns the expiry of the hash field at `rank` among the expiring fields. */
  #expiryAt(rank: number): KvInteger | null {
    const place = this.#hasExpiries ? this.order.at(rank) : undefined;
    const item = place === undefined ? undefined : this.#entries.get(memberOfOrderKey(place[0]));
    return item === undefined ? null : expiryOf(item);
  }

  /** A linear scan is acceptable here, because few hashes hold expired fields, and only briefly. */
  *#walkUnexpired(rank: number, backwards: boolean): IterableIterator<Entry> {
    let left = backwards ? this.size - 1 - rank : rank;
    for (const entry of this.#entries.walk(backwards ? this.#entries.size - 1 : 0, backwards)) {
      if (isLive(entry[1], this.#time) && left-- <= 0) yield entry;
    }
  }

  #beginWrite(): void {
    if (this.#wasWritten) return;
    this.#wasWritten = true;
    // Packed entries are private to this instance, but trees may be shared with a state snapshot.
    if (this.#entries instanceof Tree) this.#entries = this.#entries.of(this.#generation);
    if (this.#orderIndex instanceof Tree) this.#orderIndex = this.#orderIndex.of(this.#generation);
  }

  #remove(member: string): void {
    const before = this.#entries.delete(member);
    if (before !== undefined) this.#unindexEntry(member, before);
    this.#recordChange(member, null);
  }

  #recordChange(member: string, item: KvItem | null): void {
    this.replacedBytes += COPIED_BYTES_PER_WRITE;
    if (this.changed === null || this.changed.length >= this.maxChanged) return;
    // Most writes change one entry, and the first `push` onto an empty array would allocate 17 slots.
    if (this.changed.length === 0) this.changed = [[member, item]];
    else this.changed.push([member, item]);
  }

  #adjustBytes(member: string, item: KvItem, sign: 1 | -1): void {
    this.#bytes += sign * entryBytes(member, item);
    if (expiryOf(item) !== null) this.#expiringBytes += sign * (member.length + EXPIRY_OVERHEAD_BYTES);
  }

  /**
   * @param isLikelyLast tries the end of the `order` index before a search. Jobs have nearly the same order
   * by id and by score.
   */
  #indexEntry(member: string, item: KvItem, isLikelyLast = false): void {
    this.#adjustBytes(member, item, 1);
    const place = this.#dataType.orderOf(member, item);
    if (place === null) return;
    this.#hasExpiries ||= this.type === 'hash';
    if (!(this.#orderIndex instanceof Tree)) this.#orderIndex = null;
    else if (isLikelyLast) this.#orderIndex.append(place, '');
    else this.#orderIndex.set(place, '');
  }

  /** Removes an entry from the byte count and the `order` index. */
  #unindexEntry(member: string, item: KvItem): void {
    this.#adjustBytes(member, item, -1);
    this.replacedBytes += entryBytes(member, item);
    const place = this.#dataType.orderOf(member, item);
    if (place === null) return;
    if (this.#orderIndex instanceof Tree) this.#orderIndex.delete(place);
    else this.#orderIndex = null;
  }

  /** Returns the sorted keys of the `order` index. */
  #orderKeys(): string[] {
    const places: string[] = [];
    if (this.type !== 'zset' && !this.#hasExpiries) return places;
    for (const [member, item] of this.#entries.walk()) {
      const place = this.#dataType.orderOf(member, item);
      if (place !== null) places.push(place);
    }
    return places.sort();
  }
}

/** Returns true if a collection of this size is packed into one string. */
function isSmall(size: number, bytes: number): boolean {
  return size <= MAX_PACKED_ENTRIES && bytes <= MAX_PACKED_BYTES;
}
