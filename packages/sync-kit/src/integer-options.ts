import { SmaltiError } from '@smalti/core';

/** The default, minimum and maximum of each option. */
export type OptionBounds<Options> = Readonly<Record<keyof Options, readonly [number, number, number]>>;

/**
 * Validates integer options and fills in their defaults.
 *
 * @param owner the name of the function that takes the options, for error messages.
 * @throws SmaltiError `BAD_OPTION` naming an option that is not an integer within its range.
 */
export function checkIntegerOptions<Options extends { readonly [K in keyof Options]: number }>(
  owner: string,
  bounds: OptionBounds<Options>,
  given: { readonly [K in keyof Options]?: number | undefined },
): Options {
  const checked: Partial<Record<keyof Options, number>> = {};
  for (const name of Object.keys(bounds) as (keyof Options)[]) {
    const [byDefault, min, max] = bounds[name];
    const value = given[name] ?? byDefault;
    if (!Number.isSafeInteger(value) || value < min || value > max) {
      const message = `${owner}: ${String(name)} must be an integer from ${min} to ${max}, but got ${value}`;
      throw new SmaltiError('BAD_OPTION', message, { details: { option: name, value } });
    }
    checked[name] = value;
  }
  return checked as Options;
}
