import { BYTES_PER_WORK, bytesAt, FREE } from '../../operation/cost.ts';
import type { Database } from '../../operation/database.ts';
import { type EventRule, emitMove, emitSet, emitsExpiry, emitsOnKey } from '../../operation/events.ts';
import {
  expiry,
  integer,
  list,
  natural,
  oneOf,
  optional,
  rest,
  text,
  tuple,
} from '../../operation/fields.ts';
import { isOneTimeCostPaid } from '../../operation/ledger.ts';
import { defineCommand, defineQuery } from '../../operation/operation.ts';
import { answerWith } from '../../operation/reads/answer.ts';
import { mapSteps, type Steps, valueListing } from '../../operation/reads/listing.ts';
import { MAX_DIRECT_STEPS } from '../../operation/reads/stream.ts';
import {
  ANSWER_TOO_LARGE,
  INVALID_EXPIRY,
  type KvResult,
  NAN_OR_INFINITY,
  NO,
  NO_KEY,
  NONE,
  NOT_A_FLOAT,
  NOT_AN_INTEGER,
  OK,
  OVERFLOW,
  STRING_TOO_LONG,
  YES,
} from '../../operation/result.ts';
import { groupTimeOf } from '../../operation/system/calendar.ts';
import { movesKey, readsKey, readsKeys, storesAt, writesKey } from '../../operation/touches.ts';
import { type Content, TYPES } from '../../storage/entries/types.ts';
import { MAX_VALUE_BYTES } from '../../storage/limits.ts';
import { addIntegers, parseInteger } from '../../storage/values/integer.ts';
import { expiryOf, isLive, type KvItem, textOf } from '../../storage/values/item.ts';
import { addDecimals, parseDecimal } from './decimal.ts';
import { lengthAt, set, stringAt } from './set.ts';
import { appendText, overwriteText } from './splice-text.ts';

/** From this length on, the cost of `append` includes copying the string. */
const LONG_STRING_BYTES = 1_000_000;
/** Copying this many bytes of a value counts as examining one collection entry. */
const COPIED_BYTES_PER_ENTRY = 1024;

const emitsSets: EventRule<{ readonly items: readonly (readonly [string, string])[] }> = ({ items }, at) => {
  const seen = new Set<string>();
  for (const [key] of items) {
    const write = at(key);
    emitSet(seen.has(key) ? { ...write, before: write.after } : write, false);
    seen.add(key);
  }
};

/** Stores each string, in order, without an expiry. */
const mset = defineCommand({
  op: 'mset',
  number: 4,
  since: 1,
  touches: ({ items }) => items.map(([key]) => ['write', key]),
  grows: true,
  batches: true,
  fields: { items: list(tuple(text, text)) },
  events: emitsSets,
  run(database, { items }) {
    for (const [key, value] of items) database.put(key, value, null);
    return OK;
  },
});

/** Adds to the integer at the key, which counts as 0 if it is absent. Keeps the expiry. */
const incrby = defineCommand({
  op: 'incrby',
  number: 3,
  since: 1,
  touches: writesKey,
  grows: true,
  batches: true,
  fields: { delta: integer, key: rest },
  events: emitsOnKey('$', 'incrby'),
  run(database, { key, delta }) {
    return database.text(key, (item) => {
      const before = parseInteger(textOrNull(item) ?? '0');
      if (before === null) return NOT_AN_INTEGER;
      const after = addIntegers(before, delta);
      if (after === null) return OVERFLOW;
      database.put(key, String(after), item === undefined ? null : expiryOf(item));
      return { kind: 'integer', value: after };
    });
  },
});

/** Appends to the value, and keeps the expiry. The result is the new length. */
const append = defineCommand({
  op: 'append',
  number: 5,
  since: 1,
  touches: writesKey,
  grows: true,
  batches: true,
  fields: { key: text, value: rest },
  events: emitsOnKey('$', 'append'),
  cost(database, { key }) {
    const length = textOrNull(database.item(key))?.length ?? 0;
    if (length < LONG_STRING_BYTES || isOneTimeCostPaid(database, key))
      return { work: 0, temporaryBytes: length };
    // The first append to a long off-heap string copies that string into the heap.
    return { work: length / BYTES_PER_WORK, retainedBytes: length, paysFor: key };
  },
  run(database, { key, value }) {
    return database.text(key, (item) => {
      const before = textOrNull(item) ?? '';
      if (before.length + value.length > MAX_VALUE_BYTES) return STRING_TOO_LONG;
      database.put(key, appendText(before, value), item === undefined ? null : expiryOf(item));
      return { kind: 'integer', value: before.length + value.length };
    });
  },
});

/** Removes the string at the key, and returns it. */
const getdel = defineCommand({
  op: 'getdel',
  number: 9,
  since: 2,
  touches: writesKey,
  batches: false,
  fields: { key: rest },
  events: emitsExpiry,
  answerBytes: (database, { key }) => lengthAt(database, key),
  run(database, { key }) {
    const before = stringAt(database, key);
    if (before.kind !== 'error') database.remove(key);
    return before;
  },
});

const get = defineQuery({
  op: 'get',
  number: 16,
  since: 1,
  touches: readsKey,
  client: { mirror: 'string' },
  fields: { key: rest },
  answerBytes: (database, { key }) => lengthAt(database, key),
  run: (database, { key }) => stringAt(database, key),
});

/** Returns the string at each key: null for a key that is absent or holds a collection. */
const mget = defineQuery({
  op: 'mget',
  number: 19,
  since: 1,
  touches: readsKeys,
  fields: { keys: list(text) },
  answerBytes: (database, { keys }) => keys.reduce((sum, key) => sum + lengthAt(database, key), 0),
  run: (database, { keys }) => ({
    kind: 'values',
    values: keys.map((key) => textOrNull(database.item(key))),
  }),
  list(database, { keys }) {
    if (keys.length <= MAX_DIRECT_STEPS) {
      // Long values are shared with the state, so a few of them can be returned without taking a state
      // snapshot, which would slow down writes.
      const values = keys.map((key) => textOrNull(database.item(key)));
      return valueListing(keys.length, () => values);
    }
    const capture = database.capture();
    const listing = valueListing(keys.length, () => mapSteps(keys, (key) => textOrNull(capture.item(key))));
    return { ...listing, release: () => capture.release() };
  },
});

const strlen = defineQuery({
  op: 'strlen',
  number: 20,
  since: 1,
  touches: readsKey,
  fields: { key: rest },
  run: (database, { key }) =>
    database.text(key, (item) => ({ kind: 'integer', value: textOrNull(item)?.length ?? 0 })),
});

/** Adds to the decimal number at the key, which counts as 0 if it is absent. Keeps the expiry. */
const incrbyfloat = defineCommand({
  op: 'incrbyfloat',
  number: 64,
  since: 3,
  touches: writesKey,
  grows: true,
  batches: true,
  fields: { key: text, delta: text },
  events: emitsOnKey('$', 'incrbyfloat'),
  run(database, { key, delta }) {
    return database.text(key, (item) => {
      const [before, more] = [parseDecimal(item === undefined ? '0' : textOf(item)), parseDecimal(delta)];
      if (before === null || more === null) return NOT_A_FLOAT;
      const value = addDecimals(before, more);
      if (value === null) return NAN_OR_INFINITY;
      database.put(key, value, item === undefined ? null : expiryOf(item));
      return { kind: 'value', value };
    });
  },
});

/**
 * Overwrites part of the value, padding with zero bytes if it is too short. Keeps the expiry. The result is
 * the new length.
 */
const setrange = defineCommand({
  op: 'setrange',
  number: 65,
  since: 3,
  touches: writesKey,
  grows: true,
  batches: false,
  fields: { key: text, offset: natural, value: text },
  events: emitsOnKey('$', 'setrange'),
  cost(database, { key, offset, value }) {
    const before = textOrNull(database.item(key))?.length ?? 0;
    const length = Math.max(before, offset + value.length);
    if (value === '' || length > MAX_VALUE_BYTES) return FREE;
    return {
      work: length / BYTES_PER_WORK,
      temporaryBytes: before,
      retainedBytes: Math.max(0, offset - before),
    };
  },
  run(database, { key, offset, value }) {
    return database.text(key, (item) => {
      const before = item === undefined ? '' : textOf(item);
      if (value === '') return { kind: 'integer', value: before.length };
      const length = Math.max(before.length, offset + value.length);
      if (length > MAX_VALUE_BYTES) return STRING_TOO_LONG;
      const zeros = Math.max(0, offset - before.length);
      if (!database.mayLook(Math.floor(length / COPIED_BYTES_PER_ENTRY)) || !database.mayAnswer(0, zeros))
        return ANSWER_TOO_LARGE;
      database.put(key, overwriteText(before, offset, value), item === undefined ? null : expiryOf(item));
      return { kind: 'integer', value: length };
    });
  },
});

/**
 * Renames a key. With `nx`, the key is renamed only if `to` is absent, and the result is 1 if it was renamed
 * and 0 otherwise.
 */
const rename = defineCommand({
  op: 'rename',
  number: 66,
  since: 3,
  touches: movesKey,
  reserve: ({ key, to }) => (to.length > key.length ? 'limited' : null),
  batches: false,
  fields: { key: text, to: text, when: oneOf(['always', 'nx']) },
  events: ({ key, to }, at) => emitMove(at(key), at(to), 'rename'),
  run(database, { key, to, when }) {
    if (database.typeOf(key) === null) return NO_KEY;
    if (when === 'nx' && database.typeOf(to) !== null) return NO;
    return database.rename(key, to) ?? (when === 'nx' ? YES : OK);
  },
});

/**
 * Returns the value and sets its expiry: to the calendar time `at` if given, and otherwise to `expiry`, where
 * `keep` changes nothing. A time in the past removes the key.
 */
const getex = defineCommand({
  op: 'getex',
  number: 67,
  since: 3,
  touches: writesKey,
  reserve: ({ expiry, at }) => (at === null && typeof expiry === 'string' ? null : 'limited'),
  batches: false,
  fields: { key: text, expiry, at: optional(integer) },
  events: emitsExpiry,
  run(database, { key, expiry, at }) {
    return database.text(key, (item) => {
      if (item === undefined) return NONE;
      const relative = typeof expiry === 'string' ? null : addIntegers(database.time, expiry);
      const until = at === null ? relative : groupTimeOf(database, at);
      if (until === null && typeof expiry !== 'string') return INVALID_EXPIRY;
      const value = textOf(item);
      if (!database.mayAnswer(1, value.length)) return ANSWER_TOO_LARGE;
      if (at !== null || expiry !== 'keep') database.expire(key, until);
      return { kind: 'value', value };
    });
  },
});

/** Sets all the keys if none of them exists. The result is 1 if they were set, and 0 otherwise. */
const msetnx = defineCommand({
  op: 'msetnx',
  number: 68,
  since: 3,
  touches: ({ items }) => items.map(([key]) => ['write', key]),
  grows: true,
  batches: false,
  fields: { items: list(tuple(text, text)) },
  events: emitsSets,
  run(database, { items }) {
    if (items.some(([key]) => database.typeOf(key) !== null)) return NO;
    for (const [key, value] of items) database.put(key, value, null);
    return YES;
  },
});

/** Like `set`, with an expiry at the calendar time `at`. A time in the past leaves the key absent. */
const setat = defineCommand({
  op: 'setat',
  number: 69,
  since: 3,
  touches: writesKey,
  grows: true,
  batches: ({ get }) => get === 'no',
  fields: {
    key: text,
    value: text,
    when: oneOf(['always', 'nx', 'xx']),
    at: integer,
    get: oneOf(['no', 'yes']),
  },
  events: ({ key }, at) => emitSet(at(key), true),
  run(database, { key, value, when, at, get }) {
    const before = get === 'yes' ? valueAt(database, key) : null;
    if (before?.kind === 'error') return before;
    const takesPlace = when === 'always' || (when === 'nx') === (database.typeOf(key) === null);
    if (takesPlace) database.put(key, value, groupTimeOf(database, at));
    return before ?? (takesPlace ? OK : NONE);
  },
});

/**
 * Copies a key with its expiry; with `nx` only if `to` is absent. The result is 1, or 0 if nothing was
 * copied.
 */
const copy = defineCommand({
  op: 'copy',
  number: 74,
  since: 3,
  touches: storesAt,
  grows: true,
  batches: false,
  fields: { key: text, to: text, when: oneOf(['always', 'nx']) },
  events: ({ to }, at) => emitMove(null, at(to), 'copy'),
  // The copy shares memory with the original at first, but needs its own memory after a restart.
  cost(database, { key, to, when }) {
    if (when === 'nx' && database.typeOf(to) !== null) return FREE;
    return { work: 0, retainedBytes: Math.max(0, bytesAt(database, key) - bytesAt(database, to)) };
  },
  run(database, { key, to, when }) {
    if (database.typeOf(key) === null || (when === 'nx' && database.typeOf(to) !== null)) return NO;
    return key === to ? YES : (database.copy(key, to) ?? YES);
  },
});

/** Returns the type of the key: `string` or a collection type, or null if the key is absent. */
const type = defineQuery({
  op: 'type',
  number: 23,
  since: 3,
  touches: readsKey,
  fields: { key: text },
  run: (database, { key }) => ({ kind: 'value', value: database.typeOf(key) }),
});

/** Returns an inclusive range of the value. Negative offsets count from the end. */
const getrange = defineQuery({
  op: 'getrange',
  number: 24,
  since: 3,
  touches: readsKey,
  fields: { key: text, from: integer, to: integer },
  run(database, { key, from, to }) {
    return database.text(key, (item) => {
      const value = item === undefined ? '' : textOf(item);
      if (from < 0 && to < 0 && from > to) return { kind: 'value', value: '' };
      // As in Redis, an offset before the start of the value means its first byte.
      const [first, last] = [from, to].map((each) => {
        return Math.max(0, Number(each) < 0 ? Number(each) + value.length : Number(each));
      });
      const part = value.slice(first, (last ?? 0) + 1);
      return database.mayAnswer(1, part.length) ? { kind: 'value', value: part } : ANSWER_TOO_LARGE;
    });
  },
});

/** Returns the number of entries in a collection. */
const size = defineQuery({
  op: 'size',
  number: 25,
  since: 3,
  touches: readsKey,
  fields: { key: text, type: oneOf(TYPES) },
  run(database, { key, type }) {
    return database.read(key, type, (found) => ({ kind: 'integer', value: found?.size ?? 0 }));
  },
});

/**
 * Returns at most `count` members of a collection in byte order, from the first one after `after`. The result
 * is null if the key is absent.
 */
const members = defineQuery({
  op: 'members',
  number: 26,
  since: 3,
  touches: readsKey,
  fields: { key: text, type: oneOf(TYPES), after: optional(text), count: natural },
  run(database, { key, type, after, count }) {
    return database.read(key, type, (found) =>
      found === null ? NONE : answerWith(database, membersAfter(found, database.time, after, count)),
    );
  },
  list(database, { key, type, after, count }) {
    const { time } = database;
    return database.read(key, type, (found) =>
      valueListing(null, () => (found === null ? [] : membersAfter(found, time, after, count))),
    );
  },
});

function* membersAfter(
  { stored }: Content,
  time: number,
  after: string | null,
  count: number,
): Steps<string> {
  let left = count;
  for (const [member, item] of stored.walk(after === null ? 0 : stored.rank(`${after}\0`))) {
    if (left === 0) return;
    const live = isLive(item, time);
    if (live) left--;
    yield live ? member : undefined;
  }
}

function textOrNull(item: KvItem | undefined): string | null {
  return item === undefined ? null : textOf(item);
}

function valueAt(database: Database, key: string): KvResult {
  return database.text(key, (item) => {
    if (item === undefined) return NONE;
    const value = textOf(item);
    return database.mayAnswer(1, value.length) ? { kind: 'value', value } : ANSWER_TOO_LARGE;
  });
}

/** Commands and queries of strings, and of keys of any type. */
export const stringCommands = [
  set,
  mset,
  incrby,
  append,
  getdel,
  incrbyfloat,
  setrange,
  rename,
  getex,
  msetnx,
  setat,
  copy,
] as const;
export const stringQueries = [get, mget, strlen, type, getrange, size, members] as const;
