import type { KvInteger } from '../values/integer.ts';
import type { KvItem } from '../values/item.ts';

/** The types that a key can hold besides a string. */
export type Type = MemberType | 'stream';

/** The types whose members clients can count and list. */
export type MemberType = 'hash' | 'list' | 'set' | 'zset';

export const TYPES: readonly MemberType[] = Object.freeze(['hash', 'list', 'set', 'zset']);

/**
 * Members and their stored values, in the byte order of the members. For latin1 strings, that is the order of
 * `<`.
 */
export interface Entries {
  readonly size: number;
  get(member: string): KvItem | undefined;
  /** Returns the entry at the zero-based `rank`. */
  at(rank: number): Entry | undefined;
  /** Returns the number of members that sort before `member`, which need not exist. */
  rank(member: string): number;
  /** Iterates from `rank`, forwards or backwards. The entries must not be modified during the iteration. */
  walk(rank?: number, backwards?: boolean): IterableIterator<Entry>;
}

export type Entry = readonly [member: string, item: KvItem];

/** An entry that never expires. */
export type Pair = readonly [member: string, value: string];

/** The content of a collection as operations see it, without expired entries. */
export interface Content extends Entries {
  /**
   * For a sorted set, `sortableScore(score) + member` for each member, which sorts by score and then by
   * member.
   */
  readonly order: Entries;
  /**
   * All entries, including the expired fields of a hash that are not removed yet. Access by rank never costs
   * more than O(log n).
   */
  readonly stored: Entries;
  /** The bytes of all stored members and their values, plus 2 bytes per entry. */
  readonly bytes: number;
  /** For a hash, the earliest expiry of a field; null if no field expires. */
  readonly nextExpiry: KvInteger | null;
}

/** The writable content of a collection. */
export interface Draft extends Content {
  /** Stores the item. Returns true if the member is new. */
  set(member: string, item: KvItem): boolean;
  /** Stores the pairs in order, as `set` does. Returns the number of new members. */
  setAll(pairs: readonly Pair[]): number;
  /** Removes the member. Returns false if it did not exist. */
  delete(member: string): boolean;
  /** From now on, watchers learn only that the collection changed as a whole. */
  changeWhole(): void;
  /** Replaces all entries. The new entries must be sorted by member, without duplicates. */
  refill(all: Iterable<Entry>): void;
}
