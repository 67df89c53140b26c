/** True if `SMALTI_THOROUGH=1` requests more tests than the default run has time for. */
export const THOROUGH = process.env.SMALTI_THOROUGH === '1';

/**
 * The first of the seeds that a thorough run adds. `pnpm test:thorough` draws and prints `SMALTI_SEED`;
 * without it, this is 1.
 */
export const FIRST_SEED = THOROUGH ? parseSeed(process.env.SMALTI_SEED ?? '1') : 1;

/** Returns `thorough` in a thorough run, and `usual` otherwise. */
export function often(usual: number, thorough: number): number {
  return THOROUGH ? thorough : usual;
}

/** Returns one out of every `count` elements, spread over the list, or all elements in a thorough run. */
export function oneIn<T>(count: number, all: readonly T[]): readonly T[] {
  return THOROUGH ? all : all.filter((_, i) => i % count === 0);
}

/** Returns the cases of a compliance suite, and those of realistic size only in a thorough run. */
export function quickCases<Case extends { readonly id: string }>(all: readonly Case[]): readonly Case[] {
  return all.filter(({ id }) => THOROUGH || !/\/(many-|large-(entries|objects|put))|long-history/.test(id));
}

/**
 * Returns the seeds of a randomized test: `usual`, and in a thorough run also `freshCount` seeds from
 * {@link FIRST_SEED} on.
 */
export function seeds(usual: readonly number[], freshCount: number): readonly number[] {
  const fresh = Array.from({ length: often(0, freshCount) }, (_, i) => FIRST_SEED + i);
  return [...new Set([...usual, ...fresh])];
}

function parseSeed(text: string): number {
  if (/^[1-9]\d{0,8}$/.test(text.trim())) return Number(text);
  throw new RangeError(`SMALTI_SEED must be a whole number from 1 to 999999999, not "${text}"`);
}
