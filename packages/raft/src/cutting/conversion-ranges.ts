import { compareBytes } from '@smalti/core';
import type { CheckpointFormat } from '@smalti/core/checkpoint';
import {
  decodeFrontier,
  hasKeyedNodes,
  hasUnkeyedNodes,
  isBeforeFrontier,
  MAX_FRONTIER_BYTES,
  sizesOf,
} from '@smalti/core/internal';

/** The keys `from`, inclusive, to `to`, exclusive. A `to` of null sorts after all keys. */
export interface KeyRange {
  readonly from: Uint8Array;
  readonly to: Uint8Array | null;
}

/** Returns the keys whose items two formats chunk differently. The order of the arguments does not matter. */
export function keysToConvert(a: CheckpointFormat, b: CheckpointFormat): KeyRange | 'none' | 'all' {
  const sharesKeyed = hasKeyedNodes(a) && hasKeyedNodes(b);
  const sharesUnkeyed = hasUnkeyedNodes(a) && hasUnkeyedNodes(b);
  if (a.maxBytes !== b.maxBytes || !(sharesKeyed || sharesUnkeyed)) return 'all';
  if (sharesKeyed && !haveEqualSizes(a, b, true)) return 'all';
  if (sharesUnkeyed && !haveEqualSizes(a, b, false)) return 'all';
  const [first, second] = [decodeFrontier(a), decodeFrontier(b)];
  if (first !== null && isBeforeFrontier(first, second)) return { from: first, to: second };
  if (second !== null && isBeforeFrontier(second, first)) return { from: second, to: first };
  return 'none';
}

function haveEqualSizes(a: CheckpointFormat, b: CheckpointFormat, isKeyed: boolean): boolean {
  const [first, second] = [sizesOf(a, isKeyed), sizesOf(b, isKeyed)];
  return first.minBytes === second.minBytes && first.targetBytes === second.targetBytes;
}

/**
 * Returns a frontier near `key` that fits in a format and sorts after `current`, as `key` must. Returns null
 * if there is none. Keys that share their first 1,024 bytes are converted in one step.
 */
export function fitFrontier(key: Uint8Array, current: Uint8Array): Uint8Array | null {
  const prefix = new Uint8Array(key.subarray(0, MAX_FRONTIER_BYTES));
  if (compareBytes(prefix, current) > 0) return prefix;
  const at = prefix.findLastIndex((byte) => byte < 0xff);
  if (at < 0) return null;
  prefix[at] = (prefix[at] as number) + 1;
  return prefix.slice(0, at + 1);
}
