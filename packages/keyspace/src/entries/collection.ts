import type { KvInteger } from '../machine/integer.ts';
import { expiryOf, type KvItem, textOf } from '../machine/item.ts';
import { scoreOf, scoreOrder } from './number-text.ts';
import type { Tree } from './tree.ts';
import type { Type } from './types.ts';

/**
 * What is at a key that holds no string. It is never changed, only replaced by another: so one that was captured stays as it
 * is. Its trees are written in place, and copied for that once they were captured; its numbers are those of when it was made.
 */
export interface Collection {
  readonly type: Type;
  /** The index of the entry of the log that wrote it last, its expiry and its name included. */
  readonly revision: number;
  /** When the key expires, in group time; null for never. */
  readonly at: KvInteger | null;
  /** A string of few entries, as `packed` makes it; a tree of more. */
  readonly entries: string | Tree;
  /**
   * Of a sorted set all members by score; of a hash the fields that expire, by expiry. The keys are {@link orderOf}. Null beside a
   * string, of whose entries it is made when somebody asks.
   */
  readonly order: Tree | null;
  /** How many entries there are, expired fields included. */
  readonly size: number;
  /** Of all entries: members and what is kept of them, and 2 bytes each. */
  readonly bytes: number;
  /** When the first field of a hash expires; null if none does. */
  readonly nextExpiry: KvInteger | null;
}

/** What an entry counts for in {@link Collection.bytes}. */
export function bytesOf(member: string, item: KvItem): number {
  return member.length + textOf(item).length + 2;
}

/** The place of an entry in the order of its collection; null if it has none. */
export function orderOf(type: Type, member: string, item: KvItem): string | null {
  if (type === 'zset') return scoreOrder(scoreOf(textOf(item))) + member;
  const at = expiryOf(item);
  return at === null ? null : scoreOrder(Number(at)) + member;
}

/** The member of a place in an order. */
export function memberAt(place: string): string {
  return place.slice(8);
}

/** What a string of entries takes besides its characters, with the record and its place. */
const PACKED_BYTES = 200;
/** What empty trees take, with the same. */
const TREE_BYTES = 400;
/** Of each entry: its strings without their characters, and its place in the nodes. */
const ENTRY_BYTES: Readonly<Record<Type, number>> = { hash: 72, list: 72, set: 48, zset: 128 };

/** Memory that a key takes with its collection, in bytes, about: the same on all replicas. */
export function collectionMemory(key: string, { type, entries, size, bytes }: Collection): number {
  if (typeof entries === 'string') return PACKED_BYTES + key.length + entries.length;
  // The order of a sorted set has the members once more.
  return TREE_BYTES + key.length + size * ENTRY_BYTES[type] + (type === 'zset' ? 2 * bytes : bytes);
}
