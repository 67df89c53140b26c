/*
 * Checks of the values that state machines, codecs and plugins return. Types do not catch every mistake: an
 * async method satisfies `void`.
 */
import { forwardingTo, isBorrower } from '../../codec/buffer-pool.ts';
import { type Codec, needsCopies, withoutCopies } from '../../codec/codec.ts';
import { PluginMismatch } from '../../contracts/descriptor.ts';

/** Returns true for a promise, or any other object with a `then` method. */
export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return (
    typeof value === 'object' && value !== null && typeof (value as { then?: unknown }).then === 'function'
  );
}

/**
 * Returns true for a `Uint8Array` of any realm. Under Jest, a `Buffer` is not an instance of the global
 * `Uint8Array`.
 */
export function isBytes(value: unknown): value is Uint8Array {
  return (
    value instanceof Uint8Array ||
    (ArrayBuffer.isView(value) && Reflect.get(value, Symbol.toStringTag) === 'Uint8Array')
  );
}

/**
 * Returns the result of a method that must be synchronous.
 *
 * @param method names the method and its owner, such as `installSnapshot of counter`.
 * @throws PluginMismatch if the result is a promise.
 */
export function synchronous<T>(result: T, method: string): T {
  if (!isThenable(result)) return result;
  // An unhandled rejection would end the process before the error below is reported.
  result.then(undefined, () => {});
  throw new PluginMismatch('PLUGIN_MISMATCH', `${method} returned a promise, but must be synchronous`, {
    details: { method },
  });
}

/**
 * Returns the error for a result of the wrong shape. The message shows the result's type, because its content
 * may be private.
 *
 * @param expected such as `a Uint8Array`.
 */
export function wrongResult(method: string, result: unknown, expected: string): PluginMismatch {
  const text = `${method} returned ${describeType(result)}, but must return ${expected}`;
  return new PluginMismatch('PLUGIN_MISMATCH', text, { details: { method } });
}

/** Describes a value for a message, without revealing its content. */
export function describeType(value: unknown): string {
  if (value === undefined || value === null || typeof value === 'number' || typeof value === 'boolean')
    return String(value);
  if (Array.isArray(value)) return `an array of length ${value.length}`;
  if (typeof value !== 'object') return `a ${typeof value}`;
  const name: unknown = value.constructor?.name;
  return typeof name === 'string' && name !== 'Object' ? `an instance of ${name}` : 'an object';
}

/**
 * Returns a codec that calls `codec`, and throws `PluginMismatch` if a method is missing, returns a promise,
 * or encodes to anything but bytes. It copies the bytes in both directions: a reused buffer would change a
 * command that is not logged yet, and a decoded value that is changed later would change the log.
 *
 * @param field names the codec, such as `commands`.
 * @param owner names its state machine or plugin.
 */
export function checkedCodec<T>(codec: Codec<T>, field: string, owner: string): Codec<T> {
  const [encode, decode] = [`${field}.encode of ${owner}`, `${field}.decode of ${owner}`];
  const copies = needsCopies(codec);
  // A function that replaces a borrower later must not receive its pooled arrays.
  const borrower = isBorrower(codec?.encode) ? codec.encode : null;
  return withoutCopies({
    encode: forwardingTo([borrower], (value: T) => {
      if (typeof codec?.encode !== 'function') throw missingMethod(encode);
      const bytes = (borrower ?? codec.encode).call(codec, value);
      if (isBytes(bytes)) return copies ? copyOf(bytes) : bytes;
      throw wrongResult(encode, synchronous(bytes, encode), 'a Uint8Array');
    }),
    decode(bytes) {
      if (typeof codec?.decode !== 'function') throw missingMethod(decode);
      return synchronous(codec.decode(copies ? copyOf(bytes) : bytes), decode);
    },
  });
}

/**
 * Copies bytes into an array of the same class. The `slice` of a `Buffer` would not copy. An empty array
 * keeps its identity, for `jsonCodec`.
 */
export function copyOf(bytes: Uint8Array): Uint8Array {
  return bytes.length === 0 ? bytes : Uint8Array.prototype.slice.call(bytes);
}

/** Returns the error for a required method that does not exist. */
export function missingMethod(method: string): PluginMismatch {
  return new PluginMismatch('PLUGIN_MISMATCH', `${method} is missing: it must be a function`, {
    details: { method },
  });
}
