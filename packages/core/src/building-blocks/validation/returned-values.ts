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

/** Returns the error for a required method that does not exist. */
export function missingMethod(method: string): PluginMismatch {
  return new PluginMismatch('PLUGIN_MISMATCH', `${method} is missing: it must be a function`, {
    details: { method },
  });
}
