/* Descriptions of the values that a contract allows, which locate the first wrong field of a value. */
import { PluginMismatch } from '../../contracts/descriptor.ts';
import { describeType, isBytes, isThenable } from './returned-values.ts';

/** The first wrong part of a value. */
export interface Mismatch {
  /** Leads to that part, such as `[0].index`. It is empty for the value itself. */
  readonly path: string;
  readonly value: unknown;
  readonly expected: string;
}

/** Returns null if a value has the shape. */
export type Shape = (value: unknown) => Mismatch | null;

export function shape(expected: string, fits: (value: unknown) => boolean): Shape {
  return (value) => (fits(value) ? null : { path: '', value, expected });
}

export function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

/** Accepts every value. Use it for a result that is only tested for truthiness. */
export const ANYTHING: Shape = () => null;
export const COUNT = shape('a number that is whole and not negative', isCount);
export const NUMBER = shape('a number', (value) => typeof value === 'number' && !Number.isNaN(value));
export const STRING = shape('a string', (value) => typeof value === 'string');
export const BYTES = shape('a Uint8Array', isBytes);
/** Also accepts 0 and 1, which SQL databases return for booleans. */
export const FLAG = shape('a boolean', (value) => typeof value === 'boolean' || value === 0 || value === 1);
export const FUNCTION = shape('a function', (value) => typeof value === 'function');

/** Accepts null, but not undefined. */
export function orNull(inner: Shape): Shape {
  return (value) => {
    const mismatch = value === null ? null : inner(value);
    return mismatch?.path === '' ? { ...mismatch, expected: `${mismatch.expected}, or null` } : mismatch;
  };
}

/** Accepts null and undefined. */
export function optional(inner: Shape): Shape {
  return (value) => (value === undefined || value === null ? null : inner(value));
}

export function fields(shapes: Readonly<Record<string, Shape>>): Shape {
  const rows = Object.entries(shapes);
  return (value) => {
    if (typeof value !== 'object' || value === null || isThenable(value))
      return { path: '', value, expected: `an object with ${Object.keys(shapes).join(', ')}` };
    for (const [key, inner] of rows) {
      const mismatch = inner(Reflect.get(value, key));
      if (mismatch !== null) return { ...mismatch, path: `.${key}${mismatch.path}` };
    }
    return null;
  };
}

export function listOf(inner: Shape): Shape {
  return (value) => {
    if (!Array.isArray(value)) return { path: '', value, expected: 'an array' };
    for (let i = 0; i < value.length; i++) {
      const mismatch = inner(value[i]);
      if (mismatch !== null) return { ...mismatch, path: `[${i}]${mismatch.path}` };
    }
    return null;
  };
}

/**
 * Returns the value if it has the shape.
 *
 * @param method names the method or property and its plugin, such as `get of my-store`.
 * @param verb relates the value to `method` in the message.
 * @throws PluginMismatch naming `method` and the wrong field.
 */
export function withShape<T>(value: T, wanted: Shape, method: string, verb = 'returned'): T {
  const mismatch = wanted(value);
  if (mismatch === null) return value;
  // An unhandled rejection would end the process before the error below is reported.
  if (isThenable(mismatch.value)) mismatch.value.then(undefined, () => {});
  const part = mismatch.path.replace(/^\./, '') || 'it';
  const text = `${method} ${verb} an invalid value: ${part} is ${describeType(mismatch.value)}, but must be ${mismatch.expected}`;
  throw new PluginMismatch('PLUGIN_MISMATCH', text, { details: { method } });
}
