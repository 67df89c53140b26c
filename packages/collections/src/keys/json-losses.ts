import { describeHiddenContent } from './hidden-content.ts';

/** A part of a value that does not come back from JSON. */
export interface JsonLoss {
  /** Leads from the value to the part, as in `.items[2].due`. It is empty for the value itself. */
  readonly path: string;
  /** Names the part, as in `a Map`. */
  readonly what: string;
}

type WithToJson = Record<'toJSON', (key: string) => unknown>;

/**
 * Returns the first part of a value that does not come back from JSON, or null. `JSON.stringify` must have
 * accepted the value, which rules out cycles. An object with its own `toJSON` has chosen its stored form, so
 * only lost content counts in that form.
 *
 * @param allowsConversions accepts the parts that only change their type: a `Date` becomes text, and
 * `undefined` in an array becomes null.
 */
export function findJsonLoss(value: unknown, allowsConversions: boolean): JsonLoss | null {
  return findInPart(value, allowsConversions, true);
}

/** @param usesToJson is false for the result of `toJSON`, whose own `toJSON` is not called. */
function findInPart(value: unknown, allowsConversions: boolean, usesToJson: boolean): JsonLoss | null {
  if (typeof value === 'number') return Number.isFinite(value) ? null : lossOf(String(value));
  if (typeof value === 'function' || typeof value === 'symbol') return lossOf(`a ${typeof value}`);
  if (typeof value !== 'object' || value === null) return null;
  const hasToJson = usesToJson && typeof (value as Partial<WithToJson>).toJSON === 'function';
  if (Array.isArray(value))
    return hasToJson ? findInChosenForm(value) : findInArray(value, allowsConversions);
  if (Object.getPrototypeOf(value) !== Object.prototype) {
    const what = describeInstance(value, hasToJson, allowsConversions);
    if (what !== null) return lossOf(what);
  }
  return hasToJson ? findInChosenForm(value) : findInProperties(value, allowsConversions);
}

/** Returns a clause such as `result.tags is a Set, which JSON does not keep`. */
export function describeJsonLoss(root: string, { path, what }: JsonLoss): string {
  return `${root}${path} is ${what}, which JSON does not keep`;
}

function findInChosenForm(value: object): JsonLoss | null {
  const loss = findInPart((value as WithToJson).toJSON(''), true, false);
  return loss && { path: `.toJSON()${loss.path}`, what: loss.what };
}

function findInArray(items: readonly unknown[], allowsConversions: boolean): JsonLoss | null {
  // An array that is used as a dictionary loses all its content. Looking for named properties beside items
  // would make this check half as expensive again.
  if (items.length === 0)
    for (const key in items)
      if (Object.hasOwn(items, key)) return lossOf(`an array with the property ${JSON.stringify(key)}`);
  for (let index = 0; index < items.length; index++) {
    const item = items[index];
    const loss =
      item === undefined && !allowsConversions ? lossOf('undefined') : findJsonLoss(item, allowsConversions);
    if (loss !== null) return { path: `[${index}]${loss.path}`, what: loss.what };
  }
  return null;
}

function findInProperties(object: object, allowsConversions: boolean): JsonLoss | null {
  const values = Object.values(object);
  for (let place = 0; place < values.length; place++) {
    const loss = findJsonLoss(values[place], allowsConversions);
    if (loss === null) continue;
    const key = Object.keys(object)[place] ?? '';
    // `toJSON() { return { ...this } }` copies the method itself, which is no content.
    if (key === 'toJSON' && typeof values[place] === 'function') continue;
    const step = /^[a-z_$][\w$]*$/i.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`;
    return { path: step + loss.path, what: loss.what };
  }
  return null;
}

function describeInstance(value: object, hasToJson: boolean, allowsConversions: boolean): string | null {
  if (typeof (value as { readonly then?: unknown }).then === 'function') return 'a promise (await it first)';
  // Unlike `instanceof`, the `toString` tag also identifies objects from other realms.
  const described = Object.prototype.toString.call(value);
  if (described === '[object Object]') return hasToJson ? null : describeHiddenContent(value);
  // A `Buffer` has `toJSON`, but is read back as an object that holds an array of numbers.
  if (ArrayBuffer.isView(value)) return 'bytes';
  const tag = described.slice('[object '.length, -1);
  if (tag === 'Date' && Number.isNaN(Number(value))) return 'an invalid Date';
  if (tag === 'Date') return allowsConversions ? null : 'a Date';
  if (hasToJson || tag === 'String' || tag === 'Boolean') return null;
  if (tag === 'Number') return findJsonLoss(Number(value), false)?.what ?? null;
  const isBuiltIn = Symbol.iterator in value || Object.keys(value).length === 0;
  if (isBuiltIn || tag === 'Error') return `${/^[AEIO]/.test(tag) ? 'an' : 'a'} ${tag}`;
  return describeHiddenContent(value);
}

function lossOf(what: string): JsonLoss {
  return { path: '', what };
}
