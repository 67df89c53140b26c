import type { KvInteger } from './integer.ts';

/** Texts from this length on are strings of their own: those can be read, and added to, without being copied. */
export const LONG_TEXT = 256;

/** A value that expires. */
export interface ExpiringValue {
  readonly value: string;
  /** Group time in milliseconds: from then on the key is not there. */
  readonly at: KvInteger;
}

/** What is kept at a key. Most values never expire, and are kept as what they are. */
export type KvItem = string | ExpiringValue;

export function textOf(item: KvItem): string {
  return typeof item === 'string' ? item : item.value;
}

/** Null if it never expires. */
export function expiryOf(item: KvItem): KvInteger | null {
  return typeof item === 'string' ? null : item.at;
}

/** True if the item is there at that group time. */
export function isLive(item: KvItem, time: number): boolean {
  return typeof item === 'string' || item.at > time;
}

/** Of each key, what a block has besides its characters. */
const PLACE_BYTES = 24;
/** Of a text that is a string of its own, besides its characters. */
const STRING_BYTES = 24;
/** Of a key that expires, besides its characters: the object with the time, and its place in the order of expiry. */
const EXPIRY_BYTES = 104;

/**
 * Memory that a key takes with the string at it, in bytes, about: a million of the same kind took within a tenth of a
 * million times as much, on Node.js 24. It is the same on all replicas.
 */
export function memoryOf(keyLength: number, length: number, expires: boolean): number {
  const packed = keyLength + (length < LONG_TEXT ? length : 0);
  // There is room for an eighth more.
  const block = packed + (packed >> 3) + PLACE_BYTES;
  return block + (length < LONG_TEXT ? 0 : length + STRING_BYTES) + (expires ? keyLength + EXPIRY_BYTES : 0);
}
