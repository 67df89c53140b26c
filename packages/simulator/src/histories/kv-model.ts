import { unreachable } from '@smalti/core/internal';
import { isOpen } from './operation.ts';
import type { SequentialModel } from './sequential-model.ts';

/** An operation on a key-value store. Values are strings, and null stands for a missing key. */
export type KvInput =
  /** Returns the value. */
  | { readonly op: 'get'; readonly key: string }
  /** The output is ignored. */
  | { readonly op: 'set'; readonly key: string; readonly value: string }
  /** Returns whether the key existed. */
  | { readonly op: 'delete'; readonly key: string }
  /**
   * Sets the value (or deletes the key, for null) if the current value is `expected`. Returns whether the
   * value matched.
   */
  | {
      readonly op: 'cas';
      readonly key: string;
      readonly expected: string | null;
      readonly value: string | null;
    }
  /** Returns the new length, in UTF-16 code units. */
  | { readonly op: 'append'; readonly key: string; readonly value: string }
  /**
   * Returns the new number. A missing key counts as 0, and a value that is not a safe integer is left
   * unchanged.
   */
  | { readonly op: 'incr'; readonly key: string; readonly by: number }
  /** Returns the values, in the order of the keys. */
  | { readonly op: 'mget'; readonly keys: readonly string[] }
  /** Sets several keys atomically. The output is ignored. */
  | { readonly op: 'mset'; readonly values: Readonly<Record<string, string>> };

/** The result of an operation. It may be omitted if it is unknown or irrelevant. */
export type KvOutput = string | number | boolean | null | readonly (string | null)[];

/** The existing keys and their values. */
export type KvState = ReadonlyMap<string, string>;

/** Matches an integer in the form that `incr` writes. */
const INTEGER_PATTERN = /^(0|-?[1-9]\d*)$/;

/** A model of a key-value store. Independent keys are checked separately. */
export const kvModel: SequentialModel<KvState, KvInput, KvOutput> = {
  initial: new Map(),

  step(state, input, output) {
    switch (input.op) {
      case 'get':
        return sameOrUnknown(output, state.get(input.key) ?? null) ? state : null;
      case 'mget':
        return sameOrUnknown(
          output,
          input.keys.map((key) => state.get(key) ?? null),
        )
          ? state
          : null;
      case 'set':
        return put(state, input.key, input.value);
      case 'mset':
        return new Map([...state, ...Object.entries(input.values)]);
      case 'delete':
        return sameOrUnknown(output, state.has(input.key)) ? put(state, input.key, null) : null;
      case 'cas': {
        const applies = (state.get(input.key) ?? null) === input.expected;
        if (!sameOrUnknown(output, applies)) return null;
        return applies ? put(state, input.key, input.value) : state;
      }
      case 'append': {
        const value = (state.get(input.key) ?? '') + input.value;
        return sameOrUnknown(output, value.length) ? put(state, input.key, value) : null;
      }
      case 'incr': {
        const before = state.get(input.key) ?? '0';
        const sum = Number(before) + input.by;
        if (!INTEGER_PATTERN.test(before) || !Number.isSafeInteger(sum))
          return output === undefined ? state : null;
        return sameOrUnknown(output, sum) ? put(state, input.key, String(sum)) : null;
      }
      default:
        return unreachable(input);
    }
  },

  stateKey: (state) =>
    JSON.stringify(state.size < 2 ? [...state] : [...state].sort(([a], [b]) => (a < b ? -1 : 1))),

  keysOf(input) {
    if (input.op === 'mget') return input.keys;
    return input.op === 'mset' ? Object.keys(input.values) : [input.key];
  },

  readOnly(input, output) {
    return input.op === 'get' || input.op === 'mget' || (input.op === 'cas' && output === false);
  },

  mayServe(state, operation) {
    const { input, output } = operation;
    // With several keys, do not prune: an operation on one key may become linearizable only after a change to
    // another key.
    if (state.size > 1) return true;
    switch (input.op) {
      case 'get':
        return output === undefined || mayBecome(state.get(input.key), output);
      case 'cas':
        if (!isOpen(operation) && output !== true) return true;
        return mayBecome(state.get(input.key), input.expected);
      case 'set':
        return state.size > 0 && !state.has(input.key);
      default:
        // `mayBecome` already accounts for the effects of other open operations.
        return !isOpen(operation);
    }
  },

  inputKey: (input) => JSON.stringify(input),

  describe(input, output) {
    const { op, ...asked } = input;
    return `${op} ${JSON.stringify(asked)}${output === undefined ? '' : ` -> ${JSON.stringify(output)}`}`;
  },
};

function sameOrUnknown(output: KvOutput | undefined, right: KvOutput): boolean {
  if (output === undefined) return true;
  if (!Array.isArray(output) || !Array.isArray(right)) return output === right;
  return output.length === right.length && right.every((value, i) => output[i] === value);
}

/**
 * Returns true if `value` equals `other`, or might become it through any number of `append` and `incr`
 * operations.
 */
function mayBecome(value: string | undefined, other: KvOutput): boolean {
  if (value === undefined || typeof other !== 'string') return value === undefined || other === null;
  return other.startsWith(value) || (/^-?\d*$/.test(value) && /^-?\d/.test(other));
}

function put(state: KvState, key: string, value: string | null): KvState {
  const changed = new Map(state);
  if (value === null) changed.delete(key);
  else changed.set(key, value);
  return changed;
}
