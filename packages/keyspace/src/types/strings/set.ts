import { DecodeError } from '@smalti/core';
import type { Database } from '../../operation/database.ts';
import { emitSet } from '../../operation/events.ts';
import { boolean, expiry, integer, oneOf, rest, text } from '../../operation/fields.ts';
import { defineCommand } from '../../operation/operation.ts';
import { INVALID_EXPIRY, type KvResult, NONE, OK } from '../../operation/result.ts';
import { writesKey } from '../../operation/touches.ts';
import { addIntegers, type KvInteger } from '../../storage/values/integer.ts';
import { textOf } from '../../storage/values/item.ts';
import { fieldBytes, type Latin1Reader } from '../../storage/values/latin1-bytes.ts';

/** The condition of a `set`: always, only if the key is absent (`nx`), or only if it exists (`xx`). */
export type KvSetIf = 'always' | 'nx' | 'xx';

const SET_CONDITIONS: readonly KvSetIf[] = ['always', 'nx', 'xx'];
/** The kinds of expiry. Only `in` is followed by 8 more bytes. */
const ExpiryKind = Object.freeze({ never: 0, keep: 1, in: 2 });
const GET_BIT = 0x80;

/**
 * Stores a string. With `get` the result is the previous value; otherwise it is `ok`, or null if the
 * condition did not hold. This is the most frequent command, so its options share one byte: the condition in
 * the two low bits, then the kind of expiry, and `get` in the highest bit.
 */
export const set = defineCommand({
  op: 'set',
  number: 1,
  since: 1,
  touches: writesKey,
  grows: true,
  batches: ({ get }) => !get,
  fields: { when: oneOf(SET_CONDITIONS), expiry, get: boolean, key: text, value: rest },
  events: ({ key, expiry }, at) => emitSet(at(key), typeof expiry === 'number' || typeof expiry === 'bigint'),
  codec: {
    bytes: ({ key, value, expiry }) =>
      1 +
      (expiry === 'keep' || expiry === 'never' ? 0 : integer.bytes(expiry)) +
      fieldBytes(key) +
      value.length,
    write(writer, { key, value, when, expiry, get }) {
      const timed = expiry !== 'keep' && expiry !== 'never';
      const kind = timed ? ExpiryKind.in : ExpiryKind[expiry];
      writer.u8(SET_CONDITIONS.indexOf(when) | (kind << 2) | (get ? GET_BIT : 0));
      if (timed) writer.integer(expiry);
      writer.field(key).raw(value);
    },
    decode(reader) {
      const options = reader.u8();
      const when = SET_CONDITIONS[options & 3];
      if (when === undefined) throw new DecodeError(`unknown condition ${options & 3}`, 1);
      const expiry = decodeExpiry(reader, (options & ~GET_BIT) >> 2);
      return { op: 'set', when, expiry, get: options >= GET_BIT, key: reader.field(), value: reader.rest() };
    },
  },
  answerBytes: (database, { key, get }) => (get ? lengthAt(database, key) : 0),
  run(database, { key, value, when, expiry, get }) {
    const before = get ? stringAt(database, key) : null;
    if (before?.kind === 'error') return before;
    // A plain `set` looks the key up only once, to write it.
    const until = when !== 'always' || expiry === 'keep' ? database.expiry(key) : undefined;
    let at: KvInteger | null = null;
    if (expiry === 'keep') {
      at = until ?? null;
    } else if (expiry !== 'never') {
      at = addIntegers(database.time, expiry);
      if (at === null) return INVALID_EXPIRY;
    }
    if (when !== 'always' && (when === 'nx') !== (until === undefined)) return before ?? NONE;
    database.put(key, value, at);
    return before ?? OK;
  },
});

/** Returns the length of the string at the key; 0 if the key holds none. */
export function lengthAt(database: Database, key: string): number {
  return textOf(database.item(key) ?? '').length;
}

/**
 * Returns the string at the key as a result. In a transaction, the row's `answerBytes` has already counted
 * its bytes.
 */
export function stringAt(database: Database, key: string): KvResult {
  return database.text(key, (item) => (item === undefined ? NONE : { kind: 'value', value: textOf(item) }));
}

function decodeExpiry(reader: Latin1Reader, kind: number): KvInteger | 'keep' | 'never' {
  if (kind === ExpiryKind.never) return 'never';
  if (kind === ExpiryKind.keep) return 'keep';
  if (kind !== ExpiryKind.in) throw new DecodeError(`unknown expiry kind ${kind}`, 1);
  const time = reader.integer();
  if (time <= 0) throw new DecodeError('a TTL must be at least one millisecond', 2);
  return time;
}
