import { DecodeError, type SnapshotItem } from '@smalti/core';
import { compact, type KvInteger } from '../values/integer.ts';
import { expiryOf, type KvItem, textOf } from '../values/item.ts';
import { Latin1Reader, Latin1Writer, latin1Of } from '../values/latin1-bytes.ts';

/** The first byte of an encoded value says whether it has an expiry. */
export const LASTS = 0;
export const EXPIRES = 1;

/** Builds a snapshot item for a string with an optional expiry. */
export function textItem(prefix: string, key: string, item: KvItem): SnapshotItem {
  const text = textOf(item);
  const at = expiryOf(item);
  const writer = new Latin1Writer((at === null ? 1 : 9) + text.length).u8(at === null ? LASTS : EXPIRES);
  if (at !== null) writer.i64(BigInt(at));
  return { key: concatLatin1(prefix, key), value: writer.raw(text).finish() };
}

/** @throws DecodeError */
export function decodeText(bytes: Uint8Array): KvItem {
  if (bytes[0] === LASTS) return latin1Of(bytes, 1);
  const reader = new Latin1Reader(bytes);
  const at = readExpiry(reader);
  if (at === null) throw new DecodeError('invalid value', 0);
  return { at, value: reader.rest() };
}

/** Reads an expiry; null means never. */
export function readExpiry(reader: Latin1Reader): KvInteger | null {
  const form = reader.u8();
  if (form > EXPIRES) throw new DecodeError('invalid value', 0);
  // Use the state machine's canonical form for integers: a `number` if the value fits exactly, and otherwise a `bigint`.
  return form === LASTS ? null : compact(reader.i64());
}

/** Concatenates two latin1 strings into bytes. */
export function concatLatin1(first: string, second: string): Uint8Array {
  return new Latin1Writer(first.length + second.length).raw(first).raw(second).finish();
}
