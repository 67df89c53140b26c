import { DecodeError, type ItemCursor, type SnapshotItem } from '@smalti/core';
import { type KvInteger, narrowInteger } from '../values/integer.ts';
import { expiryOf, type KvItem, textOf } from '../values/item.ts';
import { Latin1Reader, Latin1Writer, latin1Of } from '../values/latin1-bytes.ts';

/** The first byte of an encoded value says whether it has an expiry. */
export const NO_EXPIRY = 0;
export const EXPIRES = 1;
/** The size of a value's header, without and with an expiry. */
export const PLAIN_HEAD_BYTES = 1;
export const EXPIRY_HEAD_BYTES = 9;

/** Builds a snapshot item for a string with an optional expiry. */
export function textItem(prefix: string, key: string, item: KvItem): SnapshotItem {
  const text = textOf(item);
  const at = expiryOf(item);
  const writer = new Latin1Writer((at === null ? 1 : 9) + text.length).u8(at === null ? NO_EXPIRY : EXPIRES);
  if (at !== null) writer.i64(BigInt(at));
  return { key: concatLatin1(prefix, key), value: writer.raw(text).finish() };
}

/**
 * Decodes the cursor's current value as a string with an optional expiry.
 * @throws DecodeError
 */
export function decodeText(item: ItemCursor): KvItem {
  const at = currentExpiry(item);
  return at === null
    ? currentText(item, PLAIN_HEAD_BYTES)
    : { at, value: currentText(item, EXPIRY_HEAD_BYTES) };
}

/** Returns the cursor's current value as a latin1 string, without its first `headBytes`. */
export function currentText({ valueBytes, valueFrom, valueTo }: ItemCursor, headBytes = 0): string {
  return latin1Of(valueBytes, valueFrom + headBytes, valueTo);
}

/**
 * Returns the section of the cursor's current item, which is the first byte of its key; 0 for an empty key.
 */
export function currentSection({ keyBytes, keyFrom, keyTo }: ItemCursor): number {
  return keyFrom < keyTo ? (keyBytes[keyFrom] as number) : 0;
}

/** Returns the key of the cursor's current string, without its section byte. */
export function currentKey({ keyBytes, keyFrom, keyTo }: ItemCursor): string {
  return latin1Of(keyBytes, keyFrom + 1, keyTo);
}

/** Returns the cursor's current value, without copying it. */
export function currentValue({ valueBytes, valueFrom, valueTo }: ItemCursor): Uint8Array {
  return new Uint8Array(valueBytes.buffer, valueBytes.byteOffset + valueFrom, valueTo - valueFrom);
}

/**
 * Returns the expiry of the cursor's current string; null means never.
 * @throws DecodeError if the value is invalid.
 */
export function currentExpiry(item: ItemCursor): KvInteger | null {
  const { valueBytes: bytes, valueFrom: from } = item;
  const length = item.valueTo - from;
  if (length >= PLAIN_HEAD_BYTES && bytes[from] === NO_EXPIRY) return null;
  // A time below 2^48 is exact as a number, and needs no reader.
  if (length < EXPIRY_HEAD_BYTES || bytes[from] !== EXPIRES || bytes[from + 7] !== 0 || bytes[from + 8] !== 0)
    return readExpiry(new Latin1Reader(currentValue(item)));
  let at = 0;
  for (let i = 6; i > 0; i--) at = at * 0x100 + (bytes[from + i] as number);
  return at;
}

export function unsortedError(): DecodeError {
  return new DecodeError('items are not sorted by key', 0);
}

/** Reads an expiry; null means never. */
export function readExpiry(reader: Latin1Reader): KvInteger | null {
  const form = reader.u8();
  if (form > EXPIRES) throw new DecodeError('invalid value', 0);
  // Use the state machine's canonical form for integers: a `number` if the value fits exactly, and otherwise
  // a `bigint`.
  return form === NO_EXPIRY ? null : narrowInteger(reader.i64());
}

/** Concatenates two latin1 strings into bytes. */
export function concatLatin1(first: string, second: string): Uint8Array {
  return new Latin1Writer(first.length + second.length).raw(first).raw(second).finish();
}
