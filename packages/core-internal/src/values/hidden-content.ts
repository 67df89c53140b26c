/** The facts about a class that show whether its instances have content outside their own properties. */
interface ClassFacts {
  readonly hasPrivateFields: boolean;
  readonly hasInheritedData: boolean;
  /** True if the class has a getter or can be iterated. */
  readonly showsContent: boolean;
}

const NO_FACTS: ClassFacts = { hasPrivateFields: false, hasInheritedData: false, showsContent: false };
/** Matches the use of a private field, but not the call of a private method. No reflection lists either. */
const PRIVATE_FIELD = /\bthis\.#[\w$]+(?![\w$(])/;

const factsByPrototype = new WeakMap<object, ClassFacts>();

/**
 * Describes an object whose content is not in its own enumerable properties, which are all that a codec
 * stores. Returns null for any other object. It calls no getter.
 */
export function describeHiddenContent(value: object): string | null {
  const { hasPrivateFields, hasInheritedData, showsContent } = factsOf(Object.getPrototypeOf(value));
  if (hasInheritedData) return 'an object with inherited properties';
  if (!hasPrivateFields && !(showsContent && isEmpty(value))) return null;
  return `an instance of ${value.constructor?.name || 'a class'} with private content`;
}

function factsOf(prototype: object | null): ClassFacts {
  if (prototype === null || prototype === Object.prototype) return NO_FACTS;
  const known = factsByPrototype.get(prototype);
  if (known !== undefined) return known;
  const inherited = factsOf(Object.getPrototypeOf(prototype));
  // The `Object.prototype` of another realm has the getter `__proto__`.
  const members = Object.entries(Object.getOwnPropertyDescriptors(prototype)).flatMap(([name, member]) =>
    name === '__proto__' ? [] : [member],
  );
  const sources = members.flatMap(({ value, get }) => [value, get].filter(isFunction));
  const facts = {
    hasPrivateFields:
      inherited.hasPrivateFields ||
      sources.some((each) => PRIVATE_FIELD.test(Function.prototype.toString.call(each))),
    hasInheritedData:
      inherited.hasInheritedData ||
      members.some(({ enumerable, value }) => enumerable && value !== undefined && !isFunction(value)),
    showsContent: inherited.showsContent || Symbol.iterator in prototype || members.some(({ get }) => get),
  };
  factsByPrototype.set(prototype, facts);
  return facts;
}

function isEmpty(value: object): boolean {
  for (const key in value) if (Object.hasOwn(value, key)) return false;
  return true;
}

function isFunction(value: unknown): boolean {
  return typeof value === 'function';
}
