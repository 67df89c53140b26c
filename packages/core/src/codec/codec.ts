import { sharedState } from '../vocabulary/shared-state.ts';

/**
 * Converts values to bytes and back. Encoding must be deterministic, and `decode(encode(v))` must equal `v`.
 * A codec for untrusted input must throw on any bytes it could not have produced, and never read past their
 * end. Both methods are synchronous, and their result may share memory with their argument.
 *
 * For the codec of a state machine or a sync strategy, the runtime copies the result of `encode` and the
 * argument of `decode`. Such a codec may therefore reuse its buffers, and the decoded values may be kept and
 * changed.
 */
export interface Codec<T> {
  /** Returns the bytes of a value. The same value must always give the same bytes. */
  encode(value: T): Uint8Array;
  /** Returns the value that the bytes encode, and throws if they are invalid. */
  decode(bytes: Uint8Array): T;
}

const copyFreeCodecs = sharedState('copyFreeCodecs', new WeakSet<object>());

/**
 * Returns `codec`, and records that nothing ever changes the bytes that its `encode` returns or its `decode`
 * receives. The runtime then does not copy those bytes.
 *
 * The copies take about a quarter of the CPU time of a trivial machine with commands of 128 bytes. Without
 * the copies, **a change to the encoded bytes corrupts the log.** This function marks the codec object
 * itself, so if other code uses the codec, pass a copy: `withoutCopies({ ...bytesCodec })`.
 */
export function withoutCopies<T>(codec: Codec<T>): Codec<T> {
  copyFreeCodecs.add(codec);
  return codec;
}

/** Returns false for a codec that was passed to {@link withoutCopies}. */
export function needsCopies(codec: Codec<unknown>): boolean {
  return !copyFreeCodecs.has(codec);
}

/** Passes bytes through unchanged. */
export const bytesCodec: Codec<Uint8Array> = { encode: (value) => value, decode: (bytes) => bytes };

const encoder = new TextEncoder();
const strictDecoder = new TextDecoder('utf-8', { fatal: true });

/**
 * Encodes strings as UTF-8. Decoding throws on invalid UTF-8. A collection keeps a leading byte order mark
 * (U+FEFF), whereas the codec's own `decode`, which a state machine calls, drops it.
 */
export const textCodec: Codec<string> = {
  encode: (value) => encoder.encode(value),
  decode: (bytes) => strictDecoder.decode(bytes),
};

/** The array that `jsonCodec` returns for `undefined`, which has no JSON text. */
const ENCODED_UNDEFINED = new Uint8Array(0);

/**
 * Encodes values as JSON in UTF-8. Use it for values whose JSON text is deterministic (objects are written in
 * the order of their keys). JSON's conversions apply: a `Date` comes back as text, and `NaN` as null. A write
 * to a collection, and a machine's command or query, is refused if it has a `Map`, a `Set`, an `Error` or
 * another built-in object that JSON would empty. A machine's results and snapshots are not checked.
 *
 * `undefined` is encoded as one shared, empty `Uint8Array`, and only that very object decodes as `undefined`.
 * Empty bytes from a file or the network are invalid JSON, so they never become a command. Results and
 * queries may be `void` nevertheless.
 */
export function jsonCodec<T>(): Codec<T> {
  return withoutCopies<T>({ encode: encodeJson, decode: decodeJson as Codec<T>['decode'] });
}

function encodeJson(value: unknown): Uint8Array {
  const text: string | undefined = JSON.stringify(value);
  return text === undefined ? ENCODED_UNDEFINED : encoder.encode(text);
}

function decodeJson(bytes: Uint8Array): unknown {
  return bytes === ENCODED_UNDEFINED ? undefined : JSON.parse(strictDecoder.decode(bytes));
}

/**
 * Decodes bytes that `codec` is known to have written, such as a stored result or a committed command. If the
 * codec writes `undefined` as empty bytes but rejects empty input, as `jsonCodec` does, empty bytes decode as
 * `undefined`.
 *
 * @throws what the codec throws for any other bytes.
 */
export function decodeTrusted<T>(codec: Codec<T>, bytes: Uint8Array): T {
  try {
    return codec.decode(bytes);
  } catch (error) {
    if (bytes.length === 0 && encodesUndefinedAsEmpty(codec)) return undefined as T;
    throw error;
  }
}

function encodesUndefinedAsEmpty<T>(codec: Codec<T>): boolean {
  try {
    return codec.encode(undefined as T).length === 0;
  } catch {
    return false;
  }
}
