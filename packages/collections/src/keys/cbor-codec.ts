import type { Codec } from '@smalti/core';
import {
  builtInClassOf,
  describeHiddenContent,
  describeOpaqueBuiltIn,
  isStackOverflow,
  MAX_NESTING_DEPTH,
  TOO_DEEP,
} from '@smalti/core-internal';
import { Tokenizer } from 'cborg';
import { decode, encode, TAG_DATE_EPOCH } from 'cborg/extended';
import { errorEncoder } from 'cborg/taglib';
import type { CollectionCodec } from './values.ts';

/**
 * Returns a codec that keeps the values that JSON loses: `Map`, `Set`, `Date`, `RegExp`, `BigInt`, typed
 * arrays, `NaN`, `Infinity`, and the name and message of an `Error`. It writes CBOR (RFC 8949) with
 * registered tags. Like JSON, it turns class instances into plain objects. A write to a collection, and a
 * machine's command or query, is refused if it has an instance whose content is private, or any other
 * built-in object, such as a `URL`, an `ArrayBuffer` or a Temporal value. The codec cannot read the values
 * that a collection has stored as JSON.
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

/** The library would store these objects as their bytes, or as their primitive value. */
const CONVERTED_TYPES = ['ArrayBuffer', 'DataView', 'Number', 'String', 'Boolean', 'BigInt'];
/**
 * The classes of errors that come back. Others have further content, such as the `errors` of an aggregate.
 */
const KEPT_ERRORS = /^(?:Eval|Range|Reference|Syntax|Type|URI)?Error$/;
const CHECKS = {
  ...Object.fromEntries(['Object', ...CONVERTED_TYPES].map((type) => [type, refuseLoss])),
  Error(error: Error) {
    const type = builtInClassOf(error) ?? 'Error';
    if (KEPT_ERRORS.test(type)) return errorEncoder(error);
    throw lossError(`an instance of ${type}`);
  },
};

const codec: CollectionCodec<unknown> = {
  encode: (value) => widenSubnormals(encode(value)),
  decode: (bytes) => decode(inThisRealm(bytes)),
  encodeChecked,
  isCbor: true,
  decodeExact: (bytes) => decode(inThisRealm(bytes), { tags: { [TAG_DATE_EPOCH]: decodeDate } }),
};

function encodeChecked(value: unknown): Uint8Array {
  try {
    const bytes = encode(value, { typeEncoders: CHECKS });
    if (bytes.length <= MAX_NESTING_DEPTH || !isDeeperThan(value, MAX_NESTING_DEPTH))
      return widenSubnormals(bytes);
  } catch (error) {
    if (!isStackOverflow(error)) throw error;
  }
  throw new TypeError(TOO_DEEP);
}

function isDeeperThan(value: unknown, depth: number): boolean {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return false;
  if (depth === 0) return true;
  const parts =
    value instanceof Map ? [...value].flat() : value instanceof Set ? [...value] : Object.values(value);
  return parts.some((part) => isDeeperThan(part, depth - 1));
}

/** The first bytes of a half-precision and of a single-precision float. */
const [FLOAT16, FLOAT32] = [0xf9, 0xfa];

/**
 * Rewrites the half-precision subnormals that are no power of two, such as `3 * 2 ** -24`, in single
 * precision. The library writes them shorter, but the bytes of a value must never change: a set compares its
 * members by them, and replicas of different releases must store the same.
 */
function widenSubnormals(bytes: Uint8Array): Uint8Array {
  let candidate = bytes.indexOf(FLOAT16);
  while (candidate >= 0 && !needsWidening(bytes, candidate))
    candidate = bytes.indexOf(FLOAT16, candidate + 1);
  if (candidate < 0) return bytes;
  // A candidate may lie inside another item, so only the tokens show which are floats.
  const floats: { readonly at: number; readonly value: number }[] = [];
  for (const tokens = new Tokenizer(bytes, { allowBigInt: true }); !tokens.done();) {
    const at = tokens.pos();
    const { value } = tokens.next();
    if (needsWidening(bytes, at)) floats.push({ at, value });
  }
  const widened = new Uint8Array(bytes.length + 2 * floats.length);
  const view = new DataView(widened.buffer);
  widened.set(bytes.subarray(0, floats[0]?.at));
  for (const [i, { at, value }] of floats.entries()) {
    const to = at + 2 * i;
    widened[to] = FLOAT32;
    view.setFloat32(to + 1, value);
    widened.set(bytes.subarray(at + 3, floats[i + 1]?.at), to + 5);
  }
  return widened;
}

function needsWidening(bytes: Uint8Array, at: number): boolean {
  const magnitude = (((bytes[at + 1] ?? 0) & 0x7f) << 8) | (bytes[at + 2] ?? 0);
  return bytes[at] === FLOAT16 && magnitude < 0x400 && (magnitude & (magnitude - 1)) !== 0;
}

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
function refuseLoss(object: object): null {
  if (Object.getPrototypeOf(object) === Object.prototype) return null;
  const what = describeOpaqueBuiltIn(object) ?? describeHiddenContent(object);
  if (what === null) return null;
  throw lossError(what);
}

function lossError(what: string): TypeError {
  return new TypeError(
    `it contains ${what}, which CBOR does not keep; convert that to a plain object, text or a Uint8Array`,
  );
}
