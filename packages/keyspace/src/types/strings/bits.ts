import { BYTES_PER_WORK, type Cost, FREE } from '../../operation/cost.ts';
import type { Database } from '../../operation/database.ts';
import { emitStore, emitsOnKey } from '../../operation/events.ts';
import {
  boolean,
  integer,
  list,
  oneOf,
  optional,
  text,
  tuple,
  type ValueOf,
} from '../../operation/fields.ts';
import { defineCommand, defineListQuery } from '../../operation/operation.ts';
import type { Steps } from '../../operation/reads/listing.ts';
import {
  arrayToken,
  integerToken,
  nestedListing,
  nestedResult,
  type ReplyToken,
} from '../../operation/reads/nested.ts';
import { type KvError, NO, STRING_TOO_LONG, WRONG_TYPE } from '../../operation/result.ts';
import { readsKey, storesAt, writesKey } from '../../operation/touches.ts';
import { MAX_VALUE_BYTES } from '../../storage/limits.ts';
import { expiryOf, textOf } from '../../storage/values/item.ts';
import { allocateUnpooled, latin1Of, writeText } from '../../storage/values/latin1-bytes.ts';
import { type BitField, bitField, fitToField, readField, writeField } from './bit-field.ts';

/* Bit 0 is the most significant bit of the first byte, as in Redis. Bits beyond the end of a string are 0. */

/** Examining this many bytes one by one is one unit of work, and one step of a listing. */
const SCANNED_BYTES_PER_WORK = 128;
/** The work of one action of `bitfield`. */
const ACTION_WORK = 8;

const ONES_IN_BYTE = Uint8Array.from(
  { length: 256 },
  (_, byte) => byte.toString(2).replaceAll('0', '').length,
);

/** One operation on a bit field, with its value or increment and its overflow mode. */
const actionField = tuple(oneOf(['get', 'set', 'incrby']), bitField, integer, oneOf(['wrap', 'sat', 'fail']));
export type BitAction = ValueOf<typeof actionField>;

/**
 * Reads and writes integers within a string, which is padded with zero bytes as needed and keeps its expiry.
 * The result is a nested array: the old value for `get` and `set`, the new one for `incrby`, and null for an
 * overflow that failed.
 */
const bitfield = defineCommand({
  op: 'bitfield',
  number: 181,
  since: 4,
  touches: writesKey,
  grows: true,
  batches: false,
  fields: { key: text, actions: list(actionField) },
  events: emitsOnKey('$', 'setbit'),
  cost(database, { key, actions }) {
    const before = lengthAt(database, key);
    const length = lengthAfter(before, actions);
    if (length > MAX_VALUE_BYTES) return FREE;
    const work = length / BYTES_PER_WORK + actions.length * ACTION_WORK;
    return { work, temporaryBytes: length + before, retainedBytes: length - before };
  },
  run: (database, { key, actions }) =>
    database.text(key, (item) => {
      const before = textOf(item ?? '');
      const length = lengthAfter(before.length, actions);
      if (length > MAX_VALUE_BYTES) return STRING_TOO_LONG;
      const bytes = paddedBytes(before, length);
      let isChanged = length > before.length;
      const tokens = actions.map(([how, field, operand, overflow]) => {
        const old = readField((at) => bytes[at] ?? 0, field);
        if (how === 'get') return integerToken(old);
        const [signed] = field;
        const given = signed ? BigInt(operand) : BigInt.asUintN(64, BigInt(operand));
        const value = fitToField(how === 'set' ? given : old + BigInt(operand), field, overflow);
        if (value === null) return null;
        isChanged ||= value !== old;
        writeField(bytes, field, value);
        return integerToken(how === 'set' ? old : value);
      });
      if (isChanged) database.put(key, latin1Of(bytes, 0), expiryOf(item ?? ''));
      return nestedResult([arrayToken(tokens.length), ...tokens]);
    }),
});

/**
 * Replaces `to` by a bitwise combination of strings, or removes it if they are all empty. `not` uses only the
 * first string. The result is the length of the stored string.
 */
const bitop = defineCommand({
  op: 'bitop',
  number: 182,
  since: 4,
  touches: storesAt,
  grows: true,
  batches: false,
  fields: { how: oneOf(['and', 'or', 'xor', 'not']), to: text, keys: list(text) },
  events: ({ to }, at) => emitStore(at(to), '$', 'set'),
  cost(database, { to, keys }): Cost {
    const length = keys.reduce((max, key) => Math.max(max, lengthAt(database, key)), 0);
    const retainedBytes = Math.max(0, length - lengthAt(database, to));
    return {
      work: ((keys.length + 1) * length) / BYTES_PER_WORK,
      retainedBytes,
      temporaryBytes: 3 * length - retainedBytes,
    };
  },
  run(database, { how, to, keys }) {
    const texts: string[] = [];
    for (const key of keys) {
      const found = textAt(database, key);
      if (found !== null && typeof found !== 'string') return found;
      texts.push(found ?? '');
    }
    const length = texts.reduce((max, each) => Math.max(max, each.length), 0);
    if (length === 0) {
      database.remove(to);
      return NO;
    }
    database.put(to, combineBits(how, texts, length), null);
    return { kind: 'integer', value: length };
  },
});

/** Like `bitfield` with only `get` actions. */
const bitget = defineListQuery({
  op: 'bitget',
  number: 192,
  since: 4,
  touches: readsKey,
  fields: { key: text, bitFields: list(bitField) },
  list(database, { key, bitFields }) {
    const value = textAt(database, key) ?? '';
    if (typeof value !== 'string') return value;
    return nestedListing(function* () {
      yield arrayToken(bitFields.length);
      for (const field of bitFields) yield integerToken(readField((at) => value.charCodeAt(at) || 0, field));
    });
  },
});

/** An inclusive range of bytes or bits. Negative offsets count from the end. */
const rangeFields = { key: text, from: integer, to: optional(integer), unit: oneOf(['byte', 'bit']) };
type Range = { readonly [Name in keyof typeof rangeFields]: ValueOf<(typeof rangeFields)[Name]> };

/**
 * Counts the bits that are set in a range. The result is nested, so that a long string is examined in time
 * slices.
 */
const bitcount = defineListQuery({
  op: 'bitcount',
  number: 193,
  since: 4,
  touches: readsKey,
  fields: rangeFields,
  cost: scanCost,
  list(database, range) {
    const value = textAt(database, range.key) ?? '';
    if (typeof value !== 'string') return value;
    const isReversed = range.from < 0 && range.from > (range.to ?? -1);
    return nestedListing(() =>
      isReversed ? [integerToken(0)] : countOnes(value, ...resolveBitRange(range, value.length)),
    );
  },
});

/**
 * Finds the first bit with the value `bit` in a range, or -1. Without `to`, the string is treated as if zero
 * bits followed it. The result is nested.
 */
const bitpos = defineListQuery({
  op: 'bitpos',
  number: 194,
  since: 4,
  touches: readsKey,
  fields: { ...rangeFields, bit: boolean },
  cost: scanCost,
  list(database, query) {
    const value = textAt(database, query.key);
    if (value === null) return nestedListing(() => [integerToken(query.bit ? -1 : 0)]);
    if (typeof value !== 'string') return value;
    const [first, last] = resolveBitRange(query, value.length);
    const otherwise = !query.bit && query.to === null && first <= last ? last + 1 : -1;
    return nestedListing(() => findBit(value, first, last, query.bit, otherwise));
  },
});

function textAt(database: Database, key: string): string | null | KvError {
  const item = database.item(key);
  if (item !== undefined) return textOf(item);
  return database.typeOf(key) === null ? null : WRONG_TYPE;
}

function lengthAt(database: Database, key: string): number {
  return textOf(database.item(key) ?? '').length;
}

function lengthAfter(before: number, actions: readonly BitAction[]): number {
  const endOf = ([, width, offset]: BitField): number => Math.ceil((offset + width) / 8);
  return actions.reduce((max, [how, field]) => (how === 'get' ? max : Math.max(max, endOf(field))), before);
}

/** The bytes have a buffer of their own, so that they can be viewed as words. */
function paddedBytes(
  value: string,
  length: number,
  bytes = allocateUnpooled(length),
): ReturnType<typeof allocateUnpooled> {
  writeText(bytes, value, 0);
  bytes.fill(0, value.length);
  return bytes;
}

function combineBits(
  how: 'and' | 'or' | 'xor' | 'not',
  [first = '', ...others]: readonly string[],
  length: number,
): string {
  const count = Math.ceil(length / 4);
  const [result, operand] = [paddedBytes(first, 4 * count), allocateUnpooled(4 * count)];
  const [words, more] = [new Int32Array(result.buffer, 0, count), new Int32Array(operand.buffer, 0, count)];
  for (const each of how === 'not' ? [''] : others) {
    paddedBytes(each, 4 * count, operand);
    for (let at = 0; at < count; at++) {
      const a = words[at] as number;
      const b = more[at] as number;
      words[at] = how === 'and' ? a & b : how === 'or' ? a | b : how === 'xor' ? a ^ b : ~a;
    }
  }
  return latin1Of(result.subarray(0, length), 0);
}

/** Returns the first and the last bit of a range. The range is empty if the first is greater. */
function resolveBitRange({ from, to, unit }: Range, length: number): [first: number, last: number] {
  const scale = unit === 'bit' ? 1 : 8;
  const total = (8 * length) / scale;
  const resolved = (offset: number): number => Math.max(0, offset < 0 ? total + offset : offset);
  return [resolved(Number(from)) * scale, (Math.min(resolved(Number(to ?? -1)), total - 1) + 1) * scale - 1];
}

function scanCost(database: Database, range: Range): Cost {
  const [first, last] = resolveBitRange(range, lengthAt(database, range.key));
  return { work: Math.max(0, last - first) / 8 / SCANNED_BYTES_PER_WORK };
}

/** Returns the bits of the byte `at` that are within the range. */
function maskAt(at: number, first: number, last: number): number {
  return (
    (at === first >>> 3 ? 0xff >> (first & 7) : 0xff) &
    (at === last >>> 3 ? 0xff00 >> ((last & 7) + 1) : 0xff)
  );
}

function* countOnes(value: string, first: number, last: number): Steps<ReplyToken> {
  let count = 0;
  for (let from = first; from <= last; from += 8 * SCANNED_BYTES_PER_WORK) {
    count += onesIn(value, from, Math.min(last, from + 8 * SCANNED_BYTES_PER_WORK - 1));
    yield;
  }
  yield integerToken(count);
}

/** Counts the ones in an inclusive range of bits, which must not be empty. */
function onesIn(value: string, first: number, last: number): number {
  const [start, end] = [first >>> 3, last >>> 3];
  let count = ONES_IN_BYTE[value.charCodeAt(start) & maskAt(start, first, last)] as number;
  for (let at = start + 1; at < end; at++) count += ONES_IN_BYTE[value.charCodeAt(at)] as number;
  if (end > start) count += ONES_IN_BYTE[value.charCodeAt(end) & maskAt(end, first, last)] as number;
  return count;
}

function* findBit(
  value: string,
  first: number,
  last: number,
  bit: boolean,
  otherwise: number,
): Steps<ReplyToken> {
  for (let at = first >>> 3; first <= last && at <= last >>> 3; at++) {
    const found = (value.charCodeAt(at) ^ (bit ? 0 : 0xff)) & maskAt(at, first, last);
    if (found !== 0) return yield integerToken(8 * at + Math.clz32(found) - 24);
    if (at % SCANNED_BYTES_PER_WORK === 0) yield;
  }
  yield integerToken(otherwise);
}

export const bitCommands = [bitfield, bitop] as const;
export const bitQueries = [bitget, bitcount, bitpos] as const;
