/**
 * Calls a program's tracer or meter, whose failure must not change the result of a call. Returns undefined if
 * it throws.
 */
export function ignoringFailure<T>(call: () => T): T | undefined {
  try {
    const result = call();
    if (result instanceof Promise) result.catch(() => {});
    return result;
  } catch {
    return undefined;
  }
}
