import { expiryOf, type KvItem, textOf } from '../values/item.ts';
import { entryBytes } from './collection.ts';
import { decodeExpiry, encodeExpiry } from './number-text.ts';
import type { Entries, Entry, Pair } from './types.ts';

/** Numbers below this take one character, with the top bit clear. Larger ones, up to 16,383, take two. */
const ONE_CHAR_LIMIT = 0x80;
const EXPIRY_BYTES = 8;

/**
 * The entries of a small collection, packed into one string. This takes far less memory than a string for
 * each member and value, and a linear search of the packed string is no slower than a tree lookup.
 *
 * An entry is a length-prefixed member, a length-prefixed value and an optional expiry. The lowest bit of the
 * second length is set if the expiry is present.
 */
export class PackedEntries implements Entries {
  #text: string;
  #size: number;
  /**
   * The member of the last search, because a write usually follows a read of the same member. Null once the
   * text has changed.
   */
  #lastSearched: string | null = null;
  /** The offset that the last search returned, and whether the entry there has the sought member. */
  #lastSearchOffset = 0;
  #isFound = false;

  /** @param text the {@link text} of another instance. */
  constructor(text = '', size = 0) {
    this.#text = text;
    this.#size = size;
  }

  /** Packs entries that are already sorted. */
  static from(all: Iterable<Entry>): PackedEntries {
    const parts: string[] = [];
    for (const [member, item] of all) parts.push(encodeEntry(member, item));
    // `join` produces a flat string. Concatenation would produce a rope that retains all the pieces.
    return new PackedEntries(parts.join(''), parts.length);
  }

  get text(): string {
    return this.#text;
  }

  get size(): number {
    return this.#size;
  }

  get(member: string): KvItem | undefined {
    const at = this.#find(member);
    return this.#isFound ? this.#itemAt(at) : undefined;
  }

  at(rank: number): Entry | undefined {
    if (!(rank >= 0 && rank < this.#size)) return undefined;
    let at = 0;
    for (let left = rank; left > 0; left--) at = this.#endOf(at);
    return this.#entryAt(at);
  }

  rank(member: string): number {
    const end = this.#find(member);
    let rank = 0;
    for (let at = 0; at < end; at = this.#endOf(at)) rank++;
    return rank;
  }

  *walk(rank = 0, backwards = false): IterableIterator<Entry> {
    if (backwards) {
      for (let at = rank, entry = this.at(at); entry !== undefined; entry = this.at(--at)) yield entry;
      return;
    }
    let at = 0;
    for (let left = rank; left > 0 && at < this.#text.length; left--) at = this.#endOf(at);
    for (; at < this.#text.length; at = this.#endOf(at)) yield this.#entryAt(at);
  }

  /** Stores the item, and returns the previous one. */
  set(member: string, item: KvItem): KvItem | undefined {
    const before = this.get(member);
    const at = this.#lastSearchOffset;
    this.#spliceText(at, before === undefined ? at : this.#endOf(at), encodeEntry(member, item));
    if (before === undefined) this.#size++;
    return before;
  }

  /**
   * Does what calling `set` for each pair does, but copies the text only once. Returns the change in the sum
   * of {@link entryBytes}.
   */
  setAll(pairs: readonly Pair[]): number {
    const sorted = sortByMember(pairs);
    const text = this.#text;
    const parts: string[] = [];
    let copied = 0;
    let bytes = 0;
    for (let i = 0; i < sorted.length; i++) {
      const { 0: member, 1: value } = sorted[i] as Pair;
      if (i + 1 < sorted.length && (sorted[i + 1] as Pair)[0] === member) continue;
      const at = this.#search(member, copied);
      if (at > copied) parts.push(text.slice(copied, at));
      parts.push(encodeNumber(member.length), member, encodeNumber(2 * value.length), value);
      copied = this.#isFound ? this.#endOf(at) : at;
      bytes += entryBytes(member, value);
      if (this.#isFound) bytes -= entryBytes(member, this.#itemAt(at));
      else this.#size++;
    }
    parts.push(text.slice(copied));
    this.#text = parts.join('');
    this.#lastSearched = null;
    return bytes;
  }

  /** Removes the member, and returns its item. */
  delete(member: string): KvItem | undefined {
    const before = this.get(member);
    if (before === undefined) return undefined;
    this.#spliceText(this.#lastSearchOffset, this.#endOf(this.#lastSearchOffset), '');
    this.#size--;
    return before;
  }

  #spliceText(from: number, to: number, by: string): void {
    this.#text = [this.#text.slice(0, from), by, this.#text.slice(to)].join('');
    this.#lastSearched = null;
  }

  /** Returns the offset of the first entry that does not sort before `member`, and sets `#isFound`. */
  #find(member: string): number {
    return member === this.#lastSearched ? this.#lastSearchOffset : this.#search(member, 0);
  }

  /** Like `#find`, for a member that sorts after all entries before the offset `start`. */
  #search(member: string, start: number): number {
    const text = this.#text;
    let at = start;
    let difference = -1;
    while (at < text.length) {
      const length = numberAt(text, at);
      const from = at + widthOf(length);
      const common = Math.min(length, member.length);
      difference = 0;
      for (let i = 0; i < common && difference === 0; i++)
        difference = text.charCodeAt(from + i) - member.charCodeAt(i);
      difference ||= length - member.length;
      if (difference >= 0) break;
      at = valueEnd(text, from + length);
    }
    this.#lastSearched = member;
    this.#lastSearchOffset = at;
    this.#isFound = difference === 0;
    return at;
  }

  #endOf(entry: number): number {
    return valueEnd(this.#text, this.#valueOffset(entry));
  }

  /** Returns the offset of the length prefix of the entry's value. */
  #valueOffset(entry: number): number {
    const length = numberAt(this.#text, entry);
    return entry + widthOf(length) + length;
  }

  #entryAt(entry: number): Entry {
    const text = this.#text;
    return [
      text.slice(entry + widthOf(numberAt(text, entry)), this.#valueOffset(entry)),
      this.#itemAt(entry),
    ];
  }

  #itemAt(entry: number): KvItem {
    const text = this.#text;
    const value = this.#valueOffset(entry);
    const number = numberAt(text, value);
    const from = value + widthOf(number);
    const end = from + (number >> 1);
    const kept = text.slice(from, end);
    return (number & 1) === 0 ? kept : { value: kept, at: decodeExpiry(text, end) };
  }
}

/** Returns the offset behind the value, and its expiry, whose length prefix is at `value`. */
function valueEnd(text: string, value: number): number {
  const number = numberAt(text, value);
  return value + widthOf(number) + (number >> 1) + (number & 1) * EXPIRY_BYTES;
}

/**
 * Returns a stably sorted copy. For so few pairs, an insertion sort is several times faster than
 * `Array.prototype.sort`.
 */
function sortByMember(pairs: readonly Pair[]): Pair[] {
  const sorted = pairs.slice();
  for (let i = 1; i < sorted.length; i++) {
    const pair = sorted[i] as Pair;
    let to = i;
    for (; to > 0 && pair[0] < (sorted[to - 1] as Pair)[0]; to--) sorted[to] = sorted[to - 1] as Pair;
    sorted[to] = pair;
  }
  return sorted;
}

function encodeEntry(member: string, item: KvItem): string {
  const text = textOf(item);
  const at = expiryOf(item);
  const entry =
    encodeNumber(member.length) + member + encodeNumber(2 * text.length + (at === null ? 0 : 1)) + text;
  return at === null ? entry : entry + encodeExpiry(at);
}

function encodeNumber(number: number): string {
  if (number < ONE_CHAR_LIMIT) return String.fromCharCode(number);
  return String.fromCharCode(ONE_CHAR_LIMIT | (number & 0x7f), number >> 7);
}

function numberAt(text: string, at: number): number {
  const first = text.charCodeAt(at);
  return first < ONE_CHAR_LIMIT ? first : (first & 0x7f) | (text.charCodeAt(at + 1) << 7);
}

function widthOf(number: number): number {
  return number < ONE_CHAR_LIMIT ? 1 : 2;
}
