import { DecodeError } from '@smalti/core';
import { MAX_INPUT_VALUES, TOO_MANY_VALUES } from '@smalti/core-internal';
import { fieldBytes, Latin1Reader, Latin1Writer, varintBytes } from '@smalti/keyspace/internal/wire';

/*
 * The keyspace's commands, queries and conditions travel as self-describing values, and not in the encoding
 * of the log. The log encoding needs the operation table, which would double the size of the client. Strings
 * are latin1, as everywhere in the keyspace.
 */

const Tag = {
  null: 0,
  false: 1,
  true: 2,
  natural: 3,
  float: 4,
  bigint: 5,
  text: 6,
  list: 7,
  object: 8,
} as const;

const MAX_DEPTH = 8;
/**
 * Bounds the memory of a decoded value. The node's own limit on the keys and members of one command is far
 * lower. Lists and objects take the most memory, so they have the lower limit of an input's values.
 */
const MAX_PARTS = 1_000_000;
const MAX_NATURAL = 0xffff_ffff;

/**
 * @throws TypeError if the value holds anything but strings, numbers, bigints, booleans, null, arrays and
 * objects.
 */
export function encodePlain(value: unknown): Uint8Array {
  const writer = new Latin1Writer(sizeOf(value));
  write(writer, value);
  return writer.finish();
}

/** @throws DecodeError */
export function decodePlain(bytes: Uint8Array): unknown {
  const reader = new Latin1Reader(bytes);
  const value = read(reader, { parts: MAX_PARTS, containers: MAX_INPUT_VALUES }, 0);
  reader.end();
  return value;
}

function isNatural(value: number): boolean {
  return Number.isInteger(value) && value >= 0 && value <= MAX_NATURAL && !Object.is(value, -0);
}

function sizeOf(value: unknown): number {
  if (typeof value === 'string') return 1 + fieldBytes(value);
  if (typeof value === 'number') return isNatural(value) ? 1 + varintBytes(value) : 9;
  if (typeof value === 'bigint') return 9;
  if (typeof value === 'boolean' || value === null) return 1;
  if (typeof value !== 'object')
    throw new TypeError(`a value of type ${typeof value} cannot be part of a call`);
  let [bytes, count] = [1, 0];
  if (Array.isArray(value)) {
    for (const element of value) bytes += sizeOf(element);
    return bytes + varintBytes(value.length);
  }
  for (const name in value) {
    bytes += fieldBytes(name) + sizeOf((value as Record<string, unknown>)[name]);
    count++;
  }
  return bytes + varintBytes(count);
}

function write(writer: Latin1Writer, value: unknown): void {
  if (typeof value === 'string') writer.u8(Tag.text).field(value);
  else if (typeof value === 'bigint') writer.u8(Tag.bigint).i64(value);
  else if (typeof value === 'boolean') writer.u8(value ? Tag.true : Tag.false);
  else if (value === null) writer.u8(Tag.null);
  else if (typeof value === 'number') {
    if (isNatural(value)) writer.u8(Tag.natural).varint(value);
    else writer.u8(Tag.float).f64(value);
  } else if (Array.isArray(value)) {
    writer.u8(Tag.list).varint(value.length);
    for (const element of value) write(writer, element);
  } else {
    const fields = value as Record<string, unknown>;
    let count = 0;
    for (const _ in fields) count++;
    writer.u8(Tag.object).varint(count);
    for (const name in fields) write(writer.field(name), fields[name]);
  }
}

function read(reader: Latin1Reader, left: { parts: number; containers: number }, depth: number): unknown {
  if (--left.parts < 0) throw new DecodeError(`a call has more than ${MAX_PARTS} parts`, 0);
  if (depth > MAX_DEPTH) throw new DecodeError(`a call is nested deeper than ${MAX_DEPTH} levels`, 0);
  const tag = reader.u8();
  if ((tag === Tag.list || tag === Tag.object) && --left.containers < 0)
    throw new DecodeError(TOO_MANY_VALUES, 0);
  switch (tag) {
    case Tag.text:
      return reader.word();
    case Tag.null:
      return null;
    case Tag.false:
    case Tag.true:
      return tag === Tag.true;
    case Tag.natural:
      return reader.varint();
    case Tag.float:
      return reader.f64();
    case Tag.bigint:
      return reader.i64();
    case Tag.list: {
      const list: unknown[] = [];
      for (let count = reader.varint(); count > 0; count--) list.push(read(reader, left, depth + 1));
      return list;
    }
    case Tag.object: {
      const object: Record<string, unknown> = {};
      for (let count = reader.varint(); count > 0; count--) {
        const name = reader.word();
        // Reject these property names. With a `length` property, an object could pass for a string of any
        // size in the keyspace's encoder, and a number as a name can take kilobytes.
        if (name === '__proto__' || name === 'length' || name < 'A')
          throw new DecodeError(`a field is named ${name}`, 0);
        object[name] = read(reader, left, depth + 1);
      }
      return object;
    }
    default:
      throw new DecodeError(`unknown tag ${tag}`, 0);
  }
}
