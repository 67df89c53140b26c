/** Whether somebody wants to look harder than the test command has time for: `SMALTI_THOROUGH=1`. */
export const THOROUGH = process.env.SMALTI_THOROUGH === '1';

/** So many for the test command, or as many as who looks harder gets. */
export function often(usual: number, thorough: number): number {
  return THOROUGH ? thorough : usual;
}

/** One of so many, from all places of the list; all of them for who looks harder. */
export function oneIn<T>(count: number, all: readonly T[]): readonly T[] {
  return THOROUGH ? all : all.filter((_, i) => i % count === 0);
}
