import { isThere } from '../entries/open-collection.ts';
import type { KvCapture } from '../machine/capture.ts';
import type { Listing, Steps } from '../reads/listing.ts';

/** Matching this many bytes of a key counts as one more step. */
const KEY_BYTES_PER_STEP = 256;

/** Lists the keys of the capture that `matches` accepts: of all keys, or of those in `among`. The listing owns the capture. */
export function listKeys(
  capture: KvCapture,
  matches: (key: string) => boolean,
  among?: readonly string[],
): Listing {
  function* steps(): Steps<string> {
    for (const key of among === undefined ? allKeys(capture) : existingKeys(capture, among)) {
      yield key !== undefined && matches(key) ? key : undefined;
      for (let bytes = key?.length ?? 0; bytes > KEY_BYTES_PER_STEP; bytes -= KEY_BYTES_PER_STEP) yield;
    }
  }
  return { kind: 'values', length: null, steps, release: () => capture.release() };
}

function* allKeys(capture: KvCapture): Steps<string> {
  for (const [key, item] of capture.items.entries()) yield capture.holds(item) ? key : undefined;
  for (const [key, collection] of capture.collections.from()) {
    yield isThere(collection, capture.time) ? key : undefined;
  }
}

function* existingKeys(capture: KvCapture, keys: readonly string[]): Steps<string> {
  for (const key of keys) {
    yield capture.item(key) !== undefined || capture.collection(key) !== null ? key : undefined;
  }
}
