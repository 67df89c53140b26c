import { decodeStreamEntry, type KvPage, type KvScored, Tag } from '@smalti/keyspace/internal';
import { bulk, double, failure, integer, nil, nullArray, type Protocol, zeroCopyArray } from './reply.ts';

/** An item of a result that is a list. */
export type Item = string | KvScored | null;

/**
 * How a list is encoded as a reply. The header and the items are separate, so that a long reply can be sent
 * in pieces.
 */
export interface Shape {
  /** Encodes the beginning of the reply to a list of `length` items. */
  head(length: number, protocol: Protocol): string;
  /** Encodes the item at `index`. Absent if the reply is only the header. */
  item?(item: Item, protocol: Protocol, index: number): string;
}

/** The `head` of a shape whose items make up the whole reply. Such items need not be counted. */
export const NO_HEAD: Shape['head'] = () => '';

function arrayHead(length: number): string {
  return `*${length}\r\n`;
}

/** Encodes a value, or the name of a member of a sorted set. */
export function nameOrNil(item: Item, protocol: Protocol): string {
  return item === null ? nil(protocol) : bulk(typeof item === 'string' ? item : item.member);
}

/** Encodes the score of a member of a sorted set. */
export function scoreOrNil(item: Item, protocol: Protocol): string {
  return item === null || typeof item === 'string' ? nil(protocol) : double(item.score, protocol);
}

/** Returns the shape of an array with one element for each item. */
export function arrayOf(item: NonNullable<Shape['item']>): Shape {
  return { head: arrayHead, item };
}

/** Returns the shape of the first item alone, or nil if the list is empty. */
export function firstOf(item: NonNullable<Shape['item']>): Shape {
  return {
    head: (length, protocol) => (length === 0 ? nil(protocol) : ''),
    item: (each, protocol, index) => (index === 0 ? item(each, protocol, index) : ''),
  };
}

/** An array of values, or of members without their scores. */
export const ARRAY: Shape = arrayOf(nameOrNil);

/** Only the number of items. */
export const COUNT: Shape = { head: integer };

/** Alternating keys and values; a map in RESP3. */
export const MAP: Shape = {
  head: (length, protocol) => (protocol === 3 ? `%${length / 2}\r\n` : arrayHead(length)),
  item: nameOrNil,
};

/** Values without an order; a set in RESP3. */
export const SET: Shape = {
  head: (length, protocol) => (protocol === 3 ? `~${length}\r\n` : arrayHead(length)),
  item: nameOrNil,
};

/** Alternating members and scores of a sorted set. */
export const FLAT_SCORES: Shape = {
  head: (length) => arrayHead(2 * length),
  item: (item, protocol) => nameOrNil(item, protocol) + scoreOrNil(item, protocol),
};

/** Members of a sorted set with their scores: pairs in RESP3, and a flat list in RESP2. */
export const PAIRED_SCORES: Shape = {
  head: (length, protocol) => arrayHead(protocol === 3 ? length : 2 * length),
  item: (item, protocol) =>
    (protocol === 3 ? arrayHead(2) : '') + nameOrNil(item, protocol) + scoreOrNil(item, protocol),
};

/** Only the field names from a list of alternating fields and values. */
export const FIELDS: Shape = {
  head: (length) => arrayHead(length / 2),
  item: (item, protocol, index) => (index % 2 === 0 ? nameOrNil(item, protocol) : ''),
};

/** Fields with their values: pairs in RESP3, and a flat list in RESP2. */
export const PAIRED_FIELDS: Shape = {
  head: (length, protocol) => arrayHead(protocol === 3 ? length / 2 : length),
  item: (item, protocol, index) =>
    (protocol === 3 && index % 2 === 0 ? arrayHead(2) : '') + nameOrNil(item, protocol),
};

export function itemsOf(page: KvPage): readonly Item[] {
  return page.kind === 'values' ? page.values : page.members;
}

/** Encodes a whole list. Concatenation shares long values with the state, where `join` would copy them. */
export function encodeList(items: readonly Item[], shape: Shape, protocol: Protocol): string {
  let text = shape.head(items.length, protocol);
  if (shape.item === undefined) return text;
  for (let index = 0; index < items.length; index++)
    text += shape.item(items[index] ?? null, protocol, index);
  return text;
}

/** The shape of a nested result, whose items are the nodes of the reply in preorder. */
export const NESTED: Shape = { head: NO_HEAD, item: encodeToken };

/** The shape that replies with the single element of a nested array, and omits the enclosing array. */
export const ONLY_ELEMENT: Shape = {
  head: NO_HEAD,
  item: (token, protocol, index) => (index === 0 ? '' : encodeToken(token, protocol)),
};

function encodeToken(token: Item, protocol: Protocol): string {
  if (typeof token !== 'string') return nil(protocol);
  const rest = token.slice(1);
  switch (token[0]) {
    case Tag.array:
      return `*${rest}\r\n`;
    case Tag.map:
      return protocol === 3 ? `%${rest}\r\n` : `*${2 * Number(rest)}\r\n`;
    case Tag.byKey:
      return `${protocol === 3 ? '%' : '*'}${rest}\r\n`;
    case Tag.key:
      return (protocol === 3 ? '' : '*2\r\n') + bulk(rest);
    case Tag.integer:
      return `:${rest}\r\n`;
    case Tag.entry: {
      const { id, fields } = decodeStreamEntry(token);
      return `*2\r\n${bulk(id)}${fields.length === 0 ? nullArray(protocol) : zeroCopyArray(fields.map(bulk))}`;
    }
    case Tag.noArray:
      return nullArray(protocol);
    case Tag.error:
      return failure(rest);
    default:
      return bulk(rest);
  }
}
