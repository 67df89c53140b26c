import type { Codec } from '@smalti/core';
import { decode, encode } from 'cborg/extended';
import { describeHiddenContent } from './hidden-content.ts';
import type { CheckingCodec } from './values.ts';

/**
 * Returns a codec that keeps the values that JSON loses: `Map`, `Set`, `Date`, `RegExp`, `BigInt`, typed
 * arrays, `NaN`, `Infinity`, and the name and message of an `Error`. It writes CBOR (RFC 8949) with
 * registered tags. Like JSON, it turns class instances into plain objects. A collection refuses an instance
 * whose content is private.
 *
 * @example
 * ```ts
 * import { type Collections, cborCodec } from 'smalti';
 *
 * async function fill(smalti: Collections): Promise<void> {
 *   const carts = smalti.map('carts', { codec: cborCodec<Map<string, number>>() });
 *   await carts.set('ada', new Map([['tea', 2]]));
 * }
 * ```
 */
export function cborCodec<T = unknown>(): Codec<T> {
  return codec as Codec<T>;
}

/**
 * There is only one instance, because watchers share decoded values only if they use the same codec object.
 */
const codec: CheckingCodec<unknown> = {
  encode: (value) => encode(value),
  decode: (bytes) => decode(bytes),
  encodeChecked: (value) => encode(value, { typeEncoders: { Object: refuseHiddenContent } }),
};

/** Returns null, which leaves the object to the default encoder. */
function refuseHiddenContent(object: object): null {
  const what = describeHiddenContent(object);
  if (what === null) return null;
  throw new TypeError(`it contains ${what}, which CBOR does not keep; convert that to a plain object`);
}
