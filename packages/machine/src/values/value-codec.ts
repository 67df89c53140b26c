// This file encodes the plain JavaScript data of a machine as bytes: the values in its maps, and the inputs
// and results of its calls.
import { ByteWriter, type Codec, withoutCopies } from '@smalti/core';
import { borrowBytes, fromCharCodes } from './binary-string.ts';
import { ValueReader } from './value-reader.ts';
import { ValueWriter } from './value-writer.ts';

/**
 * The nesting limit of stored values and results. It is fixed, because the depth at which the stack overflows
 * differs between nodes.
 */
export const MAX_VALUE_DEPTH = 64;
/**
 * The nesting limit of inputs. It is lower, so that a handler can store any input inside a value of its own.
 */
const MAX_INPUT_DEPTH = 32;
/** A writer is reused up to this size, because allocating a buffer costs more than filling it. */
const MAX_REUSED_BYTES = 256 * 1024;

let idleByteWriter: ByteWriter | null = null;
let idleValueWriter: ValueWriter | null = null;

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
  const { bytes, length } = encodeToScratch(value, MAX_VALUE_DEPTH);
  return writer.reset().raw(bytes.subarray(0, length)).finish();
}

/** Encodes a value like {@link valueCodec}, and throws instead of returning bytes that cannot be decoded. */
export function encodeValid(value: unknown): Uint8Array {
  const { bytes, length, mayBeInvalid } = encodeToScratch(value, MAX_VALUE_DEPTH);
  const encoded = bytes.slice(0, length);
  if (mayBeInvalid) validateValue(encoded);
  return encoded;
}

/** Encodes a value like {@link valueCodec}, as the binary string that a store holds. */
export function encodeStored(value: unknown): string {
  const { bytes, length } = encodeToScratch(value, MAX_VALUE_DEPTH);
  return fromCharCodes(bytes, 0, length);
}

/**
 * Decodes the result of {@link encodeStored}. Values are never cached: a handler could detect a cache with
 * `===`, and a replica that installed a checkpoint would not have the cached values.
 */
export function decodeStored(stored: string): unknown {
  return new ValueReader(borrowBytes(stored), true, stored).wholeValue(MAX_VALUE_DEPTH);
}

/** Throws exactly what `inputCodec.decode` throws, without building the value. */
export function validateInput(bytes: Uint8Array): void {
  new ValueReader(bytes, false).wholeValue(MAX_INPUT_DEPTH);
}

/** Throws exactly what `valueCodec.decode` throws, without building the value. */
export function validateValue(bytes: Uint8Array): void {
  new ValueReader(bytes, false).wholeValue(MAX_VALUE_DEPTH);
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
function encodeToScratch(value: unknown, maxDepth: number): ValueWriter {
  const writer = idleValueWriter ?? new ValueWriter();
  // A getter may encode another value meanwhile.
  idleValueWriter = null;
  writer.encode(value, maxDepth);
  if (writer.bytes.length <= MAX_REUSED_BYTES) idleValueWriter = writer;
  return writer;
}

function codecWithDepth(maxDepth: number): Codec<unknown> {
  return withoutCopies({
    encode(value) {
      const { bytes, length } = encodeToScratch(value, maxDepth);
      return bytes.slice(0, length);
    },
    decode: (bytes) => new ValueReader(bytes).wholeValue(maxDepth),
  });
}
