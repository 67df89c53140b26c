const COLLECTION_WRITERS = ['set', 'add', 'delete', 'clear', 'getOrInsert', 'getOrInsertComputed'];
const DATE_WRITERS = Object.getOwnPropertyNames(Date.prototype).filter((name) => name.startsWith('set'));

/**
 * Makes a decoded value that several readers share read-only, with all its arrays, plain objects, maps, sets
 * and dates. Bytes cannot be frozen, and an instance of a codec's own class may have to change itself.
 */
export function deepFreeze<T>(value: T): T {
  // Another program may have stored a value of any depth, so this function does not recurse.
  for (const pending: unknown[] = [value]; pending.length > 0;) {
    const part = pending.pop();
    if (Object.isFrozen(part)) continue;
    const prototype: unknown = Object.getPrototypeOf(part);
    if (prototype === Object.prototype || Array.isArray(part))
      for (const each of Object.values(Object.freeze(part) as object)) pending.push(each);
    else if (prototype === Map.prototype || prototype === Set.prototype)
      for (const entry of freezeCollection(part as Map<unknown, unknown>).entries()) pending.push(...entry);
    else if (prototype === Date.prototype) freezeWithout(part as Date, DATE_WRITERS);
  }
  return value;
}

/** Makes a map or a set read-only, but not its values. Freezing also keeps Vue from wrapping it. */
export function freezeCollection<T extends ReadonlyMap<unknown, unknown> | ReadonlySet<unknown>>(
  collection: T,
): T {
  return freezeWithout(collection, COLLECTION_WRITERS);
}

/** Hides the methods that would change an object in spite of `Object.freeze`. */
function freezeWithout<T extends object>(object: T, writers: readonly string[]): T {
  for (const name of writers) Object.defineProperty(object, name, {});
  return Object.freeze(object);
}
