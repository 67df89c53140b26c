// This file reads the encoding of `value-format.ts`. If it demands sorted keys, it accepts only the bytes
// that the writer produces, so equal values have equal bytes.
import { ByteReader, DecodeError } from '@smalti/core';
import { decodeText, fromCharCodes } from './binary-string.ts';
import { floatBytes, floatView, isInteger, MAX_ARRAY_INDEX, Tag } from './value-format.ts';

const BIGINT_PATTERN = /^(0|-?[1-9a-f][0-9a-f]*)$/;
/** From this size on, the platform's UTF-8 decoder repays the cost of calling it for ASCII. */
const MIN_NATIVE_TEXT_BYTES = 128;
/**
 * Short texts are sliced from a *window* of this many decoded bytes, because one native call costs as much as
 * several slices. A slice may keep its window in memory, so the window is small.
 */
const WINDOW_BYTES = 256;
/** The first `push` reserves 17 elements, so a shorter array is created with its length. */
const MAX_SHORT_ARRAY_LENGTH = 16;
const MAX_CACHED_NAME_BYTES = 32;
/** The number of slots is a power of two. */
const NAME_CACHE_SLOTS = 1024;

/** Unlike `textCodec`, this decoder keeps a leading U+FEFF. */
const utf8Decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** A slot of the cache holds a recently read ASCII name. */
class CachedName {
  /** V8 must intern a new string before it can serve as a property key, and does so once for this one. */
  text = '';
  /** The slot of the name that has last followed this one. Rows repeat their keys, so that saves the hash. */
  next: CachedName = this;
  /** The offset of this slot in {@link cachedNameBytes}. */
  readonly #at: number;
  #length = 0;
  #needsSetOwn: boolean | null = null;

  constructor(slot: number) {
    this.#at = slot * MAX_CACHED_NAME_BYTES;
  }

  /** True if a plain assignment to this key would differ from {@link setOwn}. */
  get needsSetOwn(): boolean {
    this.#needsSetOwn ??= Object.hasOwn(Object.prototype, this.text) || mayBeSmallIndex(this.text);
    return this.#needsSetOwn;
  }

  equals(source: Uint8Array, from: number, length: number): boolean {
    if (length !== this.#length) return false;
    const at = this.#at;
    for (let i = 0; i < length; i++) if (cachedNameBytes[at + i] !== source[from + i]) return false;
    return true;
  }

  replace(source: Uint8Array, from: number, length: number): void {
    // The slot equals no name meanwhile, because a watchdog or a stack overflow may end this call anywhere.
    this.#length = -1;
    this.#needsSetOwn = null;
    this.text = fromCharCodes(source, from, from + length);
    for (let i = 0; i < length; i++) cachedNameBytes[this.#at + i] = source[from + i] as number;
    this.#length = length;
  }
}

const cachedNames = Array.from({ length: NAME_CACHE_SLOTS }, (_, slot) => new CachedName(slot));
/** The bytes of the names, by slot. Comparing bytes is faster than reading the characters of a string. */
const cachedNameBytes = new Uint8Array(NAME_CACHE_SLOTS * MAX_CACHED_NAME_BYTES);
let lastName = cachedNames[0] as CachedName;

/** Returns the slot that has these bytes from now on, or null if they are not ASCII. */
function cacheName(source: Uint8Array, from: number, length: number): CachedName | null {
  let hash = 0;
  for (let i = 0; i < length; i++) hash = (Math.imul(hash, 31) + (source[from + i] as number)) | 0;
  const name = cachedNames[hash & (NAME_CACHE_SLOTS - 1)] as CachedName;
  if (name.equals(source, from, length)) return name;
  if (!isAscii(source, from, from + length)) return null;
  name.replace(source, from, length);
  return name;
}

/**
 * Reads values, and the names in the header of a call. It reads texts and floats in place, because a view of
 * a few bytes costs more than reading them.
 */
export class ValueReader extends ByteReader {
  readonly #source: Uint8Array;
  readonly #buildsValues: boolean;
  /** The bytes from the offset `#windowAt` on, as a binary string. */
  #window: string;
  #windowAt = 0;
  #needsSortedKeys = true;
  #maxDepth = 0;

  /**
   * @param buildsValues false if the caller only validates the bytes. The same checks run, but the returned
   * values are incomplete.
   * @param binary the same bytes as a binary string, if the caller has one.
   */
  constructor(bytes: Uint8Array, buildsValues = true, binary = '') {
    super(bytes);
    this.#source = bytes;
    this.#buildsValues = buildsValues;
    this.#window = binary.length <= WINDOW_BYTES ? binary : '';
  }

  /**
   * Reads one value, which must take all remaining bytes.
   * @param keepsOrder true to accept keys in any order. A repeated key then has its last value, as in JSON.
   */
  wholeValue(maxDepth: number, keepsOrder: boolean): unknown {
    this.#needsSortedKeys = !keepsOrder;
    this.#maxDepth = maxDepth;
    const value = this.#value(maxDepth);
    this.end();
    return value;
  }

  /** Reads length-prefixed UTF-8 that is likely to recur. */
  name(): string {
    return this.#cachedName()?.text ?? this.text();
  }

  #value(depth: number): unknown {
    const tag = this.u8();
    switch (tag) {
      case Tag.string:
        return this.#wtf8(this.#buildsValues);
      case Tag.array:
      case Tag.object:
        if (depth === 0)
          throw new DecodeError(
            `the value is too deeply nested: the limit is ${this.#maxDepth} levels`,
            this.offset,
          );
        return tag === Tag.array ? this.#array(depth - 1) : this.#object(depth - 1);
      case Tag.undefined:
        return undefined;
      case Tag.null:
        return null;
      case Tag.false:
      case Tag.true:
        return tag === Tag.true;
      case Tag.bigint:
        return this.#bigint();
      case Tag.bytes:
        return this.#buildsValues ? new Uint8Array(this.bytes()) : this.bytes();
      case Tag.date:
        return this.#date();
      default:
        return this.#number(tag);
    }
  }

  #array(depth: number): unknown[] {
    const length = this.varint();
    const array: unknown[] = length <= MAX_SHORT_ARRAY_LENGTH && this.#buildsValues ? new Array(length) : [];
    for (let at = 0; at < length; at++) {
      const element = this.#value(depth);
      if (this.#buildsValues) array[at] = element;
    }
    return array;
  }

  #object(depth: number): object {
    const object: Record<string, unknown> = {};
    let previous: string | null = null;
    for (let left = this.varint(); left > 0; left--) {
      const name = this.#cachedName();
      const key = name === null ? this.#wtf8(true) : name.text;
      // A key inside the value may take over the slot.
      const isAssignable = this.#buildsValues && name !== null && !name.needsSetOwn;
      if (this.#needsSortedKeys && previous !== null && !precedes(previous, key))
        throw new DecodeError('the keys of an object are not sorted', this.offset);
      const value = this.#value(depth);
      previous = key;
      if (isAssignable) object[key] = value;
      else if (this.#buildsValues) setOwn(object, key, value);
    }
    return object;
  }

  #number(tag: number): number {
    if (tag === Tag.integer) return this.varint();
    if (tag === Tag.nan) return Number.NaN;
    if (tag === Tag.negativeInteger) {
      const magnitude = this.varint();
      if (magnitude > 0) return -magnitude;
    } else if (tag === Tag.float) {
      const from = this.offset;
      this.skip(8);
      for (let i = 0; i < 8; i++) floatBytes[i] = this.#source[from + i] as number;
      const value = floatView.getFloat64(0);
      if (!Number.isNaN(value) && !isInteger(value)) return value;
    }
    throw new DecodeError(`invalid value with tag ${tag}`, this.offset);
  }

  #bigint(): bigint {
    const hex = this.#wtf8(true);
    if (!BIGINT_PATTERN.test(hex)) throw new DecodeError('invalid bigint', this.offset);
    return hex.startsWith('-') ? -BigInt(`0x${hex.slice(1)}`) : BigInt(`0x${hex}`);
  }

  #date(): Date {
    const time = this.#number(this.u8());
    const date = new Date(time);
    if (!Object.is(date.getTime(), time)) throw new DecodeError('invalid date', this.offset);
    return date;
  }

  /**
   * Reads length-prefixed WTF-8.
   * @param isNeeded false if the caller discards the text.
   */
  #wtf8(isNeeded: boolean): string {
    const length = this.varint();
    const from = this.offset;
    const to = from + length;
    this.skip(length);
    const source = this.#source;
    if (length >= MIN_NATIVE_TEXT_BYTES || !isAscii(source, from, to)) return decodeWtf8(source, from, to);
    if (!isNeeded) return '';
    if (to > this.#windowAt + this.#window.length) {
      this.#window = fromCharCodes(source, from, Math.min(from + WINDOW_BYTES, source.length));
      this.#windowAt = from;
    }
    return this.#window.slice(from - this.#windowAt, to - this.#windowAt);
  }

  /** Reads short, length-prefixed ASCII text. Returns null, and reads nothing, for any other bytes. */
  #cachedName(): CachedName | null {
    const source = this.#source;
    const from = this.offset + 1;
    if (from > source.length) return null;
    const length = source[from - 1] as number;
    if (length > MAX_CACHED_NAME_BYTES || from + length > source.length) return null;
    let name: CachedName | null = lastName.next;
    if (!name.equals(source, from, length)) {
      name = cacheName(source, from, length);
      if (name === null) return null;
      lastName.next = name;
    }
    lastName = name;
    this.skip(1 + length);
    return name;
  }
}

/** Returns `first < second`. The first characters usually decide, which saves a call. */
function precedes(first: string, second: string): boolean {
  return (first !== '' && second !== '' && first.charCodeAt(0) < second.charCodeAt(0)) || first < second;
}

function isAscii(bytes: Uint8Array, from: number, to: number): boolean {
  let allBits = 0;
  for (let at = from; at < to; at++) allBits |= bytes[at] as number;
  return allBits < 0x80;
}

function decodeWtf8(bytes: Uint8Array, from: number, to: number): string {
  try {
    if (to - from >= MIN_NATIVE_TEXT_BYTES || !hasSurrogate(bytes, from, to))
      return utf8Decoder.decode(bytes.subarray(from, to));
  } catch {
    // The code below distinguishes a lone surrogate from invalid bytes.
  }
  const binary = fromCharCodes(bytes, from, to);
  try {
    return decodeText(binary);
  } catch {
    throw new DecodeError('invalid WTF-8 text', to);
  }
}

/** The error of the platform's decoder costs microseconds, which a list of short texts must not multiply. */
function hasSurrogate(bytes: Uint8Array, from: number, to: number): boolean {
  for (let at = from + 1; at < to; at++)
    if (bytes[at - 1] === 0xed && (bytes[at] as number) >= 0xa0) return true;
  return false;
}

/**
 * Adds a property to a plain object. Unlike an assignment, this also works for `__proto__`, and if
 * `Object.prototype` is frozen.
 */
export function setOwn(object: Record<string, unknown>, key: string, value: unknown): void {
  // V8 gives `{ 1023: 0 }` an array of 12 kB, unless the object has once had a huge index.
  if (mayBeSmallIndex(key) && !Object.hasOwn(object, MAX_ARRAY_INDEX)) {
    object[MAX_ARRAY_INDEX] = 0;
    delete object[MAX_ARRAY_INDEX];
  }
  if (Object.hasOwn(Object.prototype, key))
    Object.defineProperty(object, key, { value, writable: true, enumerable: true, configurable: true });
  else object[key] = value;
}

/** Returns true for all integers below 10,000, and for few other keys. */
function mayBeSmallIndex(key: string): boolean {
  return key.length <= 4 && key >= '0' && key < ':';
}
