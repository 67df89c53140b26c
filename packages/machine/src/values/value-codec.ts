// This file encodes the plain JavaScript data of a machine as bytes: the values in its maps, and the inputs
// and results of its calls.
import { ByteReader, ByteWriter, type Codec, DecodeError, withoutCopies } from '@smalti/core';
import { binaryToBytes, decodeText, encodeText, fromCharCodes } from './binary-string.ts';

// This encoding is stored in logs, checkpoints and backups, and replicas compare its bytes. It must never
// change.

export const Tag = {
  undefined: 0,
  null: 1,
  false: 2,
  true: 3,
  integer: 4,
  negativeInteger: 5,
  float: 6,
  nan: 7,
  bigint: 8,
  string: 9,
  bytes: 10,
  date: 11,
  array: 12,
  object: 13,
} as const;

/**
 * The nesting limit of stored values and results. It is fixed, because the depth at which the stack overflows
 * differs between nodes.
 */
export const MAX_VALUE_DEPTH = 64;
/**
 * The nesting limit of inputs. It is lower, so that a handler can store any input inside a value of its own.
 */
const MAX_INPUT_DEPTH = 32;
const BIGINT_PATTERN = /^(0|-?[1-9a-f][0-9a-f]*)$/;

/**
 * Encodings up to this size pass through reused buffers, because allocating a buffer costs more than filling
 * it.
 */
const SCRATCH_BYTES = 16 * 1024;
/** Up to this number of keys, an insertion sort is faster than `sort`. */
const MAX_INSERTION_SORT_KEYS = 16;
const MAX_CACHED_NAME_LENGTH = 32;
const NAME_CACHE_SLOTS = 1024;
/**
 * From this length on, the platform's UTF-8 codec repays the cost of calling it. Without lone surrogates,
 * WTF-8 is UTF-8.
 */
const MIN_NATIVE_TEXT_LENGTH = 256;
const LONE_SURROGATE = /\p{Surrogate}/u;

/** Unlike `textCodec`, this decoder keeps a leading U+FEFF. */
const utf8Decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
let idleWriter: ByteWriter | null = null;
const scratchBytes = new Uint8Array(SCRATCH_BYTES);
/**
 * Recently read names, by a hash of their bytes. V8 must intern a new string before it can serve as a
 * property key.
 */
const cachedNames: string[] = Array.from({ length: NAME_CACHE_SLOTS }, () => '');
const floatView = new DataView(new ArrayBuffer(8));
const floatBytes = new Uint8Array(floatView.buffer);

/**
 * Encodes the values and results of a defined machine: undefined, null, booleans, numbers, bigints, strings,
 * `Uint8Array`, `Date`, arrays and plain objects. Equal values have equal bytes, whatever the order of their
 * keys. A decoded value shares no memory with the bytes. `encode` throws a `TypeError` for any other value.
 */
export const valueCodec: Codec<unknown> = codecWithDepth(MAX_VALUE_DEPTH);

/** Encodes the input of a command or query like {@link valueCodec}, with a lower nesting limit. */
export const inputCodec: Codec<unknown> = codecWithDepth(MAX_INPUT_DEPTH);

/** Encodes a value like {@link valueCodec}, and returns a view that the writer's next use overwrites. */
export function encodeInto(writer: ByteWriter, value: unknown): Uint8Array {
  write(writer.reset(), value, MAX_VALUE_DEPTH);
  return writer.finish();
}

/** Encodes a value like {@link valueCodec}, as the binary string that a store holds. */
export function encodeStored(value: unknown): string {
  return fromCharCodes(writeToScratch((writer) => write(writer, value, MAX_VALUE_DEPTH)));
}

/**
 * Decodes the result of {@link encodeStored}. Values are never cached: a handler could detect a cache with
 * `===`, and a replica that installed a checkpoint would not have the cached values.
 */
export function decodeStored(stored: string): unknown {
  const target = stored.length <= SCRATCH_BYTES ? scratchBytes.subarray(0, stored.length) : undefined;
  return valueCodec.decode(binaryToBytes(stored, target));
}

/** Throws exactly what `inputCodec.decode` throws, without building the value. */
export function validateInput(bytes: Uint8Array): void {
  readWhole(new ValueReader(bytes, false), MAX_INPUT_DEPTH);
}

/** Throws exactly what `valueCodec.decode` throws, without building the value. */
export function validateValue(bytes: Uint8Array): void {
  readWhole(new ValueReader(bytes, false), MAX_VALUE_DEPTH);
}

/**
 * Returns the bytes that `fill` writes. They own their buffer, because users' code may read or transfer all
 * of that buffer.
 */
export function writeBytes(fill: (writer: ByteWriter) => unknown): Uint8Array {
  return writeToScratch(fill).slice();
}

/** Returns a view of the bytes that `fill` writes, which the next call overwrites. */
function writeToScratch(fill: (writer: ByteWriter) => unknown): Uint8Array {
  const writer = idleWriter?.reset() ?? new ByteWriter();
  // A getter may encode another value meanwhile.
  idleWriter = null;
  fill(writer);
  if (writer.length <= SCRATCH_BYTES) idleWriter = writer;
  return writer.finish();
}

function codecWithDepth(depth: number): Codec<unknown> {
  return withoutCopies({
    encode: (value) => writeBytes((writer) => write(writer, value, depth)),
    decode: (bytes) => readWhole(new ValueReader(bytes), depth),
  });
}

function write(writer: ByteWriter, value: unknown, depth: number): void {
  if (value === undefined) writer.u8(Tag.undefined);
  else if (value === null) writer.u8(Tag.null);
  else if (typeof value === 'boolean') writer.u8(value ? Tag.true : Tag.false);
  else if (typeof value === 'number') writeNumber(writer, value);
  else if (typeof value === 'bigint') writeText(writer.u8(Tag.bigint), value.toString(16));
  else if (typeof value === 'string') writeText(writer.u8(Tag.string), value);
  else if (typeof value === 'object') writeObject(writer, value, depth);
  else throw unsupportedTypeError(typeof value);
}

function writeNumber(writer: ByteWriter, value: number): void {
  if (Number.isNaN(value)) writer.u8(Tag.nan);
  else if (isInteger(value)) writer.u8(value < 0 ? Tag.negativeInteger : Tag.integer).varint(Math.abs(value));
  else {
    floatView.setFloat64(0, value);
    writer.u8(Tag.float).raw(floatBytes);
  }
}

function isInteger(value: number): boolean {
  return Number.isSafeInteger(value) && !Object.is(value, -0);
}

function writeText(writer: ByteWriter, text: string): void {
  if (text.length >= MIN_NATIVE_TEXT_LENGTH && !LONE_SURROGATE.test(text)) {
    writer.text(text);
    return;
  }
  const binary = encodeText(text);
  if (binary === text) writer.text(text);
  else writer.bytes(binaryToBytes(binary));
}

/** Types are recognized without `instanceof`, which fails for objects from another realm, as under Jest. */
function writeObject(writer: ByteWriter, value: object, depth: number): void {
  const type = Object.prototype.toString.call(value);
  if (type === '[object Uint8Array]') writer.u8(Tag.bytes).bytes(value as Uint8Array);
  else if (type === '[object Date]') writeNumber(writer.u8(Tag.date), (value as Date).getTime());
  else if (depth === 0) throw new TypeError('cannot encode a value that is circular or too deeply nested');
  else if (Array.isArray(value)) {
    writer.u8(Tag.array).varint(value.length);
    for (const element of value) write(writer, element, depth - 1);
  } else {
    const prototype: object | null = Object.getPrototypeOf(value);
    if (prototype !== null && Object.getPrototypeOf(prototype) !== null)
      throw unsupportedTypeError(prototype.constructor.name || type.slice('[object '.length, -1));
    const keys = sortKeys(Object.keys(value));
    writer.u8(Tag.object).varint(keys.length);
    for (const key of keys) {
      writeText(writer, key);
      write(writer, (value as Record<string, unknown>)[key], depth - 1);
    }
  }
}

function sortKeys(keys: string[]): string[] {
  if (keys.length > MAX_INSERTION_SORT_KEYS) return keys.sort();
  for (let i = 1; i < keys.length; i++) {
    const key = keys[i] as string;
    let at = i;
    for (; at > 0 && (keys[at - 1] as string) > key; at--) keys[at] = keys[at - 1] as string;
    keys[at] = key;
  }
  return keys;
}

function unsupportedTypeError(type: string): TypeError {
  return new TypeError(
    `cannot encode a value of type ${type}: use plain objects, arrays, strings, numbers, bigints, booleans, null, Date or Uint8Array`,
  );
}

/**
 * Reads the texts and floats of an encoding in place, because a view of a few bytes costs more than reading
 * them.
 */
export class ValueReader extends ByteReader {
  /**
   * False if the caller only validates the bytes. The same checks run, but the returned values are
   * incomplete.
   */
  readonly buildsValues: boolean;
  readonly #source: Uint8Array;

  constructor(bytes: Uint8Array, buildsValues = true) {
    super(bytes);
    this.buildsValues = buildsValues;
    this.#source = bytes;
  }

  float(): number {
    const from = this.offset;
    this.skip(8);
    for (let i = 0; i < 8; i++) floatBytes[i] = this.#source[from + i] as number;
    return floatView.getFloat64(0);
  }

  /**
   * Reads length-prefixed WTF-8.
   * @param isNeeded false if the caller discards the text.
   */
  wtf8(isNeeded = true): string {
    const length = this.varint();
    const from = this.offset;
    this.skip(length);
    const source = this.#source;
    const to = from + length;
    try {
      if (length >= MIN_NATIVE_TEXT_LENGTH) return utf8Decoder.decode(source.subarray(from, to));
    } catch {
      // The code below distinguishes a lone surrogate from invalid bytes.
    }
    if (isAscii(source, from, to)) return isNeeded ? fromCharCodes(source, from, to) : '';
    const binary = fromCharCodes(source, from, to);
    try {
      return decodeText(binary);
    } catch {
      throw new DecodeError('invalid WTF-8 text', to);
    }
  }

  /**
   * Reads short, length-prefixed ASCII text that is likely to recur. Returns null, and reads nothing, for any
   * other bytes.
   */
  shortName(): string | null {
    const source = this.#source;
    const length = source[this.offset] ?? 0;
    if (length > MAX_CACHED_NAME_LENGTH || length >= this.remaining) return null;
    const from = this.offset + 1;
    let slot = 0;
    for (let i = 0; i < length; i++) slot = (31 * slot + (source[from + i] as number)) % NAME_CACHE_SLOTS;
    let name = cachedNames[slot] as string;
    let isCached = name.length === length;
    for (let i = 0; isCached && i < length; i++) isCached = name.charCodeAt(i) === source[from + i];
    if (!isCached) {
      if (!isAscii(source, from, from + length)) return null;
      name = fromCharCodes(source, from, from + length);
      cachedNames[slot] = name;
    }
    this.skip(1 + length);
    return name;
  }
}

function isAscii(bytes: Uint8Array, from: number, to: number): boolean {
  for (let at = from; at < to; at++) if ((bytes[at] as number) > 0x7f) return false;
  return true;
}

function readWhole(reader: ValueReader, depth: number): unknown {
  const value = read(reader, depth);
  reader.end();
  return value;
}

function read(reader: ValueReader, depth: number): unknown {
  const tag = reader.u8();
  switch (tag) {
    case Tag.undefined:
      return undefined;
    case Tag.null:
      return null;
    case Tag.false:
    case Tag.true:
      return tag === Tag.true;
    case Tag.bigint:
      return readBigint(reader);
    case Tag.string:
      return reader.wtf8(reader.buildsValues);
    case Tag.bytes:
      return reader.buildsValues ? new Uint8Array(reader.bytes()) : reader.bytes();
    case Tag.date:
      return readDate(reader);
    case Tag.array:
    case Tag.object:
      if (depth === 0) throw new DecodeError('the value is too deeply nested', reader.offset);
      return tag === Tag.array ? readArray(reader, depth - 1) : readObject(reader, depth - 1);
    default:
      return readNumber(reader, tag);
  }
}

function readNumber(reader: ValueReader, tag: number): number {
  if (tag === Tag.nan) return Number.NaN;
  if (tag === Tag.integer) return reader.varint();
  if (tag === Tag.negativeInteger) {
    const magnitude = reader.varint();
    if (magnitude > 0) return -magnitude;
  } else if (tag === Tag.float) {
    const value = reader.float();
    if (!Number.isNaN(value) && !isInteger(value)) return value;
  }
  throw new DecodeError(`invalid value with tag ${tag}`, reader.offset);
}

function readBigint(reader: ValueReader): bigint {
  const hex = reader.wtf8();
  if (!BIGINT_PATTERN.test(hex)) throw new DecodeError('invalid bigint', reader.offset);
  return hex.startsWith('-') ? -BigInt(`0x${hex.slice(1)}`) : BigInt(`0x${hex}`);
}

function readDate(reader: ValueReader): Date {
  const time = readNumber(reader, reader.u8());
  const date = new Date(time);
  if (!Object.is(date.getTime(), time)) throw new DecodeError('invalid date', reader.offset);
  return date;
}

function readArray(reader: ValueReader, depth: number): unknown[] {
  const array: unknown[] = [];
  for (let left = reader.varint(); left > 0; left--) {
    const element = read(reader, depth);
    if (reader.buildsValues) array.push(element);
  }
  return array;
}

function readObject(reader: ValueReader, depth: number): object {
  const object = {};
  let previous: string | null = null;
  for (let left = reader.varint(); left > 0; left--) {
    const key = reader.shortName() ?? reader.wtf8();
    if (previous !== null && previous >= key)
      throw new DecodeError('the keys of an object are not sorted', reader.offset);
    const value = read(reader, depth);
    if (reader.buildsValues) setOwn(object, key, value);
    previous = key;
  }
  return object;
}

/**
 * Adds a property to a plain object. Unlike an assignment, this also works for `__proto__`, and if
 * `Object.prototype` is frozen.
 */
export function setOwn(object: Record<string, unknown>, key: string, value: unknown): void {
  if (Object.hasOwn(Object.prototype, key))
    Object.defineProperty(object, key, { value, writable: true, enumerable: true, configurable: true });
  else object[key] = value;
}
