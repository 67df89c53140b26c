import type { KvInteger } from '../machine/integer.ts';
import { expiryOf, isLive, type KvItem } from '../machine/item.ts';
import { bytesOf, type Collection, memberAt, orderOf } from './collection.ts';
import { FewEntries } from './few-entries.ts';
import { scoreOrder } from './number-text.ts';
import { Tree } from './tree.ts';
import type { Draft, Entries, Entry, Type } from './types.ts';

/** What is kept as one string: no more entries, and no more bytes of them. */
const FEW_ENTRIES = 64;
const FEW_BYTES = 1024;

/** False if the key has expired, or all fields of the hash. */
export function isThere(collection: Collection, time: number): boolean {
  const { at, nextExpiry, type } = collection;
  if (at !== null && at <= time) return false;
  return nextExpiry === null || nextExpiry > time || new OpenCollection(type, collection, time, {}).size > 0;
}

/** All entries, fields that have expired included. */
export function entriesOf({ entries, size }: Collection): FewEntries | Tree {
  return typeof entries === 'string' ? new FewEntries(entries, size) : entries;
}

/** A collection that is looked at, or changed, at a moment: fields of a hash that have expired are hidden. */
export class OpenCollection implements Draft {
  /** Where entries are told that are changed, null for those that are gone; null if nobody asked, or after a refill. */
  changed: (readonly [string, KvItem | null])[] | null = null;
  readonly type: Type;
  /** True if the key held no live collection when this was opened. */
  readonly isNew: boolean;
  readonly #time: number;
  readonly #era: object;
  #entries: FewEntries | Tree;
  /** Of few entries it is made when somebody asks for it. */
  #order: FewEntries | Tree | null;
  #bytes: number;
  /** False while no field of a hash expires. */
  #expires: boolean;
  #written = false;

  /** @param found null for one that is made. @param era in which it may be written. */
  constructor(type: Type, found: Collection | null, time: number, era: object) {
    this.type = type;
    this.isNew = found === null;
    this.#time = time;
    this.#era = era;
    this.#entries = found === null ? new FewEntries() : entriesOf(found);
    this.#order = found?.order ?? null;
    this.#bytes = found?.bytes ?? 0;
    this.#expires = found !== null && found.nextExpiry !== null;
  }

  /** True if it was changed. */
  get written(): boolean {
    return this.#written;
  }

  get size(): number {
    return this.#entries.size - this.#due;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get stored(): Entries {
    return this.#entries;
  }

  /** True if it has expired fields that are not removed yet. */
  get hasExpired(): boolean {
    return this.#due > 0;
  }

  get order(): Entries {
    this.#order ??= FewEntries.from(this.#places().map((place) => [place, '']));
    return this.#order;
  }

  get nextExpiry(): KvInteger | null {
    return this.#expiryAt(this.#due);
  }

  get(member: string): KvItem | undefined {
    const item = this.#entries.get(member);
    return item !== undefined && isLive(item, this.#time) ? item : undefined;
  }

  at(rank: number): Entry | undefined {
    if (this.#due === 0) return this.#entries.at(rank);
    const [found] = rank < 0 ? [] : this.walk(rank);
    return found;
  }

  rank(member: string): number {
    const rank = this.#entries.rank(member);
    if (this.#due === 0) return rank;
    let live = 0;
    for (const [each] of this.walk()) {
      if (each >= member) break;
      live++;
    }
    return live;
  }

  walk(rank = 0, backwards = false): IterableIterator<Entry> {
    return this.#due === 0 ? this.#entries.walk(rank, backwards) : this.#live(rank, backwards);
  }

  set(member: string, item: KvItem): boolean {
    const isNew = this.get(member) === undefined;
    this.#write();
    const size = this.#entries.size + (this.#forget(member) ? 0 : 1);
    if (this.#entries instanceof FewEntries && !isSmall(size, this.#bytes + bytesOf(member, item))) {
      this.#entries.delete(member);
      this.#fill(this.#entries.walk());
    }
    this.#entries.set(member, item);
    this.#remember(member, item);
    this.changed?.push([member, item]);
    return isNew;
  }

  delete(member: string): boolean {
    if (this.get(member) === undefined) return false;
    this.#write();
    this.#remove(member);
    return true;
  }

  changeWhole(): void {
    this.changed = null;
  }

  refill(all: Iterable<Entry>): void {
    this.#written = true;
    this.changed = null;
    this.#fill(all);
  }

  #fill(all: Iterable<Entry>): void {
    this.#entries = Tree.from(all, this.#era);
    this.#bytes = 0;
    for (const [member, item] of this.#entries.walk()) {
      this.#bytes += bytesOf(member, item);
      this.#expires ||= expiryOf(item) !== null;
    }
    this.#order = Tree.from(
      this.#places().map((place) => [place, '']),
      this.#era,
    );
  }

  /** Removes at most so many fields that have expired, the earliest first, and gives their number. */
  removeDue(most: number): number {
    const count = Math.min(this.#due, most);
    if (count > 0) this.#write();
    for (let left = count; left > 0; left--) {
      const member = memberAt(this.order.at(0)?.[0] ?? '');
      this.#remove(member);
    }
    return count;
  }

  /** As it is kept from now on; null if nothing is left. */
  close(revision: number, at: KvInteger | null): Collection | null {
    if (this.size === 0) return null;
    const [entries, order, bytes] = [this.#entries, this.#order, this.#bytes];
    const { size } = entries;
    const common = { type: this.type, revision, at, size, bytes, nextExpiry: this.#expiryAt(0) };
    // What it is kept as follows from what it holds alone: replicas have different ways to the same.
    if (entries instanceof FewEntries) return { ...common, entries: entries.text, order: null };
    if (isSmall(size, bytes))
      return { ...common, entries: FewEntries.from(entries.walk()).text, order: null };
    return { ...common, entries, order: order as Tree };
  }

  /** How many fields have expired and are not removed. They come first in the order. */
  get #due(): number {
    return this.#expires ? this.order.rank(scoreOrder(this.#time + 1)) : 0;
  }

  /** Of a hash, when the field expires that has that rank among those that do. */
  #expiryAt(rank: number): KvInteger | null {
    const place = this.#expires ? this.order.at(rank) : undefined;
    const item = place === undefined ? undefined : this.#entries.get(memberAt(place[0]));
    return item === undefined ? null : expiryOf(item);
  }

  /** Few hashes have fields that have expired, and not for long: these are looked through. */
  *#live(rank: number, backwards: boolean): IterableIterator<Entry> {
    let left = backwards ? this.size - 1 - rank : rank;
    for (const entry of this.#entries.walk(backwards ? this.#entries.size - 1 : 0, backwards)) {
      if (isLive(entry[1], this.#time) && left-- <= 0) yield entry;
    }
  }

  #write(): void {
    if (this.#written) return;
    this.#written = true;
    // Few entries were taken apart for this alone; trees may be part of something that was captured.
    if (this.#entries instanceof Tree) this.#entries = this.#entries.of(this.#era);
    if (this.#order instanceof Tree) this.#order = this.#order.of(this.#era);
  }

  #remove(member: string): void {
    this.#forget(member);
    this.#entries.delete(member);
    this.changed?.push([member, null]);
  }

  #remember(member: string, item: KvItem): void {
    this.#bytes += bytesOf(member, item);
    const place = orderOf(this.type, member, item);
    if (place === null) return;
    this.#expires ||= this.type === 'hash';
    if (this.#order instanceof Tree) this.#order.set(place, '');
    else this.#order = null;
  }

  /** What is kept of the member counts no more. False if that is nothing. */
  #forget(member: string): boolean {
    const item = this.#entries.get(member);
    if (item === undefined) return false;
    this.#bytes -= bytesOf(member, item);
    const place = orderOf(this.type, member, item);
    if (place === null) return true;
    if (this.#order instanceof Tree) this.#order.delete(place);
    else this.#order = null;
    return true;
  }

  /** What its order has to have, in order. */
  #places(): string[] {
    const places: string[] = [];
    if (this.type !== 'zset' && !this.#expires) return places;
    for (const [member, item] of this.#entries.walk()) {
      const place = orderOf(this.type, member, item);
      if (place !== null) places.push(place);
    }
    return places.sort();
  }
}

/** True if it is kept as one string. */
function isSmall(size: number, bytes: number): boolean {
  return size <= FEW_ENTRIES && bytes <= FEW_BYTES;
}
