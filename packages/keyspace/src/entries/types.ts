import type { KvInteger } from '../machine/integer.ts';
import type { KvItem } from '../machine/item.ts';

/** What a key can hold besides a string. */
export type Type = 'hash' | 'list' | 'set' | 'zset';

export const TYPES: readonly Type[] = Object.freeze(['hash', 'list', 'set', 'zset']);

/** Members and what is kept of each, in the byte order of the members, which for these strings is that of `<`. */
export interface Entries {
  readonly size: number;
  get(member: string): KvItem | undefined;
  /** The entry before which so many come. */
  at(rank: number): Entry | undefined;
  /** How many members come before this one, be it there or not. */
  rank(member: string): number;
  /** Entries from that rank on, towards the end, or towards the beginning. Nothing may be written meanwhile. */
  walk(rank?: number, backwards?: boolean): IterableIterator<Entry>;
}

export type Entry = readonly [member: string, item: KvItem];

/** What a collection holds, as operations see it: what has expired is not there. */
export interface Content extends Entries {
  /** Of a sorted set: `scoreOrder(score) + member` of each, so by score, and then by member. */
  readonly order: Entries;
  /** All entries, including the expired fields of a hash that are not removed yet. Its ranks never cost more than O(log n). */
  readonly stored: Entries;
  /** The bytes of all stored members and their values, and 2 more for each. */
  readonly bytes: number;
  /** Of a hash: when the first of its fields expires; null if none ever does. */
  readonly nextExpiry: KvInteger | null;
}

/** What a collection holds, to be changed. */
export interface Draft extends Content {
  /** True if the member was not there. */
  set(member: string, item: KvItem): boolean;
  /** False if the member was not there. */
  delete(member: string): boolean;
  /** From now on, watchers learn only that the collection changed as a whole. */
  changeWhole(): void;
  /** Holds these from now on, and nothing else. They come in the order of their members, each once. */
  refill(all: Iterable<Entry>): void;
}
