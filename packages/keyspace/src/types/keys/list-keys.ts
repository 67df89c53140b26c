import type { Listing, Steps } from '../../operation/reads/listing.ts';
import type { KvCapture } from '../../storage/capture.ts';
import { isUnexpired } from '../../storage/entries/open-collection.ts';
import type { Type } from '../../storage/entries/types.ts';

/** Matching this many bytes of a key counts as one more step. */
const KEY_BYTES_PER_STEP = 256;

type TypedKey = readonly [key: string, type: Type | 'string'];

/** Returns true for a key that belongs in the result. */
export type KeyFilter = (...key: TypedKey) => boolean;

/**
 * Lists the keys in a state snapshot that `matches` accepts. If `among` is given, only those keys are
 * considered. The listing takes ownership of the snapshot.
 */
export function listKeys(capture: KvCapture, matches: KeyFilter, among?: readonly string[]): Listing {
  function* steps(): Steps<string> {
    for (const found of among === undefined ? allKeys(capture) : existingKeys(capture, among)) {
      yield found !== undefined && matches(found[0], found[1]) ? found[0] : undefined;
      for (let bytes = found?.[0].length ?? 0; bytes > KEY_BYTES_PER_STEP; bytes -= KEY_BYTES_PER_STEP) yield;
    }
  }
  return { kind: 'values', length: null, steps, release: () => capture.release() };
}

function* allKeys(capture: KvCapture): Steps<TypedKey> {
  for (const [key, item] of capture.items.entries()) yield capture.holds(item) ? [key, 'string'] : undefined;
  for (const [key, collection] of capture.collections.from()) {
    yield isUnexpired(collection, capture.time) ? [key, collection.type] : undefined;
  }
}

function* existingKeys(capture: KvCapture, keys: readonly string[]): Steps<TypedKey> {
  for (const key of keys) {
    const type = capture.item(key) === undefined ? capture.collection(key)?.type : 'string';
    yield type === undefined ? undefined : [key, type];
  }
}
