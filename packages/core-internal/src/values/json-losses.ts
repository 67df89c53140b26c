import { describeBuiltInWithToJson, describeOpaqueBuiltIn, tagOf } from './built-ins.ts';
import { describeHiddenContent } from './hidden-content.ts';
import { MAX_NESTING_DEPTH, TOO_DEEP } from './input-limits.ts';

/** The effects of JSON on a part of a value, from the mildest to the worst. */
export const JsonChange = {
  /** The content comes back with another type: a `Date` as text, or `undefined` in an array as null. */
  converted: 1,
  /** Content is dropped or garbled, as that of `NaN`, a function, bytes or a private field. */
  altered: 2,
  /** An instance of a built-in class, such as a `Map` or an `Error`, comes back without its content. */
  emptied: 3,
} as const;

export type JsonChange = (typeof JsonChange)[keyof typeof JsonChange];

/** A part of a value that does not come back from JSON. */
export interface JsonLoss {
  /** Leads from the value to the part, as in `.items[2].due`. It is empty for the value itself. */
  readonly path: string;
  /** Names the part, as in `a Map`. */
  readonly what: string;
  readonly change: JsonChange;
}

type WithToJson = Record<'toJSON', (key: string) => unknown>;

const { converted, altered, emptied } = JsonChange;

/**
 * Returns the first part of a value that does not come back from JSON, or null. JSON keeps primitives,
 * arrays, and the properties of plain objects and of the program's own classes. An object with the program's
 * own `toJSON` has chosen its stored form, so only lost content counts in that form. `JSON.stringify` must
 * have accepted the value, which rules out cycles.
 *
 * @param mildest milder changes are accepted.
 * @throws TypeError if the value is nested too deeply.
 */
export function findJsonLoss(value: unknown, mildest: JsonChange): JsonLoss | null {
  return findInPart(value, mildest, true, 0);
}

/** Returns a clause such as `result.tags is a Set, which JSON does not keep`. */
export function describeJsonLoss(root: string, { path, what }: JsonLoss): string {
  return `${root}${path} is ${what}, which JSON does not keep`;
}

/**
 * @param usesToJson is false for the result of `toJSON`, whose own `toJSON` is not called.
 * @param depth the number of arrays and objects around the value.
 */
function findInPart(
  value: unknown,
  mildest: JsonChange,
  usesToJson: boolean,
  depth: number,
): JsonLoss | null {
  if (typeof value === 'number')
    return Number.isFinite(value) ? null : lossOf(String(value), altered, mildest);
  if (typeof value === 'function' || typeof value === 'symbol')
    return lossOf(`a ${typeof value}`, altered, mildest);
  if (typeof value !== 'object' || value === null) return null;
  if (depth === MAX_NESTING_DEPTH) throw new TypeError(TOO_DEEP);
  const hasToJson = usesToJson && typeof (value as Partial<WithToJson>).toJSON === 'function';
  if (Array.isArray(value))
    return hasToJson ? findInChosenForm(value, mildest, depth) : findInArray(value, mildest, depth);
  if (Object.getPrototypeOf(value) !== Object.prototype) {
    const found = describeInstance(value, hasToJson);
    const loss = found && lossOf(...found, mildest);
    if (loss !== null || ArrayBuffer.isView(value)) return loss;
  }
  return hasToJson ? findInChosenForm(value, mildest, depth) : findInProperties(value, mildest, depth);
}

function findInChosenForm(value: object, mildest: JsonChange, depth: number): JsonLoss | null {
  const loss = findInPart(
    (value as WithToJson).toJSON(''),
    mildest === converted ? altered : mildest,
    false,
    depth,
  );
  return loss && { ...loss, path: `.toJSON()${loss.path}` };
}

function findInArray(items: readonly unknown[], mildest: JsonChange, depth: number): JsonLoss | null {
  // An array that is used as a dictionary loses all its content. Looking for named properties beside items
  // would make this check half as expensive again.
  if (items.length === 0)
    for (const key in items)
      if (Object.hasOwn(items, key))
        return lossOf(`an array with the property ${JSON.stringify(key)}`, altered, mildest);
  for (let index = 0; index < items.length; index++) {
    const item = items[index];
    const loss =
      item === undefined
        ? lossOf('undefined', converted, mildest)
        : findInPart(item, mildest, true, depth + 1);
    if (loss !== null) return { ...loss, path: `[${index}]${loss.path}` };
  }
  return null;
}

function findInProperties(object: object, mildest: JsonChange, depth: number): JsonLoss | null {
  const values = Object.values(object);
  for (let place = 0; place < values.length; place++) {
    const loss = findInPart(values[place], mildest, true, depth + 1);
    if (loss === null) continue;
    const key = Object.keys(object)[place] ?? '';
    // `toJSON() { return { ...this } }` copies the method itself, which is no content.
    if (key === 'toJSON' && typeof values[place] === 'function') continue;
    const step = /^[a-z_$][\w$]*$/i.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`;
    return { ...loss, path: step + loss.path };
  }
  return null;
}

/**
 * Returns null for an instance that is stored as its properties, or in the form that the program has chosen.
 */
function describeInstance(value: object, hasToJson: boolean): readonly [string, JsonChange] | null {
  if (typeof (value as { readonly then?: unknown }).then === 'function')
    return ['a promise (await it first)', emptied];
  // A `Buffer` has `toJSON`, but is read back as an object that holds an array of numbers.
  if (ArrayBuffer.isView(value)) return 'length' in value ? ['bytes', altered] : ['a DataView', emptied];
  const tag = tagOf(value);
  if (tag === 'Date')
    return Number.isNaN(Number(value)) ? ['an invalid Date', altered] : ['a Date', converted];
  if (hasToJson) {
    const builtIn = describeBuiltInWithToJson(value);
    return builtIn === null ? null : [builtIn, converted];
  }
  if (tag === 'String' || tag === 'Boolean') return [`a ${tag} object`, converted];
  if (tag === 'Number') return ['a Number object', Number.isFinite(Number(value)) ? converted : altered];
  const opaque = describeOpaqueBuiltIn(value);
  if (opaque !== null) return [opaque, emptied];
  const hidden = describeHiddenContent(value);
  return hidden === null ? null : [hidden, altered];
}

function lossOf(what: string, change: JsonChange, mildest: JsonChange): JsonLoss | null {
  return change >= mildest ? { path: '', what, change } : null;
}
