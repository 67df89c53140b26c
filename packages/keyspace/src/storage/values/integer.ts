/** A signed 64-bit integer: a number if that is exact, and otherwise a bigint. */
export type KvInteger = number | bigint;

const MIN_INT64 = -(2n ** 63n);
const MAX_INT64 = 2n ** 63n - 1n;

/** Any integer of up to this many characters, with or without a sign, is exact as a number. */
const MAX_EXACT_LENGTH = 15;
/** The length of `-9223372036854775808`. */
const MAX_INTEGER_LENGTH = 20;

/** The canonical form of an integer: no leading zeros, plus sign, spaces or negative zero. */
const CANONICAL_PATTERN = /^(?:0|-?[1-9][0-9]*)$/;

/** Parses an integer as Redis does. Returns null if the text is not an integer or is out of range. */
export function parseInteger(text: string): KvInteger | null {
  if (text.length > MAX_INTEGER_LENGTH || !CANONICAL_PATTERN.test(text)) return null;
  if (text.length <= MAX_EXACT_LENGTH) return Number(text);
  const value = BigInt(text);
  return fitsInt64(value) ? narrowInteger(value) : null;
}

/** Returns the sum, or null if it overflows 64 bits. */
export function addIntegers(a: KvInteger, b: KvInteger): KvInteger | null {
  if (typeof a === 'number' && typeof b === 'number') {
    const sum = a + b;
    if (Number.isSafeInteger(sum)) return sum;
  }
  const sum = BigInt(a) + BigInt(b);
  return fitsInt64(sum) ? narrowInteger(sum) : null;
}

/** Returns true if the value fits in a signed 64-bit integer. */
export function fitsInt64(value: bigint): boolean {
  return value >= MIN_INT64 && value <= MAX_INT64;
}

/** Converts to a number if that is exact, so that each value has one representation. */
export function narrowInteger(value: bigint): KvInteger {
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
}
