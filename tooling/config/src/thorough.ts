/** True if `SMALTI_THOROUGH=1` requests more tests than the default run has time for. */
export const THOROUGH = process.env.SMALTI_THOROUGH === '1';

/** Returns `thorough` in a thorough run, and `usual` otherwise. */
export function often(usual: number, thorough: number): number {
  return THOROUGH ? thorough : usual;
}

/** Returns one out of every `count` elements, spread over the list, or all elements in a thorough run. */
export function oneIn<T>(count: number, all: readonly T[]): readonly T[] {
  return THOROUGH ? all : all.filter((_, i) => i % count === 0);
}
