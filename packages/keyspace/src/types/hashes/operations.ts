import { costAt, sampleCost } from '../../operation/cost.ts';
import { emitChange, emitsOnKey } from '../../operation/events.ts';
import {
  expiry,
  integer,
  list,
  natural,
  oneOf,
  optional,
  position,
  text,
  tuple,
} from '../../operation/fields.ts';
import { defineCommand, defineListQuery, defineQuery } from '../../operation/operation.ts';
import { answerWith } from '../../operation/reads/answer.ts';
import { mapSteps, valueListing } from '../../operation/reads/listing.ts';
import { chooseRandomMembers, sample } from '../../operation/reads/random-members.ts';
import {
  ANSWER_TOO_LARGE,
  error,
  INVALID_EXPIRY,
  NAN_OR_INFINITY,
  NO,
  NOT_A_FLOAT,
  OVERFLOW,
  YES,
} from '../../operation/result.ts';
import { readsKey, writesKey } from '../../operation/touches.ts';
import type { Content } from '../../storage/entries/types.ts';
import { addIntegers, parseInteger } from '../../storage/values/integer.ts';
import { expiryOf, type KvItem, textOf } from '../../storage/values/item.ts';
import { addDecimals, parseDecimal } from '../strings/decimal.ts';
import { HashTexts } from './hash-texts.ts';

const HOLDS_NO_INTEGER = error('ERR hash value is not an integer');
const NOT_FINITE_ERROR = error('ERR value is NaN or Infinity');
const HOLDS_NO_FLOAT = error('ERR hash value is not a float');

/**
 * Sets fields: with `nx` only absent ones, with `xx` only existing ones. The result counts the new fields or,
 * with `nx` or `xx`, the fields that were set.
 */
const hset = defineCommand({
  op: 'hset',
  number: 70,
  since: 3,
  touches: writesKey,
  grows: true,
  batches: true,
  client: { hashFields: 'items' },
  fields: { key: text, when: oneOf(['always', 'nx', 'xx']), expiry, items: list(tuple(text, text)) },
  events: emitsOnKey('h', 'hset'),
  run(database, { key, when, expiry, items }) {
    return database.change(key, 'hash', (hash) => {
      if (when === 'always' && expiry === 'never') return { kind: 'integer', value: hash.setAll(items) };
      const timed = expiry !== 'keep' && expiry !== 'never';
      const at = timed ? addIntegers(database.time, expiry) : null;
      if (timed && at === null) return INVALID_EXPIRY;
      let count = 0;
      for (const [field, value] of items) {
        const before = hash.get(field);
        if (when !== 'always' && (when === 'nx') !== (before === undefined)) continue;
        const until = expiry === 'keep' && before !== undefined ? expiryOf(before) : at;
        const isNew = hash.set(field, until === null ? value : { value, at: until });
        if (isNew || when !== 'always') count++;
      }
      return { kind: 'integer', value: count };
    });
  },
});

/** Returns the value of each field, or null for an absent one. */
const hget = defineListQuery({
  op: 'hget',
  number: 30,
  since: 3,
  touches: readsKey,
  client: { mirror: 'hash', hashFields: 'fields' },
  fields: { key: text, fields: list(text) },
  list(database, { key, fields }) {
    return database.read(key, 'hash', (hash) =>
      valueListing(fields.length, () => mapSteps(fields, (field) => valueIn(hash?.get(field)))),
    );
  },
});

/** Removes fields. The result counts those that existed. */
const hdel = defineCommand({
  op: 'hdel',
  number: 71,
  since: 3,
  touches: writesKey,
  batches: true,
  client: { hashFields: 'fields' },
  mayBeNoOp: true,
  fields: { key: text, fields: list(text) },
  events: emitsOnKey('h', 'hdel'),
  run(database, { key, fields }) {
    return database.change(key, 'hash', (hash) => {
      return { kind: 'integer', value: fields.filter((field) => hash.delete(field)).length };
    });
  },
});

/**
 * Makes a field expire in `in` milliseconds, or never if `in` is null. 0 removes the field. The result is 1,
 * or 0 if nothing changed.
 */
const hexpire = defineCommand({
  op: 'hexpire',
  number: 121,
  since: 4,
  touches: writesKey,
  reserve: ({ in: ms }) => (ms ? 'limited' : null),
  batches: false,
  client: { hashFields: 'field' },
  fields: { key: text, field: text, in: optional(position) },
  events: ({ key, in: ms }, at) =>
    emitChange(at(key), 'h', ms === null ? 'hpersist' : ms === 0 ? 'hdel' : 'hexpire'),
  run(database, { key, field, in: ms }) {
    return database.change(key, 'hash', (hash) => {
      const item = hash.get(field);
      if (item === undefined || (ms === null && expiryOf(item) === null)) return NO;
      const at = ms === null ? null : addIntegers(database.time, ms);
      if (ms === 0) hash.delete(field);
      else hash.set(field, at === null ? textOf(item) : { value: textOf(item), at });
      return YES;
    });
  },
});

/** Adds to the integer in a field, which counts as 0 if it is absent. Keeps the field's expiry. */
const hincrby = defineCommand({
  op: 'hincrby',
  number: 72,
  since: 3,
  touches: writesKey,
  grows: true,
  batches: true,
  client: { hashFields: 'field' },
  fields: { key: text, field: text, delta: integer },
  events: emitsOnKey('h', 'hincrby'),
  run(database, { key, field, delta }) {
    return database.change(key, 'hash', (hash) => {
      const item = hash.get(field);
      const before = parseInteger(valueIn(item) ?? '0');
      if (before === null) return HOLDS_NO_INTEGER;
      const value = addIntegers(before, delta);
      if (value === null) return OVERFLOW;
      hash.set(field, withSameExpiry(String(value), item));
      return { kind: 'integer', value };
    });
  },
});

/** Like `hincrby`, for decimal numbers. */
const hincrbyfloat = defineCommand({
  op: 'hincrbyfloat',
  number: 73,
  since: 3,
  touches: writesKey,
  grows: true,
  batches: false,
  client: { hashFields: 'field' },
  fields: { key: text, field: text, delta: text },
  events: emitsOnKey('h', 'hincrbyfloat'),
  run(database, { key, field, delta }) {
    const more = parseDecimal(delta);
    if (more === null) return NOT_A_FLOAT;
    if (more === 'infinite') return NOT_FINITE_ERROR;
    return database.change(key, 'hash', (hash) => {
      const item = hash.get(field);
      const before = parseDecimal(valueIn(item) ?? '0');
      if (before === null) return HOLDS_NO_FLOAT;
      const value = addDecimals(before, more);
      if (value === null) return NAN_OR_INFINITY;
      hash.set(field, withSameExpiry(value, item));
      return { kind: 'value', value };
    });
  },
});

/** Returns the hash's field names in byte order, or their values, or names and values alternating. */
const hall = defineListQuery({
  op: 'hall',
  number: 31,
  since: 3,
  touches: readsKey,
  fields: { key: text, what: oneOf(['both', 'fields', 'values']) },
  list(database, { key, what }) {
    const { time } = database;
    return database.read(key, 'hash', (hash) => {
      const length = (hash?.size ?? 0) * (what === 'both' ? 2 : 1);
      return valueListing(length, () => new HashTexts(hash?.stored.walk() ?? [], time, what));
    });
  },
});

/**
 * Returns `count` distinct random fields, each followed by its value. A negative `count` allows repetitions.
 */
const hrandom = defineQuery({
  op: 'hrandom',
  number: 32,
  since: 3,
  touches: readsKey,
  fields: { key: text, seed: natural, count: integer },
  cost: (database, { key, count }) =>
    costAt(database, key, 'hash', (hash) => sampleCost(hash, Number(count))),
  run(database, { key, seed, count }) {
    return database.read(key, 'hash', (hash) => {
      const chosen = hash === null ? [] : chooseRandomMembers(database, hash, seed, Number(count));
      return chosen === null ? ANSWER_TOO_LARGE : answerWith(database, withValues(hash, chosen));
    });
  },
  list(database, { key, seed, count }) {
    const { time } = database;
    const chosen = database.read(key, 'hash', (hash) => sample(database, hash, seed, Number(count)));
    if (chosen.kind === 'error') return chosen;
    return valueListing(2 * chosen.length, () => new HashTexts(chosen.steps(), time, 'both'));
  },
});

function* withValues(hash: Content | null, fields: Iterable<string>): Iterable<string | null> {
  for (const field of fields) {
    yield field;
    yield valueIn(hash?.get(field));
  }
}

function valueIn(item: KvItem | undefined): string | null {
  return item === undefined ? null : textOf(item);
}

/** Returns an item with the new value and the previous expiry. */
function withSameExpiry(value: string, before: KvItem | undefined): KvItem {
  const at = before === undefined ? null : expiryOf(before);
  return at === null ? value : { value, at };
}

export const hashCommands = [hset, hdel, hexpire, hincrby, hincrbyfloat] as const;
export const hashQueries = [hget, hall, hrandom] as const;
