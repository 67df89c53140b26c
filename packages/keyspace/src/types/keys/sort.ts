import { BYTES_PER_WORK, type Cost, FREE } from '../../operation/cost.ts';
import { contentAt, type Database } from '../../operation/database.ts';
import { emitStore } from '../../operation/events.ts';
import { boolean, list, natural, optional, text, type ValueOf } from '../../operation/fields.ts';
import { defineCommand, defineQuery } from '../../operation/operation.ts';
import { answerListing } from '../../operation/reads/answer.ts';
import { Heap } from '../../operation/reads/heap.ts';
import { type Listing, runToArray, type Steps } from '../../operation/reads/listing.ts';
import { arrayToken, nestedListing, type ReplyToken, Tag, textToken } from '../../operation/reads/nested.ts';
import { error, KEY_TOO_LONG, type KvError, WRONG_TYPE } from '../../operation/result.ts';
import type { Touches } from '../../operation/touches.ts';
import type { KvCapture } from '../../storage/capture.ts';
import { DATA_TYPES } from '../../storage/data-types.ts';
import { MAX_COLLECTION_KEY_BYTES } from '../../storage/limits.ts';
import { type KvItem, textOf } from '../../storage/values/item.ts';
import { push } from '../lists/places.ts';

const NOT_A_NUMBER = error("ERR One or more scores can't be converted into double");

/** The work of sorting one element, and of looking up one pattern. */
const SORT_WORK = 4;
const LOOKUP_WORK = 4;
/**
 * The memory overhead of an element while it is sorted, and of an element that is returned or stored. Neither
 * includes the element's characters.
 */
const ELEMENT_BYTES = 128;
/** Comparing this many bytes counts as one more step. */
const BYTES_PER_STEP = 4_096;

const DECIMAL_PATTERN = /^\s*[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
const INFINITY_PATTERN = /^\s*([+-]?)inf(?:inity)?$/i;

/** In a pattern, the first `*` stands for the element, and a later `->` precedes the field of a hash. */
const sortFields = {
  key: text,
  /** The pattern of the values to sort by. Without a `*`, the elements keep their order. */
  by: optional(text),
  /** The patterns of the values to return for each element, where `#` is the element itself. */
  get: list(text),
  offset: natural,
  count: optional(natural),
  descending: boolean,
  /** Compares bytes instead of numbers. */
  alpha: boolean,
};
type SortFields = { readonly [Name in keyof typeof sortFields]: ValueOf<(typeof sortFields)[Name]> };

/** Returns the string at a key, or a field of the hash there. */
type Lookup = (key: string, field: string | null) => KvItem | undefined;

interface Source {
  readonly size: number;
  /** Yields the elements in their stored order, starting at `rank`. */
  elements(rank?: number, backwards?: boolean): Iterable<string>;
}

/** Sorts the elements of a list, a set or a sorted set. The result is a nested array. */
const sort = defineQuery({
  op: 'sort',
  number: 195,
  since: 4,
  touches: (query): Touches => (readsOtherKeys(query) ? 'all' : [['read', query.key]]),
  fields: sortFields,
  cost(database, query, maxWork) {
    const { bytes, ...cost } = sortCost(database, query, maxWork);
    return { ...cost, answerBytes: bytes };
  },
  run: (database, query) => answerListing(database, listSorted(database, query, lookupIn(database))),
  list(database, query) {
    // A streamed reply reads the other keys later, so it needs a snapshot of them.
    const capture = readsOtherKeys(query) ? database.capture() : null;
    const listing = listSorted(
      database,
      query,
      capture === null ? () => undefined : lookupInCapture(capture),
    );
    if (listing.kind !== 'error') return { ...listing, release: () => capture?.release() };
    capture?.release();
    return listing;
  },
});

/**
 * Like `sort`, but replaces `to` by a list of the values, in which a missing value is an empty string. The
 * result is the list's length.
 */
const sortstore = defineCommand({
  op: 'sortstore',
  number: 183,
  since: 4,
  touches: (command): Touches =>
    readsOtherKeys(command)
      ? 'all'
      : [
          ['read', command.key],
          ['write', command.to],
        ],
  grows: true,
  batches: false,
  fields: { ...sortFields, to: text },
  events: ({ to }, at) => emitStore(at(to), 'l', 'sortstore'),
  cost(database, command, maxWork) {
    const { bytes, ...cost } = sortCost(database, command, maxWork);
    return { ...cost, retainedBytes: bytes };
  },
  run(database, command) {
    const listing = listSorted(database, command, lookupIn(database));
    if (listing.kind === 'error') return listing;
    const [head, ...tokens] = runToArray(listing.steps() as Steps<ReplyToken>);
    if (head?.startsWith(Tag.error)) return NOT_A_NUMBER;
    if (tokens.length > 0 && command.to.length > MAX_COLLECTION_KEY_BYTES) return KEY_TOO_LONG;
    database.remove(command.to);
    return database.change(command.to, 'list', (draft) => {
      if (tokens.length > 0)
        push(
          draft,
          tokens.map((token) => token?.slice(1) ?? ''),
          1,
        );
      return { kind: 'integer', value: tokens.length };
    });
  },
});

function readsOtherKeys({ by, get }: SortFields): boolean {
  return [by ?? '', ...get].some((pattern) => pattern.includes('*'));
}

function sourceAt(database: Database, key: string): Source | KvError | null {
  const type = database.typeOf(key);
  if (type === null) return null;
  if (type === 'string') return WRONG_TYPE;
  const { scan } = DATA_TYPES[type];
  if (scan === null) return WRONG_TYPE;
  const content = contentAt(database, key, type);
  return (
    content && {
      size: content.size,
      elements: (rank = 0, backwards = false) => scan(content, rank, backwards),
    }
  );
}

function lookupIn(database: Database): Lookup {
  return (key, field) => (field === null ? database.item(key) : contentAt(database, key, 'hash')?.get(field));
}

function lookupInCapture(capture: KvCapture): Lookup {
  return (key, field) => {
    if (field === null) return capture.item(key);
    const found = capture.collection(key);
    return found?.type === 'hash' ? found.content.get(field) : undefined;
  };
}

function resolvePattern(pattern: string, element: string, lookup: Lookup): string | null {
  if (pattern === '#') return element;
  const star = pattern.indexOf('*');
  if (star < 0) return null;
  const arrow = pattern.indexOf('->', star + 1);
  const end = arrow < 0 || arrow + 2 === pattern.length ? pattern.length : arrow;
  const key = pattern.slice(0, star) + element + pattern.slice(star + 1, end);
  const item = lookup(key, end === pattern.length ? null : pattern.slice(end + 2));
  return item === undefined ? null : textOf(item);
}

function resultCount({ size }: Source, { offset, count }: SortFields): number {
  return Math.max(0, Math.min(size - offset, count ?? size));
}

function needsSorting({ by }: SortFields): boolean {
  return by === null || by.includes('*');
}

function listSorted(database: Database, query: SortFields, lookup: Lookup): Listing | KvError {
  const source = sourceAt(database, query.key);
  if (source === null) return nestedListing(() => [arrayToken(0)]);
  if ('kind' in source) return source;
  const memory = needsSorting(query) ? source.size * ELEMENT_BYTES : 0;
  return { ...nestedListing(() => sortedTokens(source, query, lookup)), memory };
}

function* sortedTokens(source: Source, query: SortFields, lookup: Lookup): Steps<ReplyToken> {
  const { offset, descending } = query;
  const start = descending ? source.size - 1 - offset : offset;
  const elements = needsSorting(query)
    ? yield* sortElements(source, query, lookup)
    : source.elements(start, descending);
  if (elements === null) return yield Tag.error + NOT_A_NUMBER.message;
  const patterns = query.get.length === 0 ? ['#'] : query.get;
  let left = resultCount(source, query);
  yield arrayToken(left * patterns.length);
  for (const element of elements) {
    if (left-- === 0) return;
    for (const pattern of patterns) yield textToken(resolvePattern(pattern, element, lookup));
  }
}

/**
 * Sorts in steps, and returns the elements from the offset on; null if a weight is not a number. Equal
 * weights are ordered by their elements.
 */
function* sortElements(
  source: Source,
  query: SortFields,
  lookup: Lookup,
): Generator<undefined, Iterable<string> | null> {
  const { by, alpha, descending, offset } = query;
  type Weighed = readonly [weight: number | string, element: string];
  const precedes = (a: Weighed, b: Weighed): boolean => (a[0] === b[0] ? a[1] < b[1] : a[0] < b[0]);
  const heap = new Heap<Weighed>(descending ? (a, b) => precedes(b, a) : precedes);
  for (const element of source.elements()) {
    const value = by === null ? element : resolvePattern(by, element, lookup);
    // A missing value sorts before the empty string.
    const weight = alpha
      ? value === null
        ? ''
        : by === null
          ? value
          : `.${value}`
      : parseWeight(value ?? '');
    if (weight === null) return null;
    heap.push([weight, element]);
    for (let bytes = value?.length ?? 0; bytes >= 0; bytes -= BYTES_PER_STEP) yield;
  }
  for (let left = Math.min(offset, heap.size); left > 0; left--) yield void heap.pop();
  return (function* () {
    for (let next = heap.pop(); next !== undefined; next = heap.pop()) yield next[1];
  })();
}

function parseWeight(value: string): number | null {
  if (value === '') return 0;
  if (DECIMAL_PATTERN.test(value)) return Number.isFinite(Number(value)) ? Number(value) : null;
  const sign = INFINITY_PATTERN.exec(value)?.[1];
  return sign === undefined ? null : Number(`${sign}Infinity`);
}

/**
 * `bytes` bounds the values of the result. Which elements are chosen is unknown before sorting, so the bound
 * assumes the longest values.
 */
function sortCost(database: Database, query: SortFields, maxWork: number): Cost & { readonly bytes: number } {
  const source = sourceAt(database, query.key);
  if (source === null || 'kind' in source) return { ...FREE, bytes: 0 };
  const patterns = query.get.length === 0 ? ['#'] : query.get;
  const lookup = lookupIn(database);
  let [work, temporaryBytes, total, longest] = [0, 0, 0, 0];
  for (const element of source.elements()) {
    const weight = query.by === null ? element : resolvePattern(query.by, element, lookup);
    temporaryBytes += ELEMENT_BYTES + (weight?.length ?? 0);
    work +=
      SORT_WORK +
      (query.by === null ? 0 : LOOKUP_WORK) +
      ((query.by?.length ?? 0) + (weight?.length ?? 0)) / BYTES_PER_WORK;
    let bytes = 0;
    for (const pattern of patterns) {
      const length = resolvePattern(pattern, element, lookup)?.length ?? 0;
      bytes += ELEMENT_BYTES + length;
      work += LOOKUP_WORK + (pattern.length + element.length + length) / BYTES_PER_WORK;
      if (work > maxWork) return { work, bytes };
    }
    total += bytes;
    longest = Math.max(longest, bytes);
  }
  return { work, temporaryBytes, bytes: Math.min(total, longest * resultCount(source, query)) };
}

export const sortCommands = [sortstore] as const;
export const sortQueries = [sort] as const;
