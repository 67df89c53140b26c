import { DATA_TYPES } from '../data-types.ts';
import type { KvInteger } from '../values/integer.ts';
import { EXPIRY_OVERHEAD_BYTES, type KvItem, textOf } from '../values/item.ts';
import type { Tree } from './tree.ts';
import type { Type } from './types.ts';

/**
 * The value of a key that does not hold a string. The record is immutable, so it stays valid in a state
 * snapshot. Its trees are updated in place, and copied on write after a snapshot. Its counts are those at the
 * time the record was created.
 */
export interface Collection {
  readonly type: Type;
  /**
   * The index of the log entry that last wrote the collection. Changing the expiry and renaming count as
   * writes.
   */
  readonly revision: number;
  /** When the key expires, in group time; null for never. */
  readonly at: KvInteger | null;
  /** A packed string (see `PackedEntries`) for a small collection, and a tree for a larger one. */
  readonly entries: string | Tree;
  /**
   * A secondary index: all members of a sorted set by score, or the expiring fields of a hash by expiry. Its
   * keys come from the data type's `orderOf`. Null for a packed collection, whose index is built on demand.
   */
  readonly order: Tree | null;
  /** The number of entries, including expired fields. */
  readonly size: number;
  /** The total length of all members and their values, plus 2 bytes per entry. */
  readonly bytes: number;
  /** The memory that the expiring fields of a hash take in the `order` index, if it has one. */
  readonly expiringBytes: number;
  /** When the first field of a hash expires; null if none does. */
  readonly nextExpiry: KvInteger | null;
}

/** Returns an entry's contribution to {@link Collection.bytes}. */
export function entryBytes(member: string, item: KvItem): number {
  return member.length + textOf(item).length + 2;
}

/** The memory overhead of a packed collection, including its record and its slot in the key tree. */
const PACKED_OVERHEAD_BYTES = 200;
/**
 * The memory overhead of a collection with empty trees, including its record and its slot in the key tree.
 */
const TREE_OVERHEAD_BYTES = 400;

/**
 * Estimates the memory of a key and its collection, in bytes. The estimate is the same on all replicas. A
 * logged transaction can return it, so it must not change.
 */
export function collectionMemory(key: string, { type, entries, size, bytes }: Collection): number {
  if (typeof entries === 'string') return PACKED_OVERHEAD_BYTES + key.length + entries.length;
  return TREE_OVERHEAD_BYTES + key.length + DATA_TYPES[type].size(size, bytes);
}

/**
 * Estimates the memory of the indexes by which the collection and its fields expire, in bytes.
 * {@link collectionMemory} leaves that out.
 */
export function expiryMemory(key: string, { at, order, nextExpiry, expiringBytes }: Collection): number {
  const deadlines = (at === null ? 0 : 1) + (nextExpiry === null ? 0 : 1);
  const fields = order === null ? 0 : expiringBytes;
  return deadlines * (key.length + EXPIRY_OVERHEAD_BYTES) + fields;
}
