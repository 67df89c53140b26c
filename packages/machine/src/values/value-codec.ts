// This file encodes the plain JavaScript data of a machine as bytes: the values in its maps, and the inputs
// and results of its calls.
import { ByteWriter, type Codec, withoutCopies } from '@smalti/core';
import { borrowBytes, fromCharCodes } from './binary-string.ts';
import { MAX_INPUT_DEPTH, MAX_VALUE_DEPTH, Tag } from './value-format.ts';
import { ValueReader } from './value-reader.ts';
import { ValueWriter } from './value-writer.ts';

/** A writer is reused up to this size, because allocating a buffer costs more than filling it. */
const MAX_REUSED_BYTES = 256 * 1024;

let idleByteWriter: ByteWriter | null = null;
let idleValueWriter: ValueWriter | null = null;

/**
 * Encodes the values and results of a machine from `defineMachine`: undefined, null, booleans, numbers,
 * bigints, strings, `Uint8Array`, `Date`, arrays and plain objects. Equal values have equal bytes, whatever
 * the order of their keys. A decoded value shares no memory with the bytes. `encode` throws a `TypeError` for
 * any other value.
 */
export const valueCodec: Codec<unknown> = createCodec(MAX_VALUE_DEPTH, false);

/** Encodes the input of a command or query like {@link valueCodec}, with a lower nesting limit. */
export const inputCodec: Codec<unknown> = createCodec(MAX_INPUT_DEPTH, false);

/**
 * Encodes the results of a service like {@link valueCodec}, but keeps the order of keys. It encodes a value
 * that it has decoded from sorted bytes as those same bytes.
 */
export const orderedValueCodec: Codec<unknown> = createCodec(MAX_VALUE_DEPTH, true);

/** Encodes the inputs of a service like {@link inputCodec}, but keeps the order of keys. */
export const orderedInputCodec: Codec<unknown> = createCodec(MAX_INPUT_DEPTH, true);

/**
 * Returns an encoded value with sorted keys, which is the form that a client of `defineMachine` reads.
 * Invalid bytes are returned as they are, for their reader to refuse.
 */
export function withSortedKeys(bytes: Uint8Array): Uint8Array {
  if (bytes[0] !== Tag.object && bytes[0] !== Tag.array) return bytes;
  try {
    return valueCodec.encode(orderedValueCodec.decode(bytes));
  } catch {
    return bytes;
  }
}

/** Encodes a value, and returns a view that the writer's next use overwrites. */
export function encodeInto(writer: ByteWriter, value: unknown, keepsOrder: boolean): Uint8Array {
  const { bytes, length } = encodeToScratch(value, MAX_VALUE_DEPTH, keepsOrder);
  return writer.reset().raw(bytes.subarray(0, length)).finish();
}

/** Encodes a value, and throws instead of returning bytes that cannot be decoded. */
export function encodeValid(value: unknown, keepsOrder: boolean): Uint8Array {
  const { bytes, length, mayBeInvalid } = encodeToScratch(value, MAX_VALUE_DEPTH, keepsOrder);
  const encoded = bytes.slice(0, length);
  if (mayBeInvalid) validateValue(encoded, keepsOrder);
  return encoded;
}

/** Encodes a value as the binary string that a store holds. By default, its keys are sorted. */
export function encodeStored(value: unknown, keepsOrder = false): string {
  const { bytes, length } = encodeToScratch(value, MAX_VALUE_DEPTH, keepsOrder);
  return fromCharCodes(bytes, 0, length);
}

/**
 * Decodes the result of {@link encodeStored}. Values are never cached: a handler could detect a cache with
 * `===`, and a replica that installed a checkpoint would not have the cached values.
 */
export function decodeStored(stored: string): unknown {
  return new ValueReader(borrowBytes(stored), true, stored).wholeValue(MAX_VALUE_DEPTH, true);
}

/** Throws exactly what `inputCodec.decode` throws, without building the value. */
export function validateInput(bytes: Uint8Array): void {
  new ValueReader(bytes, false).wholeValue(MAX_INPUT_DEPTH, false);
}

/** Throws exactly what `valueCodec` or `orderedValueCodec` throws in `decode`, without building the value. */
export function validateValue(bytes: Uint8Array, keepsOrder: boolean): void {
  new ValueReader(bytes, false).wholeValue(MAX_VALUE_DEPTH, keepsOrder);
}

/**
 * Returns the bytes that `fill` writes. They own their buffer, because users' code may read or transfer all
 * of that buffer.
 */
export function writeBytes(fill: (writer: ByteWriter) => unknown): Uint8Array {
  const writer = idleByteWriter?.reset() ?? new ByteWriter();
  idleByteWriter = null;
  fill(writer);
  if (writer.length <= MAX_REUSED_BYTES) idleByteWriter = writer;
  return writer.finish().slice();
}

/** Returns a writer that holds the encoding until the next call. */
function encodeToScratch(value: unknown, maxDepth: number, keepsOrder: boolean): ValueWriter {
  const writer = idleValueWriter ?? new ValueWriter();
  // A getter may encode another value meanwhile.
  idleValueWriter = null;
  writer.encode(value, maxDepth, keepsOrder);
  if (writer.bytes.length <= MAX_REUSED_BYTES) idleValueWriter = writer;
  return writer;
}

function createCodec(maxDepth: number, keepsOrder: boolean): Codec<unknown> {
  return withoutCopies({
    encode(value) {
      const { bytes, length } = encodeToScratch(value, maxDepth, keepsOrder);
      return bytes.slice(0, length);
    },
    decode: (bytes) => new ValueReader(bytes).wholeValue(maxDepth, keepsOrder),
  });
}
