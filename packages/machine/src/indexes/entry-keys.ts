// This file computes the *position* of a row in an index: one *part* for each field, and then the row's key.
// The parts come from the row's stored bytes, so a write and a backfill always agree, and none of the user's
// code runs. Each part sorts like its value, and is a prefix of no other part. It is also valid WTF-8,
// because `smalti dump` decodes every key. Checkpoints and cursors hold this encoding, so it must never
// change.
import { pathOf } from '../declaration/map-declarations.ts';
import { decodeText, encodeText } from '../values/binary-string.ts';
import { decodeStored, encodeStored } from '../values/value-codec.ts';
import { Tag } from '../values/value-format.ts';

export interface Field {
  /** The names of the properties, as binary strings. */
  readonly path: readonly string[];
  readonly isDescending: boolean;
}

/** The first byte of a part. A descending part inverts the lower seven bits of its bytes. */
const Kind = { missing: 1, null: 2, boolean: 3, number: 4, bigint: 5, date: 6, string: 7, other: 8 } as const;
const SEVEN_BITS = 0x7f;
const floatView = new DataView(new ArrayBuffer(8));

export function parseField(field: string): Field {
  return { path: pathOf(field).split('.').map(encodeText), isDescending: field.startsWith('-') };
}

/** Returns the parts of a row with this stored value. */
export function encodeParts(stored: string, fields: readonly Field[]): string {
  let parts = '';
  for (const field of fields) parts += encodePart(stored, field);
  return parts;
}

/** Returns the part that a field with this value has, or null if such values have no order. */
export function encodeValue(value: unknown, { isDescending }: Field): string | null {
  const isObject = typeof value === 'object' && value !== null;
  if (isObject && Object.prototype.toString.call(value) !== '[object Date]') return null;
  if (typeof value === 'function' || typeof value === 'symbol') return null;
  const field = { path: [], isDescending };
  const part = encodePart(encodeStored(value), field);
  return kindOf(part, field) === Kind.other ? null : part;
}

/** Returns false if a field is missing, null or without an order. Such a row conflicts with no other. */
export function hasAllValues(stored: string, fields: readonly Field[]): boolean {
  return fields.every((field) => classify(stored, field) === 'comparable');
}

/**
 * Returns `absent` for null or a missing field, `comparable` for a value with an order, and else its type.
 */
export function classify(stored: string, { path }: Field) {
  const reader = new StoredReader(stored);
  if (!reader.seek(path))
    return valuesInArray(stored, reader, path).length > 0 ? 'inside an array' : 'absent';
  switch (reader.byte()) {
    case Tag.undefined:
    case Tag.null:
      return 'absent';
    case Tag.bytes:
      return 'a Uint8Array';
    case Tag.array:
      return 'an array';
    case Tag.object:
      return 'an object';
    case Tag.nan:
      return 'NaN';
    case Tag.date:
      return reader.byte() === Tag.nan ? 'an invalid Date' : 'comparable';
    default:
      return 'comparable';
  }
}

/** Returns the stored form of a field with sorted keys, so that it is the same for equal values. */
export function canonicalField(stored: string, { path }: Field): string {
  const reader = new StoredReader(stored);
  return encodeStored(reader.seek(path) ? decodeStored(reader.value()) : valuesInArray(stored, reader, path));
}

/**
 * Returns the values that a path would select if it could enter arrays, as `emails.0` and `contacts.email` do
 * in MongoDB. An index cannot, and takes such a field for missing.
 * @param reader has failed to seek the path.
 */
function valuesInArray(stored: string, reader: StoredReader, path: readonly string[]): unknown[] {
  return reader.hasMetArray ? selectValues(decodeStored(stored), path.map(decodeText)) : [];
}

function selectValues(value: unknown, path: readonly string[]): unknown[] {
  const [name, ...rest] = path;
  if (name === undefined) return value === undefined || value === null ? [] : [value];
  if (typeof value !== 'object' || value === null) return [];
  if (Object.hasOwn(value, name)) return selectValues(Reflect.get(value, name), rest);
  return Array.isArray(value) ? value.flatMap((each) => selectValues(each, path)) : [];
}

/** Returns the bytes of a field that is a string, the hex digits of a bigint, and otherwise 0. */
export function fieldLength(stored: string, { path }: Field): number {
  const reader = new StoredReader(stored);
  const tag = reader.seek(path) ? reader.byte() : Tag.undefined;
  if (tag === Tag.bigint) return reader.text().replace('-', '').length;
  return tag === Tag.string ? reader.text().length : 0;
}

function kindOf(part: string, { isDescending }: Field): number {
  return part.charCodeAt(0) ^ (isDescending ? SEVEN_BITS : 0);
}

function encodePart(stored: string, { path, isDescending }: Field): string {
  const mask = isDescending ? SEVEN_BITS : 0;
  const reader = new StoredReader(stored);
  const tag = reader.seek(path) ? reader.byte() : Tag.undefined;
  switch (tag) {
    case Tag.undefined:
      return String.fromCharCode(Kind.missing ^ mask);
    case Tag.null:
      return String.fromCharCode(Kind.null ^ mask);
    case Tag.false:
    case Tag.true:
      return String.fromCharCode(Kind.boolean ^ mask, tag ^ mask);
    case Tag.integer:
    case Tag.negativeInteger:
    case Tag.float:
      return encodeNumber(Kind.number, reader.number(tag), mask);
    case Tag.date:
      return encodeNumber(Kind.date, reader.number(reader.byte()), mask);
    case Tag.bigint:
      return invert(encodeBigint(reader.text()), mask);
    case Tag.string:
      return encodeString(reader.text(), mask);
    default:
      return String.fromCharCode(Kind.other ^ mask);
  }
}

/** Spreads the 64 bits of a float over ten bytes, after making their order that of the numbers. */
function encodeNumber(kind: number, value: number, mask: number): string {
  if (Number.isNaN(value)) return String.fromCharCode(Kind.other ^ mask);
  // The sum turns -0 into 0.
  floatView.setFloat64(0, value + 0);
  const sign = floatView.getInt32(0) >> 31;
  const direction = mask === 0 ? 0 : -1;
  const high = floatView.getInt32(0) ^ (sign | 0x8000_0000) ^ direction;
  const low = floatView.getInt32(4) ^ sign ^ direction;
  return String.fromCharCode(
    kind ^ mask,
    high >>> 25,
    (high >>> 18) & SEVEN_BITS,
    (high >>> 11) & SEVEN_BITS,
    (high >>> 4) & SEVEN_BITS,
    ((high & 15) << 3) | (low >>> 29),
    (low >>> 22) & SEVEN_BITS,
    (low >>> 15) & SEVEN_BITS,
    (low >>> 8) & SEVEN_BITS,
    (low >>> 1) & SEVEN_BITS,
    low & 1,
  );
}

/** The sign comes first, then the number of hex digits, and then the digits. */
function encodeBigint(hex: string): string {
  const isNegative = hex.startsWith('-');
  const digits = isNegative ? hex.slice(1) : hex;
  const length = String.fromCharCode(...[21, 14, 7, 0].map((shift) => (digits.length >> shift) & SEVEN_BITS));
  const magnitude = invert(length + digits, isNegative ? SEVEN_BITS : 0);
  return String.fromCharCode(Kind.bigint, isNegative ? 0 : 1) + magnitude;
}

/** A zero byte ends the text, so the bytes 0 and 1 are escaped. */
function encodeString(text: string, mask: number): string {
  const escaped = `${text.replaceAll('\x01', '\x01\x02').replaceAll('\0', '\x01\x01')}\0`;
  // Text can have all eight bits. UTF-8 keeps the order of the inverted bytes, and makes them valid text.
  return String.fromCharCode(Kind.string ^ mask) + (mask === 0 ? escaped : encodeText(invert(escaped, 0xff)));
}

function invert(bytes: string, mask: number): string {
  if (mask === 0) return bytes;
  let inverted = '';
  for (let i = 0; i < bytes.length; i++) inverted += String.fromCharCode(bytes.charCodeAt(i) ^ mask);
  return inverted;
}

/** Finds one field in a stored value without decoding the others. */
class StoredReader {
  /** True if {@link seek} has ended at an array. */
  hasMetArray = false;
  readonly #stored: string;
  #offset = 0;

  constructor(stored: string) {
    this.#stored = stored;
  }

  /** Moves to the value at this path, and returns false if there is none. */
  seek(path: readonly string[]): boolean {
    for (const name of path) if (!this.#enter(name)) return false;
    return true;
  }

  byte(): number {
    return this.#stored.charCodeAt(this.#offset++);
  }

  text(): string {
    const length = this.#varint();
    this.#offset += length;
    return this.#stored.slice(this.#offset - length, this.#offset);
  }

  /** Returns the stored form of the next value. */
  value(): string {
    const from = this.#offset;
    this.#skipValue();
    return this.#stored.slice(from, this.#offset);
  }

  number(tag: number): number {
    if (tag === Tag.nan) return Number.NaN;
    if (tag !== Tag.float) return tag === Tag.integer ? this.#varint() : -this.#varint();
    for (let i = 0; i < 8; i++) floatView.setUint8(i, this.byte());
    return floatView.getFloat64(0);
  }

  #enter(name: string): boolean {
    const tag = this.byte();
    this.hasMetArray = tag === Tag.array;
    if (tag !== Tag.object) return false;
    for (let left = this.#varint(); left > 0; left--) {
      const length = this.#varint();
      const isFound = length === name.length && this.#stored.startsWith(name, this.#offset);
      this.#offset += length;
      if (isFound) return true;
      this.#skipValue();
    }
    return false;
  }

  #skipValue(): void {
    const tag = this.byte();
    if (tag === Tag.integer || tag === Tag.negativeInteger) this.#varint();
    else if (tag === Tag.float) this.#offset += 8;
    else if (tag === Tag.bigint || tag === Tag.string || tag === Tag.bytes) this.#skipText();
    else if (tag === Tag.date) this.#skipValue();
    else if (tag === Tag.array || tag === Tag.object) {
      for (let left = this.#varint(); left > 0; left--) {
        if (tag === Tag.object) this.#skipText();
        this.#skipValue();
      }
    }
  }

  #skipText(): void {
    const length = this.#varint();
    this.#offset += length;
  }

  #varint(): number {
    for (let value = 0, scale = 1; ; scale *= 128) {
      const byte = this.byte();
      value += (byte & SEVEN_BITS) * scale;
      // The negation also ends the loop after the last byte.
      if (!(byte > SEVEN_BITS)) return value;
    }
  }
}
