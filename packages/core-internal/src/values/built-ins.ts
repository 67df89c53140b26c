/** These namespaces hold built-in classes. A polyfill gives its classes the same tags. */
const NAMESPACED_TAG = /^(?:Temporal|Intl|WebAssembly)\./;

const namesByPrototype = new WeakMap<object, string | null>();

/**
 * Returns the `toString` tag, such as `Map`. Unlike `instanceof`, it also identifies objects of other realms.
 */
export function tagOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1);
}

/**
 * Describes an instance of one of the host's classes, as in `a Map`. Returns null for an instance of the
 * program's own class, which keeps its data in properties.
 */
export function describeOpaqueBuiltIn(value: object): string | null {
  const [tag, builtIn] = [tagOf(value), builtInClassOf(value)];
  if (tag === 'Object' && builtIn === null) return null;
  // Iterators and generators have no class with a name. A class of the program may have a tag of its own, or
  // extend `EventTarget`.
  const isOwnClass = (builtIn === null && !(Symbol.iterator in value)) || tag === 'EventTarget';
  if (isOwnClass && Object.keys(value).length > 0) return null;
  return withArticle(tag === 'Object' ? String(builtIn) : tag);
}

/**
 * Describes an object whose `toJSON` is the host's, as in `a URL`. Returns null if the program has chosen the
 * object's JSON form, in a subclass or by adding the method to a class such as `Map`.
 */
export function describeBuiltInWithToJson(value: object): string | null {
  let owner: object | null = value;
  while (owner !== null && !Object.hasOwn(owner, 'toJSON')) owner = Object.getPrototypeOf(owner);
  const name = owner === null || owner === value ? null : builtInNameOf(owner);
  if (owner === null || name === null) return null;
  const isAdded = isNative(owner.constructor) && !isNative(Reflect.get(owner, 'toJSON'));
  return isAdded ? null : withArticle(name);
}

/** Returns the name of the nearest built-in class of an object besides `Object`, or null. */
export function builtInClassOf(value: object): string | null {
  for (let each = Object.getPrototypeOf(value); each !== null; each = Object.getPrototypeOf(each)) {
    const name = builtInNameOf(each);
    if (name !== null) return name;
  }
  return null;
}

function withArticle(name: string): string {
  return `${/^[AEIO]/.test(name) ? 'an' : 'a'} ${name}`;
}

function builtInNameOf(prototype: object): string | null {
  let name = namesByPrototype.get(prototype);
  if (name === undefined) {
    name = findBuiltInName(prototype);
    namesByPrototype.set(prototype, name);
  }
  return name;
}

function findBuiltInName(prototype: object): string | null {
  const own = (key: PropertyKey): unknown => Object.getOwnPropertyDescriptor(prototype, key)?.value;
  const [tag, type] = [own(Symbol.toStringTag), own('constructor')];
  if (typeof tag === 'string' && NAMESPACED_TAG.test(tag)) return tag;
  if (typeof type !== 'function' || type.name === 'Object') return null;
  // The errors of WebAssembly have no tag.
  if (Reflect.get(Object(Reflect.get(globalThis, 'WebAssembly')), type.name) === type)
    return `WebAssembly.${type.name}`;
  // The host's globals are not enumerable, unlike those that a script or a library defines.
  if (Object.getOwnPropertyDescriptor(globalThis, type.name)?.enumerable !== false) return null;
  const global: unknown = Reflect.get(globalThis, type.name);
  // A native class of that name comes from another realm, as under Jest.
  return global === type || isNative(type) ? type.name : null;
}

function isNative(method: unknown): boolean {
  return (
    typeof method === 'function' && /\[native code\]\s*\}$/.test(Function.prototype.toString.call(method))
  );
}
