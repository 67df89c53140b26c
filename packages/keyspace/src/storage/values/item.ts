import type { KvInteger } from './integer.ts';

/**
 * Values of at least this length are stored as separate strings, which can be read and appended to without
 * copying.
 */
export const LONG_TEXT_BYTES = 256;

/** A value that expires. */
export interface ExpiringValue {
  readonly value: string;
  /** The group time, in milliseconds, from which the key no longer exists. */
  readonly at: KvInteger;
}

/** A stored value. Most values never expire, and are stored as plain strings. */
export type KvItem = string | ExpiringValue;

export function textOf(item: KvItem): string {
  return typeof item === 'string' ? item : item.value;
}

/** Returns the item's expiry; null if it never expires. */
export function expiryOf(item: KvItem): KvInteger | null {
  return typeof item === 'string' ? null : item.at;
}

/** Returns true if the item has not expired at group time `time`. */
export function isLive(item: KvItem, time: number): boolean {
  return typeof item === 'string' || item.at > time;
}

/** The overhead of each key in a block. */
const KEY_OVERHEAD_BYTES = 24;
/** The overhead of a value that is stored as a separate string. */
const STRING_OVERHEAD_BYTES = 24;
/** The overhead of an expiring key: the object that holds the time, and its slot in the expiry index. */
export const EXPIRY_OVERHEAD_BYTES = 104;

/**
 * Estimates the memory of a key and its string, in bytes. For a million similar keys on Node.js 24, the
 * estimate was within 10% of the measured memory. It is the same on all replicas.
 */
export function memoryOf(keyLength: number, length: number, expires: boolean): number {
  const packed = keyLength + (length < LONG_TEXT_BYTES ? length : 0);
  // Blocks allocate an eighth more as spare capacity.
  const block = packed + (packed >> 3) + KEY_OVERHEAD_BYTES;
  return (
    block +
    (length < LONG_TEXT_BYTES ? 0 : length + STRING_OVERHEAD_BYTES) +
    (expires ? keyLength + EXPIRY_OVERHEAD_BYTES : 0)
  );
}
