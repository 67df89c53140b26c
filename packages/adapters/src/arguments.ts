import { inspect } from 'node:util';

/** Lists the options of an adapter, each with a test of its value and the phrase that completes "must be". */
export type OptionRules<Options> = {
  readonly [Name in keyof Options]-?: readonly [isValid: (value: unknown) => boolean, expected: string];
};

export const NAME = [
  (value: unknown) => typeof value === 'string' && value !== '',
  'a non-empty string',
] as const;
export const MILLISECONDS = [
  (value: unknown) => Number.isSafeInteger(value) && Number(value) > 0,
  'a positive whole number of milliseconds',
] as const;

/** @throws TypeError if `smalti` lacks the method that the adapter calls, for example because `smalti` is a promise that was not awaited. */
export function checkSmalti<Smalti>(adapter: string, smalti: Smalti, method: keyof Smalti & string): void {
  if (typeof smalti?.[method] === 'function') return;
  const given = smalti instanceof Promise ? 'is a promise' : `has no method ${method}`;
  throw new TypeError(
    `${adapter}: the first argument ${given}; pass the result of await openSmalti() or await connectSmalti()`,
  );
}

/** @throws TypeError that names an unknown or invalid option. */
export function checkOptions<Options extends object>(
  adapter: string,
  options: Options,
  rules: OptionRules<Options>,
): void {
  if (typeof options !== 'object' || options === null)
    throw new TypeError(`${adapter}: the options are ${inspect(options)}, but must be an object`);
  for (const [name, value] of Object.entries(options)) {
    if (!Object.hasOwn(rules, name))
      throw new TypeError(
        `${adapter}: unknown option ${name}; the options are ${Object.keys(rules).join(', ')}`,
      );
    const [isValid, expected] = rules[name as keyof Options];
    if (value !== undefined && !isValid(value))
      throw new TypeError(`${adapter}: ${name} is ${inspect(value)}, but must be ${expected}`);
  }
}
