/**
 * Keeps Vue, and the libraries that use its reactivity, from wrapping instances of these classes in a proxy,
 * through which private fields cannot be reached. Vue leaves an object alone if it has a
 * `Symbol.toStringTag`.
 */
export function exemptFromProxies(...classes: readonly { readonly prototype: object }[]): void {
  for (const { prototype } of classes)
    Object.defineProperty(prototype, Symbol.toStringTag, { get: nameOfClass, configurable: true });
}

function nameOfClass(this: object): string {
  return this.constructor.name;
}
