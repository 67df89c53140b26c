import { DecodeError, type ItemCursor, type SnapshotItem } from '@smalti/core';
import { decodeScore, memberOfOrderKey, orderKeyOf, readScore } from './entries/number-text.ts';
import { isStreamMember } from './entries/stream-format.ts';
import type { Content, Entries, Entry, Type } from './entries/types.ts';
import {
  concatLatin1,
  currentText,
  decodeText,
  NO_EXPIRY,
  PLAIN_HEAD_BYTES,
  textItem,
} from './items/value.ts';
import { expiryOf, type KvItem, textOf } from './values/item.ts';

/**
 * Describes one type of collection. Checkpoints, memory estimates and costs are derived from this record, so
 * its numbers and encodings must not change once they are released.
 */
export interface DataType {
  /** The first byte of the collection's head item in a checkpoint. */
  readonly tag: number;
  /** The machine version that introduced the type. */
  readonly since: number;
  /** Encodes an entry as a checkpoint item whose key is `prefix` followed by the member. */
  encode(prefix: string, member: string, item: KvItem): SnapshotItem;
  /**
   * Decodes the value of an entry's checkpoint item.
   * @throws DecodeError
   */
  load(member: string, item: ItemCursor): KvItem;
  /**
   * Returns the offset from which the value of an entry's checkpoint item is the string that {@link load}
   * would return. Returns -1 if only `load` can decode or validate the item.
   */
  textFrom(item: ItemCursor): number;
  /** Estimates the memory of `count` entries in a tree, whose members and values total `bytes`. */
  size(count: number, bytes: number): number;
  /** Returns an entry's key in the collection's `order` index; null if the entry is not indexed. */
  orderOf(member: string, item: KvItem): string | null;
  /**
   * Yields the elements in the order that clients see, starting at `rank`. Null if an entry is not a single
   * element.
   */
  readonly scan: ((content: Content, rank: number, backwards: boolean) => Iterable<string>) | null;
  /**
   * The encoding that Redis reports for a large value of this type. Smalti's own representation is not
   * exposed.
   */
  readonly redisEncoding: string;
}

export const DATA_TYPES: Readonly<Record<Type, DataType>> = {
  hash: {
    tag: 1,
    since: 3,
    encode: textItem,
    load: (_, item) => decodeText(item),
    textFrom: ({ valueBytes, valueFrom, valueTo }) =>
      valueFrom < valueTo && valueBytes[valueFrom] === NO_EXPIRY ? valueFrom + PLAIN_HEAD_BYTES : -1,
    size: (count, bytes) => 72 * count + bytes,
    orderOf(member, item) {
      const at = expiryOf(item);
      return at === null ? null : orderKeyOf(Number(at), member);
    },
    scan: null,
    redisEncoding: 'hashtable',
  },
  list: {
    tag: 2,
    since: 3,
    encode: plainItem,
    load: (_, item) => currentText(item),
    textFrom: (item) => item.valueFrom,
    size: (count, bytes) => 72 * count + bytes,
    orderOf: () => null,
    scan: (content, rank, backwards) => walk(content, rank, backwards, ([, item]) => textOf(item)),
    redisEncoding: 'quicklist',
  },
  set: {
    tag: 3,
    since: 3,
    encode: plainItem,
    load: /* @__PURE__ */ checkingLoader(isEmpty, 'a set member has a value'),
    textFrom: (item) => (isEmpty(item) ? item.valueFrom : -1),
    size: (count, bytes) => 48 * count + bytes,
    orderOf: () => null,
    scan: (content, rank, backwards) => walk(content, rank, backwards, ([member]) => member),
    redisEncoding: 'hashtable',
  },
  zset: {
    tag: 4,
    since: 3,
    encode: plainItem,
    load: /* @__PURE__ */ checkingLoader(isScored, 'a sorted set member has no score'),
    textFrom: (item) => (isScored(item) ? item.valueFrom : -1),
    // A sorted set stores its members a second time in the `order` index.
    size: (count, bytes) => 128 * count + 2 * bytes,
    orderOf: (member, item) => orderKeyOf(decodeScore(textOf(item)), member),
    scan: ({ order }, rank, backwards) => walk(order, rank, backwards, ([place]) => memberOfOrderKey(place)),
    redisEncoding: 'skiplist',
  },
  stream: {
    tag: 5,
    since: 4,
    encode: plainItem,
    load: /* @__PURE__ */ checkingLoader(
      (_, member, text) => isStreamMember(member, text),
      'invalid item of a stream',
    ),
    textFrom: () => -1,
    size: (count, bytes) => 72 * count + bytes,
    orderOf: () => null,
    scan: null,
    redisEncoding: 'stream',
  },
};

/**
 * Returns the type that a checkpoint of machine version `version` stores as `tag`; undefined if there is
 * none.
 */
export function typeWithTag(tag: number, version: number): Type | undefined {
  for (const type in DATA_TYPES) {
    const record = DATA_TYPES[type as Type];
    if (record.tag === tag && record.since <= version) return type as Type;
  }
  return undefined;
}

/** Returns true for the name of a type that a key can hold. */
export function isKeyType(name: string): name is Type | 'string' {
  return name === 'string' || Object.hasOwn(DATA_TYPES, name);
}

/** Returns the encoding that Redis reports for a large value of the type. */
export function redisEncodingOf(type: Type | 'string'): string {
  return type === 'string' ? 'raw' : DATA_TYPES[type].redisEncoding;
}

function plainItem(prefix: string, member: string, item: KvItem): SnapshotItem {
  return { key: concatLatin1(prefix, member), value: concatLatin1(textOf(item), '') };
}

/** Returns a `load` function that rejects an entry with the message `problem` unless the entry is valid. */
function checkingLoader(
  isValid: (item: ItemCursor, member: string, text: string) => boolean,
  problem: string,
): DataType['load'] {
  return (member, item) => {
    const text = currentText(item);
    if (!isValid(item, member, text)) throw new DecodeError(problem, 0);
    return text;
  };
}

function isEmpty({ valueFrom, valueTo }: ItemCursor): boolean {
  return valueFrom === valueTo;
}

/**
 * Returns true if the cursor's current value is valid in a sorted set: a score, optionally followed by a
 * marker byte and a value.
 */
function isScored({ valueBytes, valueFrom, valueTo }: ItemCursor): boolean {
  if (valueTo - valueFrom < 8 || Number.isNaN(readScore(valueBytes, valueFrom))) return false;
  return valueTo - valueFrom === 8 || valueBytes[valueFrom + 8] === 1;
}

function* walk(
  entries: Entries,
  rank: number,
  backwards: boolean,
  elementOf: (entry: Entry) => string,
): Generator<string> {
  for (const entry of entries.walk(rank, backwards)) yield elementOf(entry);
}
