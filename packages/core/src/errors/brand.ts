/**
 * Makes `instanceof` recognize a class by a brand symbol. An application may load several copies of a
 * package, each with its own classes, and `instanceof` must accept instances from all of them. Call this in a
 * static block of the class.
 */
export function brand(type: { readonly prototype: object }, name: string): void {
  const mark = Symbol.for(`@smalti/${name}`);
  Object.defineProperty(type.prototype, mark, { value: true });
  Object.defineProperty(type, Symbol.hasInstance, {
    // Subclasses inherit this method. A subclass without its own brand gets the ordinary prototype check.
    value(this: unknown, value: unknown): boolean {
      if (this !== type) return Function.prototype[Symbol.hasInstance].call(this, value);
      if (typeof value !== 'object' || value === null) return false;
      return (value as { readonly [mark]?: true })[mark] === true;
    },
  });
}
