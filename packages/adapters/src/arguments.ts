import { inspect } from 'node:util';
import { type Duration, millisecondsOf } from './durations.ts';

/** Lists the options of an adapter, each with a test of its value and the phrase that completes "must be". */
export type OptionRules<Options> = {
  readonly [Name in keyof Options]-?: readonly [isValid: (value: unknown) => boolean, expected: string];
};

export const NAME_RULE = [
  (value: unknown) => typeof value === 'string' && value !== '',
  'a non-empty string',
] as const;
export const MILLISECONDS_RULE = [
  (value: unknown) => {
    const ms = millisecondsOf(value as Duration);
    return Number.isSafeInteger(ms) && ms > 0;
  },
  'a positive whole number of milliseconds, or a Temporal.Duration of days or less',
] as const;

/**
 * @throws TypeError if `smalti` lacks the method that the adapter calls, for example because `smalti` is a
 * promise that was not awaited.
 */
export function checkSmalti<Smalti>(adapter: string, smalti: Smalti, method: keyof Smalti & string): void {
  if (typeof smalti?.[method] === 'function') return;
  const given = smalti instanceof Promise ? 'is a promise' : `has no method ${method}`;
  throw badArgument(
    `${adapter}: the first argument ${given}; pass the result of await openSmalti() or await connectSmalti()`,
  );
}

/** @throws TypeError that names an unknown or invalid option. */
export function checkOptions<Options extends object>(
  adapter: string,
  options: Options,
  rules: OptionRules<Options>,
): void {
  if (!isOptionsObject(options))
    throw badArgument(`${adapter}: the options are ${inspect(options)}, but must be an object`);
  for (const [name, value] of Object.entries(options)) {
    if (!Object.hasOwn(rules, name))
      throw badArgument(
        `${adapter}: unknown option ${name}; the options are ${Object.keys(rules).join(', ')}`,
      );
    const [isValid, expected] = rules[name as keyof Options];
    if (value !== undefined && !isValid(value))
      throw badArgument(`${adapter}: ${name} is ${inspect(value)}, but must be ${expected}`);
  }
}

/**
 * @throws TypeError if `list` is not an array, or `isValid` rejects one of its items.
 * @param items describes the items, for the message.
 */
export function checkList<Item>(
  method: string,
  list: readonly Item[],
  items: string,
  isValid: (item: Item | undefined) => boolean,
): void {
  if (!Array.isArray(list) || !Array.from(list).every(isValid))
    throw badArgument(`${method}: the argument must be an array of ${items}`);
}

/**
 * A list, a `Map`, a promise, a `Date` or a `RegExp` has no properties, so it would pass for empty options.
 */
function isOptionsObject(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  return !(Symbol.iterator in value || 'then' in value || value instanceof Date || value instanceof RegExp);
}

/** The error has the code that the rest of Smalti uses for an invalid argument. */
export function badArgument(message: string): TypeError {
  return Object.assign(new TypeError(message), { code: 'BAD_OPTION' });
}
