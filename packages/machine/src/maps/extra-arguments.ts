// This file detects an argument that a method does not take, such as the options in
// `map.set(key, value, { ttlMs })`, which JavaScript would drop in silence. It supplies the words for the
// resulting warning or error.
import { isOptionsObject } from '@smalti/core/internal';

/** The advice for each method that programs without a type check tend to call with an argument too many. */
export const EXTRA_ARGUMENT_ADVICE = {
  get: 'it takes only a key, and returns undefined if that key is missing',
  scan: 'pass all options in its first argument',
  set: 'it takes a key and a value, and rows never expire. A service can schedule a command that deletes the row',
  update:
    'it takes a key and a function, and rows never expire. A service can schedule a command that deletes the row',
  delete: 'it deletes exactly one key. To delete a range, call it for each of keys({ prefix })',
  clear: 'it deletes every row of the map. To delete a range, call delete for each of keys({ prefix })',
  schedule:
    'it takes a key, a delay, a name and an input. Set maxAttempts in the declaration of an action, and repeat in that of the service',
  cancel: 'it cancels the task with exactly this key',
} as const;

export type CheckedMethod = keyof typeof EXTRA_ARGUMENT_ADVICE;

/** Describes an argument that a method does not take. */
export interface ExtraArgument {
  /** The argument in words, such as `the option ttlMs`. */
  readonly text: string;
  /** True if a write without this argument certainly differs from the one that the caller meant. */
  readonly changesWrite: boolean;
}

/**
 * Describes the first argument after those that a method takes. Returns null if dropping it is harmless, as
 * with the index that `forEach` passes after a key. This function never throws and calls no getter, because
 * replicas run it for commands that are already logged.
 *
 * @param key the first argument of the call. The `forEach` of a `Set` passes it twice.
 */
export function describeExtraArgument(
  method: CheckedMethod,
  extra: unknown,
  key?: unknown,
): ExtraArgument | null {
  if (extra === undefined || extra === null) return null;
  const options = optionsOf(extra);
  if (options !== null) {
    // An undefined prefix is a range too, and `clear` must not take it for the whole map.
    const [name] = options.find(([, isSet]) => isSet || method === 'clear') ?? [];
    if (name === undefined) return null;
    return { text: `the option ${name}`, changesWrite: method !== 'get' && method !== 'scan' };
  }
  const mayBeIndex = method === 'get' || method === 'delete' || method === 'cancel';
  const isSuspect = typeof extra === 'string' ? extra !== key : typeof extra === 'number' && !mayBeIndex;
  if (!isSuspect && method !== 'clear') return null;
  return { text: `an extra argument of the type ${typeof extra}`, changesWrite: method === 'clear' };
}

/** Returns the options of an object, each with whether it has a value. Returns null for any other value. */
function optionsOf(value: unknown): [name: string, isSet: boolean][] | null {
  try {
    if (!isOptionsObject(value)) return null;
    return Object.entries(Object.getOwnPropertyDescriptors(value)).map(([name, property]) => [
      name,
      property.value !== undefined || property.get !== undefined,
    ]);
  } catch {
    // A proxy can throw.
    return null;
  }
}
