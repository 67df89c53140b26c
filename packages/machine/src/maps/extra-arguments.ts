// This file detects an argument that a method does not take, such as the options in
// `map.set(key, value, { ttlMs })`, which JavaScript would drop in silence.
//
// Every replica of a machine from `defineMachine` runs these checks, and stores their texts in its client
// sessions. A change of a rule or a text therefore needs a new activation. No function here throws or calls a
// getter.
import { isOptionsObject } from '@smalti/core-internal';

/** The advice for each method that programs without a type check tend to call with an argument too many. */
const ADVICE = {
  has: 'it takes only a key',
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

const KEY_RANGE_OPTIONS = ['prefix', 'from', 'reverse'];
const MAX_SHOWN_NAME_LENGTH = 100;

export type CheckedMethod = keyof typeof ADVICE;

/**
 * Describes the mistake of passing `extra` after the arguments that a method takes. Returns null if dropping
 * it is harmless, as with the index that `forEach` passes after a key.
 *
 * @param call names the method in the message.
 * @param next the argument after `extra`, which is the collection if the method is the callback of one.
 */
export function describeExtraArgument(
  call: string,
  method: CheckedMethod,
  extra: unknown,
  next?: unknown,
): string | null {
  if (extra === undefined || extra === null || isCallback(method, extra, next)) return null;
  // The object that follows the key of `get` is a default value.
  const options = method === 'get' ? null : optionsOf(extra);
  if (options === null)
    return `${call} does not take an extra argument of the type ${typeof extra}: ${ADVICE[method]}`;
  // An undefined prefix is a range too, and `clear` must not take it for the whole map.
  const [name] = options.find(([, isSet]) => isSet || method === 'clear') ?? [];
  return name === undefined ? null : `${call} does not take the option ${name}: ${ADVICE[method]}`;
}

/** Describes the mistake in the range of `keys`, `values` or `entries`, or returns null if it has none. */
export function describeInvalidRange(call: string, range: unknown): string | null {
  const options = optionsOf(range);
  const [name] = options?.find(([each, isSet]) => isSet && !KEY_RANGE_OPTIONS.includes(each)) ?? [];
  if (options !== null && name === undefined) return null;
  const mistake = options === null ? 'an argument that is not an object' : `the option ${name}`;
  return `${call} does not take ${mistake}: it takes { prefix, from, reverse }. Use scan for to and limit`;
}

/**
 * The helpers of an iterator and `Array.from` pass no collection after the index, as in
 * `keys().forEach(cancel)`. After the key of `get`, a number may be meant as a default.
 */
export function isCallbackIndex(method: CheckedMethod, extra: unknown): boolean {
  return typeof extra === 'number' && (method === 'has' || method === 'delete' || method === 'cancel');
}

function isCallback(method: CheckedMethod, extra: unknown, next: unknown): boolean {
  if (method === 'cancel' && isCallbackIndex(method, extra)) return true;
  try {
    if (method === 'set') return extra instanceof Map;
    return Array.isArray(next) || next instanceof Set || next instanceof Map;
  } catch {
    // A proxy can throw.
    return false;
  }
}

/** Returns the options of an object, each with whether it has a value. Returns null for any other value. */
function optionsOf(value: unknown): [name: string, isSet: boolean][] | null {
  try {
    if (!isOptionsObject(value)) return null;
    return Object.entries(Object.getOwnPropertyDescriptors(value)).map(([name, property]) => [
      name.slice(0, MAX_SHOWN_NAME_LENGTH),
      property.value !== undefined || property.get !== undefined,
    ]);
  } catch {
    // A proxy can throw.
    return null;
  }
}
