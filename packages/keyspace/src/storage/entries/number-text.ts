import { type KvInteger, narrowInteger } from '../values/integer.ts';

const scratch = new DataView(new ArrayBuffer(8));

/**
 * Encodes a number other than NaN as eight characters that sort with `<` as the numbers do; -0 equals 0. A
 * suffix appended to these characters breaks ties between equal numbers.
 */
export function sortableScore(score: number): string {
  // Adding 0 turns -0 into 0.
  scratch.setFloat64(0, score + 0);
  const negative = scratch.getUint8(0) >= 0x80;
  const high = scratch.getUint32(0);
  const low = scratch.getUint32(4);
  return negative ? packWords(~high, ~low) : packWords(high | 0x8000_0000, low);
}

function packWords(high: number, low: number): string {
  return String.fromCharCode(
    high >>> 24,
    (high >>> 16) & 0xff,
    (high >>> 8) & 0xff,
    high & 0xff,
    low >>> 24,
    (low >>> 16) & 0xff,
    (low >>> 8) & 0xff,
    low & 0xff,
  );
}

/**
 * Encodes a score as the 8 characters that a sorted set stores before the member's value. The encoding is
 * lossless, even for -0.
 */
export function encodeScore(score: number): string {
  scratch.setFloat64(0, score, true);
  return packWords(scratch.getUint32(0), scratch.getUint32(4));
}

/** Encodes a safe integer of at least 0 as eight big-endian characters. */
export function encodeUint64(value: number): string {
  return packWords(Math.floor(value / 2 ** 32), value >>> 0);
}

/**
 * Decodes the eight big-endian characters at offset `from`. The result is not a safe integer if their value
 * is not.
 */
export function decodeUint64(text: string, from: number): number {
  let value = 0;
  for (let at = from; at < from + 8; at++) value = value * 256 + text.charCodeAt(at);
  return value;
}

/** Encodes an expiry time as eight characters. */
export function encodeExpiry(at: KvInteger): string {
  scratch.setBigInt64(0, BigInt(at));
  return packWords(scratch.getUint32(0), scratch.getUint32(4));
}

/** Decodes the expiry time from the eight characters at offset `from`. */
export function decodeExpiry(text: string, from: number): KvInteger {
  for (let at = 0; at < 8; at++) scratch.setUint8(at, text.charCodeAt(from + at));
  return narrowInteger(scratch.getBigInt64(0));
}

/** Like {@link decodeScore}, for the eight bytes at offset `from`. */
export function readScore(bytes: Uint8Array, from: number): number {
  for (let at = 0; at < 8; at++) scratch.setUint8(at, bytes[from + at] as number);
  return scratch.getFloat64(0, true);
}

/** Decodes the score at the start of a sorted set's stored value. */
export function decodeScore(text: string): number {
  for (let at = 0; at < 8; at++) scratch.setUint8(at, text.charCodeAt(at));
  return scratch.getFloat64(0, true);
}

/** Returns a member's key in its collection's `order` index. */
export function orderKeyOf(score: number, member: string): string {
  return sortableScore(score) + member;
}

/** Returns the member that a key of a collection's `order` index refers to. */
export function memberOfOrderKey(place: string): string {
  return place.slice(8);
}
