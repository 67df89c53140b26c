import { ByteReader, ByteWriter, type Codec, DecodeError } from '@smalti/core';
import { binaryToBytes, decodeText, encodeText, fromCharCodes } from './binary-string.ts';

// This encoding is stored in logs, checkpoints and backups, and replicas compare its bytes. It must never change.

const Tag = {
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

/** The nesting limit of stored values and results. It is fixed, because the depth at which the stack overflows differs between nodes. */
const MAX_VALUE_DEPTH = 64;
/** The nesting limit of inputs. It is lower, so that a handler can store any input inside a value of its own. */
const MAX_INPUT_DEPTH = 32;
const BIGINT_PATTERN = /^(0|-?[1-9a-f][0-9a-f]*)$/;

const floatView = new DataView(new ArrayBuffer(8));
const floatBytes = new Uint8Array(floatView.buffer);

/**
 * Encodes the values and results of a defined machine: undefined, null, booleans, numbers, bigints, strings, `Uint8Array`, `Date`, arrays
 * and plain objects. Equal values have equal bytes, whatever the order of their keys. A decoded value shares no memory with the bytes.
 * `encode` throws a `TypeError` for any other value.
 */
export const valueCodec: Codec<unknown> = codecWithDepth(MAX_VALUE_DEPTH);

/** Encodes the input of a command or query like {@link valueCodec}, with a lower nesting limit. */
export const inputCodec: Codec<unknown> = codecWithDepth(MAX_INPUT_DEPTH);

function codecWithDepth(depth: number): Codec<unknown> {
  return {
    encode(value) {
      const writer = new ByteWriter();
      write(writer, value, depth);
      return writer.finish();
    },
    decode(bytes) {
      const reader = new ByteReader(bytes);
      const value = read(reader, depth);
      reader.end();
      return value;
    },
  };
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
  const binary = encodeText(text);
  if (binary === text) writer.text(text);
  else writer.bytes(binaryToBytes(binary));
}

/** Types are recognized without `instanceof`, which fails for objects from another realm, as under Jest. */
function writeObject(writer: ByteWriter, value: object, depth: number): void {
  const type = Object.prototype.toString.call(value).slice('[object '.length, -1);
  if (type === 'Uint8Array') writer.u8(Tag.bytes).bytes(value as Uint8Array);
  else if (type === 'Date') writeNumber(writer.u8(Tag.date), (value as Date).getTime());
  else if (depth === 0) throw new TypeError('cannot encode a value that is circular or too deeply nested');
  else if (Array.isArray(value)) {
    writer.u8(Tag.array).varint(value.length);
    for (const element of value) write(writer, element, depth - 1);
  } else {
    const prototype: object | null = Object.getPrototypeOf(value);
    if (prototype !== null && Object.getPrototypeOf(prototype) !== null)
      throw unsupportedTypeError(prototype.constructor.name || type);
    const keys = Object.keys(value).sort();
    writer.u8(Tag.object).varint(keys.length);
    for (const key of keys) {
      writeText(writer, key);
      write(writer, Reflect.get(value, key), depth - 1);
    }
  }
}

function unsupportedTypeError(type: string): TypeError {
  return new TypeError(
    `cannot encode a value of type ${type}: use plain objects, arrays, strings, numbers, bigints, booleans, null, Date or Uint8Array`,
  );
}

function read(reader: ByteReader, depth: number): unknown {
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
      return readText(reader);
    case Tag.bytes:
      return new Uint8Array(reader.bytes());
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

function readNumber(reader: ByteReader, tag: number): number {
  if (tag === Tag.nan) return Number.NaN;
  if (tag === Tag.integer) return reader.varint();
  if (tag === Tag.negativeInteger) {
    const magnitude = reader.varint();
    if (magnitude > 0) return -magnitude;
  } else if (tag === Tag.float) {
    floatBytes.set(reader.raw(8));
    const value = floatView.getFloat64(0);
    if (!Number.isNaN(value) && !isInteger(value)) return value;
  }
  throw new DecodeError(`invalid value with tag ${tag}`, reader.offset);
}

function readText(reader: ByteReader): string {
  const binary = fromCharCodes(reader.bytes());
  try {
    return decodeText(binary);
  } catch {
    throw new DecodeError('invalid WTF-8 text', reader.offset);
  }
}

function readBigint(reader: ByteReader): bigint {
  const hex = readText(reader);
  if (!BIGINT_PATTERN.test(hex)) throw new DecodeError('invalid bigint', reader.offset);
  return hex.startsWith('-') ? -BigInt(`0x${hex.slice(1)}`) : BigInt(`0x${hex}`);
}

function readDate(reader: ByteReader): Date {
  const time = readNumber(reader, reader.u8());
  const date = new Date(time);
  if (!Object.is(date.getTime(), time)) throw new DecodeError('invalid date', reader.offset);
  return date;
}

function readArray(reader: ByteReader, depth: number): unknown[] {
  const array: unknown[] = [];
  for (let left = reader.varint(); left > 0; left--) array.push(read(reader, depth));
  return array;
}

function readObject(reader: ByteReader, depth: number): object {
  const entries: [key: string, value: unknown][] = [];
  for (let left = reader.varint(); left > 0; left--) {
    const [key, previous] = [readText(reader), entries.at(-1)];
    if (previous !== undefined && previous[0] >= key)
      throw new DecodeError('the keys of an object are not sorted', reader.offset);
    entries.push([key, read(reader, depth)]);
  }
  // Unlike an assignment, this makes `__proto__` an own property.
  return Object.fromEntries(entries);
}
