/**
 * Checks that a strategy's method returned synchronously, and passes its value through.
 *
 * @throws TypeError if the value is a promise. Its rejection is swallowed, so that it cannot crash the process.
 */
export function atOnce<T>(value: T): T {
  if (typeof (value as { readonly then?: unknown } | null | undefined)?.then !== 'function') return value;
  Promise.resolve(value).catch(() => {});
  throw new TypeError('it returned a promise, but must be synchronous: use start');
}
