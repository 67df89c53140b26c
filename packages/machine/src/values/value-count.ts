// This file counts the values of an encoded input without building them, for the limit on new calls.
import { ByteReader } from '@smalti/core';
import { MAX_INPUT_VALUES, VALUES_PER_BYTE_ARRAY } from '@smalti/core-internal';
import { MAX_INPUT_DEPTH, Tag } from './value-format.ts';

/** An empty byte array is the densest value: it has two bytes. */
const MAX_VALUES_PER_BYTE = VALUES_PER_BYTE_ARRAY / 2;
const FLOAT_BYTES = 8;

/**
 * Returns true if an encoded input has more than {@link MAX_INPUT_VALUES} values. For invalid bytes, it
 * counts at least the values that the decoder builds before it fails.
 */
export function hasTooManyValues(input: Uint8Array): boolean {
  if (input.length * MAX_VALUES_PER_BYTE <= MAX_INPUT_VALUES) return false;
  const reader = new ByteReader(input);
  let count = 1;
  const skipValue = (depth: number): void => {
    const tag = reader.u8();
    if (tag === Tag.array || tag === Tag.object) {
      const length = reader.varint();
      count += length;
      if (depth === 0) throw new RangeError('the decoder fails here too');
      for (let left = length; left > 0 && count <= MAX_INPUT_VALUES; left--) {
        if (tag === Tag.object) reader.skip(reader.varint());
        skipValue(depth - 1);
      }
    } else if (tag === Tag.string || tag === Tag.bigint || tag === Tag.bytes) {
      reader.skip(reader.varint());
      if (tag === Tag.bytes) count += VALUES_PER_BYTE_ARRAY - 1;
    } else skipScalar(tag === Tag.date ? reader.u8() : tag);
  };
  const skipScalar = (tag: number): void => {
    if (tag === Tag.integer || tag === Tag.negativeInteger) reader.varint();
    else if (tag === Tag.float) reader.skip(FLOAT_BYTES);
  };
  try {
    skipValue(MAX_INPUT_DEPTH);
  } catch {
    // The decoder reports invalid bytes.
  }
  return count > MAX_INPUT_VALUES;
}
