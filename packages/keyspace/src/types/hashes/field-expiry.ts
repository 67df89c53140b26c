import { emitChange } from '../../operation/events.ts';
import { list, oneOf, optional, position, text } from '../../operation/fields.ts';
import { defineCommand, defineQuery } from '../../operation/operation.ts';
import { answerWith } from '../../operation/reads/answer.ts';
import { ANSWER_TOO_LARGE, INVALID_EXPIRY } from '../../operation/result.ts';
import { calendarTime } from '../../operation/system/calendar.ts';
import { readsKey, writesKey } from '../../operation/touches.ts';
import type { Draft } from '../../storage/entries/types.ts';
import { expiryOf, textOf } from '../../storage/values/item.ts';
import { type KvExpireIf, mayExpire } from '../keys/operations.ts';

/** The latest date at which Redis lets a field expire, in milliseconds. */
const MAX_DATE_MS = 2 ** 46 - 1;

/** Redis's codes for what has happened to a field. */
const [ABSENT, HAS_NO_EXPIRY, UNCHANGED, CHANGED, REMOVED] = ['-2', '-1', '0', '1', '2'];

/**
 * Makes fields expire in `time` milliseconds, or at the calendar time `time`. A time that has passed removes
 * them, and null removes their expiry. The result has one of Redis's codes for each field.
 */
const hexpirefields = defineCommand({
  op: 'hexpirefields',
  number: 122,
  since: 6,
  touches: writesKey,
  reserve: ({ time }) => (time ? 'limited' : null),
  batches: false,
  client: { hashFields: 'fields' },
  fields: {
    key: text,
    when: oneOf(['always', 'nx', 'xx', 'gt', 'lt']),
    from: oneOf(['in', 'at']),
    time: optional(position),
    fields: list(text),
  },
  events({ key, time }, at, result) {
    const removes = result?.kind === 'values' && result.values.includes(REMOVED);
    emitChange(at(key), 'h', time === null ? 'hpersist' : removes ? 'hdel' : 'hexpire');
  },
  run(database, { key, when, from, time, fields }) {
    const now = calendarTime(database);
    const date = time === null ? null : time + (from === 'in' ? now : 0);
    return database.change(key, 'hash', (hash) => {
      if (date !== null && date > MAX_DATE_MS) return INVALID_EXPIRY;
      if (!database.mayAnswer(fields.length, fields.length * ABSENT.length)) return ANSWER_TOO_LARGE;
      const values = fields.map((field) =>
        date === null
          ? persist(hash, field)
          : expire(hash, field, when, database.time + date - now, database.time),
      );
      return { kind: 'values', values };
    });
  },
});

/**
 * Returns the group time, and then for each field the group time at which it expires: empty for never, and
 * null if the field is absent.
 */
const hexpiry = defineQuery({
  op: 'hexpiry',
  number: 33,
  since: 6,
  touches: readsKey,
  client: { hashFields: 'fields' },
  fields: { key: text, fields: list(text) },
  run(database, { key, fields }) {
    return database.read(key, 'hash', (hash) => {
      const expiries = fields.map((field) => {
        const item = hash?.get(field);
        return item === undefined ? null : String(expiryOf(item) ?? '');
      });
      return answerWith(database, [String(database.time), ...expiries]);
    });
  },
});

function persist(hash: Draft, field: string): string {
  const item = hash.get(field);
  if (item === undefined) return ABSENT;
  if (expiryOf(item) === null) return HAS_NO_EXPIRY;
  hash.set(field, textOf(item));
  return CHANGED;
}

/** Both `at` and `now` are group times. */
function expire(hash: Draft, field: string, when: KvExpireIf, at: number, now: number): string {
  const item = hash.get(field);
  if (item === undefined) return ABSENT;
  if (!mayExpire(when, expiryOf(item), at)) return UNCHANGED;
  if (at <= now) hash.delete(field);
  else hash.set(field, { value: textOf(item), at });
  return at <= now ? REMOVED : CHANGED;
}

export const fieldExpiryCommands = [hexpirefields] as const;
export const fieldExpiryQueries = [hexpiry] as const;
