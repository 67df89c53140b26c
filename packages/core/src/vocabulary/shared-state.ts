/**
 * Returns the value that all copies of this package share under `name`. A program has several copies if it
 * uses the bundle `smalti` beside a separate package. They may have different versions, so a value that
 * changes its shape or meaning needs a new name.
 */
export function sharedState<T extends object>(name: string, initial: T): T {
  const key = Symbol.for(`@smalti/${name}`);
  // Unlike an assignment, this does not throw if the global object is frozen.
  if (!(key in globalThis)) Reflect.defineProperty(globalThis, key, { value: initial });
  return Reflect.get(globalThis, key) ?? initial;
}
