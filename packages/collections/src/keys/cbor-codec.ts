import type { Codec } from '@smalti/core';
import { decode, encode, TAG_DATE_EPOCH } from 'cborg/extended';
import { describeHiddenContent } from './hidden-content.ts';
import type { CollectionCodec } from './values.ts';

/**
 * Returns a codec that keeps the values that JSON loses: `Map`, `Set`, `Date`, `RegExp`, `BigInt`, typed
 * arrays, `NaN`, `Infinity`, and the name and message of an `Error`. It writes CBOR (RFC 8949) with
 * registered tags. Like JSON, it turns class instances into plain objects. A collection refuses an instance
 * whose content is private.
 *
 * Collections return each date exactly. The codec's own `decode`, which a state machine calls, can return a
 * date that is off by a millisecond, so give a machine's commands their times as numbers.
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
const codec: CollectionCodec<unknown> = {
  encode: (value) => encode(value),
  decode: (bytes) => decode(inThisRealm(bytes)),
  encodeChecked: (value) => encode(value, { typeEncoders: { Object: refuseHiddenContent } }),
  decodeExact: (bytes) => decode(inThisRealm(bytes), { tags: { [TAG_DATE_EPOCH]: decodeDate } }),
};

/** The library refuses bytes of another realm, such as a `Buffer` under jsdom. */
function inThisRealm({ buffer, byteOffset, length }: Uint8Array): Uint8Array {
  return new Uint8Array(buffer, byteOffset, length);
}

/**
 * A date is stored as seconds in a float. The library multiplies them by 1,000 and truncates the product,
 * which can be a millisecond short.
 */
function decodeDate(read: () => unknown): Date {
  const seconds = read();
  if (typeof seconds !== 'number') throw new TypeError('the content of a CBOR date is not a number');
  const whole = Math.trunc(seconds);
  return new Date(whole * 1_000 + Math.round((seconds - whole) * 1_000));
}

/** Returns null, which leaves the object to the default encoder. */
function refuseHiddenContent(object: object): null {
  const what = describeHiddenContent(object);
  if (what === null) return null;
  throw new TypeError(`it contains ${what}, which CBOR does not keep; convert that to a plain object`);
}
