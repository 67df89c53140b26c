// This file writes plain JavaScript data in the encoding of `value-format.ts`.
import { varintBytes } from '@smalti/keyspace/internal/wire';
import { binaryToBytes, encodeText } from './binary-string.ts';
import { floatBytes, floatView, isInteger, MAX_ARRAY_INDEX, MAX_VALUE_DEPTH, Tag } from './value-format.ts';

const INITIAL_BYTES = 16 * 1024;
const MAX_VARINT_BYTES = 8;
/** A value starts with at most two tags, which a date has, and a number or a length. */
const MAX_HEAD_BYTES = 2 + MAX_VARINT_BYTES;
/**
 * From this length on, the platform's UTF-8 encoder repays the cost of calling it. The length of a shorter
 * ASCII text fits in one byte.
 */
const MIN_NATIVE_TEXT_LENGTH = 64;
const LONE_SURROGATE = /\p{Surrogate}/u;
/** Up to this number of keys, an insertion sort is faster than `sort`. */
const MAX_INSERTION_SORT_KEYS = 16;

/** JavaScript lists these keys first, in numeric order, if they are at most {@link MAX_ARRAY_INDEX}. */
const DECIMAL_INTEGER = /^(?:0|[1-9]\d*)$/;
const LAST_DIGIT = '9'.charCodeAt(0);

export const TOO_DEEP_TEXT = 'cannot encode a value that is circular or too deeply nested';

const utf8Encoder = new TextEncoder();

/**
 * Writes values into a buffer that it reuses. Unlike `ByteWriter`, it encodes text in place, and checks its
 * capacity once for each value.
 */
export class ValueWriter {
  /** True if an iterator, a getter or a false `Date` may have made the last encoding invalid. */
  mayBeInvalid = false;
  #bytes = new Uint8Array(INITIAL_BYTES);
  #at = 0;
  #keepsOrder = false;
  #maxDepth = 0;

  /** The buffer, which holds the last encoding from its start. A view would cost more than a small value. */
  get bytes(): Uint8Array {
    return this.#bytes;
  }

  /** The size of the last encoding. */
  get length(): number {
    return this.#at;
  }

  /** @param keepsOrder false to sort the keys of objects. */
  encode(value: unknown, maxDepth: number, keepsOrder: boolean): void {
    this.#at = 0;
    this.#keepsOrder = keepsOrder;
    this.#maxDepth = maxDepth;
    this.mayBeInvalid = false;
    this.#write(value, maxDepth);
  }

  #write(value: unknown, depth: number): void {
    this.#reserve(MAX_HEAD_BYTES);
    if (typeof value === 'string') this.#tag(Tag.string).#text(value);
    else if (typeof value === 'number') this.#number(value);
    else if (typeof value === 'boolean') this.#tag(value ? Tag.true : Tag.false);
    else if (value === undefined) this.#tag(Tag.undefined);
    else if (value === null) this.#tag(Tag.null);
    else if (typeof value === 'object') this.#object(value, depth);
    else if (typeof value === 'bigint') this.#tag(Tag.bigint).#text(value.toString(16));
    else throw unsupportedTypeError(typeof value);
  }

  /** Types are recognized without `instanceof`, which fails for objects from another realm, as under Jest. */
  #object(value: object, depth: number): void {
    const type = Object.prototype.toString.call(value);
    if (type === '[object Uint8Array]') this.#tag(Tag.bytes).#field(value as Uint8Array);
    else if (type === '[object Date]') this.#date((value as Date).getTime());
    else if (depth === 0) throw this.#depthError();
    else if (Array.isArray(value)) {
      let left = value.length;
      this.#tag(Tag.array).#varint(left);
      for (const element of value) {
        this.#write(element, depth - 1);
        left--;
      }
      if (left !== 0) this.mayBeInvalid = true;
    } else {
      const prototype: object | null = Object.getPrototypeOf(value);
      if (prototype !== Object.prototype && prototype !== null && Object.getPrototypeOf(prototype) !== null)
        throw unsupportedTypeError(prototype.constructor.name || type.slice('[object '.length, -1));
      const keys = Object.keys(value);
      if (!this.#keepsOrder || /* mark: sorts-index-keys */ isListingOfSortedKeys(keys)) sortKeys(keys);
      this.#tag(Tag.object).#varint(keys.length);
      for (const key of keys) {
        this.#text(key);
        this.#write((value as Record<string, unknown>)[key], depth - 1);
      }
    }
  }

  #depthError(): TypeError {
    // A handler that every replica runs may catch this error and store its text, which must never change.
    if (!this.#keepsOrder && this.#maxDepth === MAX_VALUE_DEPTH) return new TypeError(TOO_DEEP_TEXT);
    return new TypeError(`${TOO_DEEP_TEXT}: the limit is ${this.#maxDepth} levels, so flatten it`);
  }

  #date(time: number): void {
    if (typeof time !== 'number' || !Object.is(new Date(time).getTime(), time)) this.mayBeInvalid = true;
    this.#tag(Tag.date).#number(time);
  }

  #number(value: number): void {
    if (isInteger(value)) this.#tag(value < 0 ? Tag.negativeInteger : Tag.integer).#varint(Math.abs(value));
    else if (Number.isNaN(value)) this.#tag(Tag.nan);
    else {
      this.#tag(Tag.float);
      floatView.setFloat64(0, value);
      for (let i = 0; i < 8; i++) this.#bytes[this.#at + i] = floatBytes[i] as number;
      this.#at += 8;
    }
  }

  /** Writes length-prefixed WTF-8. */
  #text(text: string): void {
    const { length } = text;
    if (length < MIN_NATIVE_TEXT_LENGTH) {
      this.#reserve(1 + length);
      const bytes = this.#bytes;
      const start = this.#at + 1;
      let allBits = 0;
      for (let i = 0; i < length; i++) {
        const unit = text.charCodeAt(i);
        allBits |= unit;
        bytes[start + i] = unit;
      }
      if (allBits < 0x80) {
        bytes[start - 1] = length;
        this.#at = start + length;
        return;
      }
    }
    // Without lone surrogates, WTF-8 is UTF-8.
    if (LONE_SURROGATE.test(text)) this.#field(binaryToBytes(encodeText(text)));
    else this.#utf8(text);
  }

  /** The size is known only afterwards, so the bytes move if their prefix is longer than that of ASCII. */
  #utf8(text: string): void {
    // Most long text is ASCII, so room for wider characters is made only when one is met.
    this.#reserve(2 * MAX_VARINT_BYTES + text.length);
    const start = this.#at + varintBytes(text.length);
    let { read, written } = utf8Encoder.encodeInto(text, this.#bytes.subarray(start, -MAX_VARINT_BYTES));
    if (read < text.length) {
      const before = this.#bytes.subarray(start, start + written);
      this.#grow(2 * MAX_VARINT_BYTES + written + 3 * (text.length - read));
      this.#bytes.set(before, start);
      written += utf8Encoder.encodeInto(text.slice(read), this.#bytes.subarray(start + written)).written;
    }
    const movedStart = this.#at + varintBytes(written);
    if (movedStart !== start) this.#bytes.copyWithin(movedStart, start, start + written);
    this.#varint(written);
    this.#at += written;
  }

  /** Writes length-prefixed bytes. */
  #field(bytes: Uint8Array): void {
    const { length } = bytes;
    this.#varint(length);
    this.#reserve(length);
    this.#bytes.set(bytes, this.#at);
    this.#at += length;
  }

  #tag(tag: number): this {
    this.#bytes[this.#at++] = tag;
    return this;
  }

  /** @throws RangeError for the invalid length of a proxy, or of an object that poses as a `Uint8Array`. */
  #varint(value: number): void {
    if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`not a safe integer: ${value}`);
    this.#reserve(MAX_VARINT_BYTES);
    let rest = value;
    for (; rest > 0x7f; rest = Math.floor(rest / 0x80)) this.#bytes[this.#at++] = (rest & 0x7f) | 0x80;
    this.#bytes[this.#at++] = rest;
  }

  #reserve(length: number): void {
    if (this.#at + length > this.#bytes.length) this.#grow(length);
  }

  #grow(length: number): void {
    const grown = new Uint8Array(Math.max(this.#at + length, 2 * this.#bytes.length));
    grown.set(this.#bytes.subarray(0, this.#at));
    this.#bytes = grown;
  }
}

/**
 * Returns true if JavaScript would list the sorted keys like these, and may have moved array indexes to do
 * so. Such keys are written sorted, so that decoding and encoding never changes sorted bytes. Replicas of two
 * releases rely on that, because each encodes the results in its client sessions again.
 */
function isListingOfSortedKeys(keys: readonly string[]): boolean {
  if (keys.length < 2 || !isArrayIndex(keys[0] as string)) return false;
  for (let at = keys.length - 1; !isArrayIndex(keys[at - 1] as string); at--)
    if ((keys[at - 1] as string) > (keys[at] as string)) return false;
  return true;
}

function isArrayIndex(key: string): boolean {
  return key.charCodeAt(0) <= LAST_DIGIT && DECIMAL_INTEGER.test(key) && Number(key) <= MAX_ARRAY_INDEX;
}

function sortKeys(keys: string[]): void {
  if (keys.length > MAX_INSERTION_SORT_KEYS) {
    keys.sort();
    return;
  }
  for (let i = 1; i < keys.length; i++) {
    const key = keys[i] as string;
    let at = i;
    for (; at > 0 && (keys[at - 1] as string) > key; at--) keys[at] = keys[at - 1] as string;
    keys[at] = key;
  }
}

function unsupportedTypeError(type: string): TypeError {
  return new TypeError(
    `cannot encode a value of type ${type}: use plain objects, arrays, strings, numbers, bigints, booleans, null, Date or Uint8Array`,
  );
}
