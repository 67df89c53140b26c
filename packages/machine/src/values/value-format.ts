// This file defines what the writer and the reader of values share. The encoding is stored in logs,
// checkpoints and backups, and replicas compare its bytes. It must never change.
//
// The keys of an object are *sorted*, as `defineMachine` writes them, or else in their own order, which
// a service keeps.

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
export const MAX_INPUT_DEPTH = 32;

/** JavaScript treats the integer keys up to this one as array indexes. */
export const MAX_ARRAY_INDEX = 2 ** 32 - 2;

/** A float passes through these eight bytes, most significant first. */
export const floatView = new DataView(new ArrayBuffer(8));
export const floatBytes = new Uint8Array(floatView.buffer);

/** Returns true if a number is encoded as an integer, and not as a float. */
export function isInteger(value: number): boolean {
  return Number.isSafeInteger(value) && !Object.is(value, -0);
}
