import { DecodeError } from '@smalti/core';
import { contentAt, type Database } from '../../operation/database.ts';
import { emitExpiry, emitsExpiry } from '../../operation/events.ts';
import { integer, list, natural, oneOf, optional, rest, text } from '../../operation/fields.ts';
import { defineCommand, defineQuery } from '../../operation/operation.ts';
import { INVALID_EXPIRY, type KvResult, NO, NONE, OK, YES } from '../../operation/result.ts';
import { groupTimeOf } from '../../operation/system/calendar.ts';
import { readsKey, readsKeys, touchesAll, writesKey, writesKeys } from '../../operation/touches.ts';
import { addIntegers, type KvInteger } from '../../storage/values/integer.ts';

/**
 * The condition of an `expire`: always, only if the key has no expiry yet (`nx`), only if it has one (`xx`),
 * only if the new expiry is later (`gt`) or earlier (`lt`). A key without an expiry counts as expiring
 * infinitely late.
 */
export type KvExpireIf = 'always' | 'nx' | 'xx' | 'gt' | 'lt' | 'xx-gt' | 'xx-lt';

const expireIfField = oneOf<KvExpireIf>(['always', 'nx', 'xx', 'gt', 'lt', 'xx-gt', 'xx-lt']);

/** Removes keys. The result counts those that existed. */
const del = defineCommand({
  op: 'del',
  number: 2,
  since: 1,
  touches: writesKeys,
  batches: true,
  fields: { keys: list(text) },
  events({ keys }, at) {
    for (const key of new Set(keys)) emitExpiry(at(key));
  },
  run: (database, { keys }) => countKeys(keys, (key) => database.remove(key)),
});

/**
 * Makes the key expire in `in` milliseconds; 0 or less removes the key now. The result is 1, or 0 if nothing
 * changed.
 */
const expire = defineCommand({
  op: 'expire',
  number: 6,
  since: 1,
  touches: writesKey,
  reserve: ({ in: ms }) => (ms > 0 ? 'limited' : null),
  batches: true,
  fields: { when: expireIfField, in: integer, key: rest },
  events: emitsExpiry,
  run: (database, { when, in: ms, key }) => expireAt(database, key, addIntegers(database.time, ms), when),
});

/** Removes the expiry of the key. The result is 1, or 0 if it had none. */
const persist = defineCommand({
  op: 'persist',
  number: 7,
  since: 1,
  touches: writesKey,
  batches: true,
  fields: { key: rest },
  events: emitsExpiry,
  run(database, { key }) {
    if ((database.expiry(key) ?? null) === null) return NO;
    database.expire(key, null);
    return YES;
  },
});

/** Removes all keys of one database. */
const flushall = defineCommand({
  op: 'flushall',
  number: 8,
  since: 1,
  touches: touchesAll,
  batches: false,
  fields: {},
  events: null,
  run(database) {
    database.clear();
    return OK;
  },
});

/** Like `expire`, at the calendar time `at`. */
const expireat = defineCommand({
  op: 'expireat',
  number: 10,
  since: 2,
  touches: writesKey,
  reserve: () => 'limited',
  batches: true,
  fields: { when: expireIfField, at: integer, key: rest },
  events: emitsExpiry,
  run: (database, { when, at, key }) => expireAt(database, key, groupTimeOf(database, at), when),
});

/**
 * Makes a list or sorted set expire at the group time `at`, if it has no expiry and exactly `size` items.
 * After a step that adds `size` items, that means that the step has created the key. The result is 1, or 0 if
 * nothing changed.
 */
const expirenew = defineCommand({
  op: 'expirenew',
  number: 123,
  since: 6,
  touches: writesKey,
  reserve: () => 'limited',
  batches: false,
  fields: { size: natural, at: integer, key: rest },
  events: emitsExpiry,
  run(database, { size, at, key }) {
    const found = contentAt(database, key, 'list') ?? contentAt(database, key, 'zset');
    return found?.size === size ? expireAt(database, key, at, 'nx') : NO;
  },
});

/** Counts the keys that exist. A key that is named twice counts twice. */
const exists = defineQuery({
  op: 'exists',
  number: 17,
  since: 1,
  touches: readsKeys,
  fields: { keys: list(text) },
  run: (database, { keys }) => countKeys(keys, (key) => database.typeOf(key) !== null),
});

const dbsize = defineQuery({
  op: 'dbsize',
  number: 18,
  since: 1,
  touches: touchesAll,
  fields: {},
  run: (database) => ({ kind: 'integer', value: database.size }),
});

/** Returns the group time at which the key expires. */
const expiry = defineQuery({
  op: 'expiry',
  number: 21,
  since: 1,
  touches: readsKey,
  fields: { key: rest },
  run(database, { key }) {
    const at = database.expiry(key);
    return at === undefined ? NONE : { kind: 'expiry', at, time: database.time };
  },
});

/** Returns the estimated memory of the key and its value in bytes, or null if the key is absent. */
const memory = defineQuery({
  op: 'memory',
  number: 196,
  since: 4,
  touches: readsKey,
  fields: { key: text },
  run(database, { key }) {
    const value = database.memoryOf(key);
    return value === null ? NONE : { kind: 'integer', value };
  },
});

/** Returns keys in byte order, from the first one after `after`. It examines `count` keys, 1 or more. */
const scan = defineQuery({
  op: 'scan',
  number: 22,
  since: 1,
  touches: touchesAll,
  // A scan is not allowed as a step of a transaction. Otherwise a few bytes in the log could make every
  // replica examine many keys, again and again.
  allowedInTransaction: false,
  fields: { after: optional(rest), count: natural },
  codec: {
    bytes: ({ after, count }) => 1 + natural.bytes(count) + (after?.length ?? 0),
    write: (writer, { after, count }) =>
      writer
        .u8(after === null ? 0 : 1)
        .varint(count)
        .raw(after ?? ''),
    decode(reader) {
      const form = reader.u8();
      const count = reader.varint();
      if (count === 0) throw new DecodeError('a scan must examine one key or more', 2);
      if (form > 1) throw new DecodeError(`unknown scan form ${form}`, 1);
      return { op: 'scan', after: form === 1 ? reader.rest() : null, count };
    },
  },
  run: (database, { after, count }) => ({ kind: 'page', ...database.page(after, count) }),
});

/** @param at the expiry time, or null if that time does not fit in 64 bits. */
function expireAt(database: Database, key: string, at: KvInteger | null, when: KvExpireIf): KvResult {
  if (at === null) return INVALID_EXPIRY;
  const before = database.expiry(key);
  if (before === undefined || !mayExpire(when, before, at)) return NO;
  database.expire(key, at);
  return YES;
}

/** Returns true if the condition allows an expiry to change from `before` to `at`. */
export function mayExpire(when: KvExpireIf, before: KvInteger | null, at: KvInteger): boolean {
  switch (when) {
    case 'always':
      return true;
    case 'nx':
      return before === null;
    case 'xx':
      return before !== null;
    case 'gt':
    case 'xx-gt':
      return before !== null && at > before;
    case 'lt':
      return before === null || at < before;
    case 'xx-lt':
      return before !== null && at < before;
  }
}

function countKeys(keys: readonly string[], holds: (key: string) => boolean): KvResult {
  let found = 0;
  for (const key of keys) if (holds(key)) found++;
  return { kind: 'integer', value: found };
}

export const keyCommands = [del, expire, persist, flushall, expireat, expirenew] as const;
export const keyQueries = [exists, dbsize, expiry, memory, scan] as const;
