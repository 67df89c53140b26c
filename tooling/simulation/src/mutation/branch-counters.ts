import type { Branch } from './branches.ts';

/** The global variable in which instrumented sources register their counters. Each thread has its own. */
const COUNTERS_GLOBAL = '__smaltiMarks';

/**
 * How often each branch was entered, by file and by the index in the file's list of branches. Branches that
 * were not entered are omitted.
 */
export type BranchCounts = Readonly<Record<string, Readonly<Record<number, number>>>>;

/**
 * A file and the function that returns and resets its counters. A test may load a file twice: from its source
 * and from the build.
 */
type Counters = readonly [path: string, take: () => readonly number[]];

/** The text that is inserted before and after a branch of each kind. */
const INSERTIONS: Readonly<Record<Branch['kind'], (count: string) => readonly [string, string]>> = {
  block: (count) => [`${count};`, ''],
  rest: (count) => [`${count};`, ''],
  statement: (count) => [`{${count};`, '}'],
  value: (count) => [`(${count},`, ')'],
};

/**
 * Instruments a source to count how often each branch is executed, preserving line numbers. Each branch has
 * its own variable, which is the fastest thing to increment; that matters because instrumented code runs for
 * hours.
 */
export function instrument(path: string, source: string, branches: readonly Branch[]): string {
  if (branches.length === 0) return source;
  const names = branches.map((_, i) => `__m${i}`);
  const clear = names.map((name) => `${name} = 0`).join();
  const take = `() => { const entered = [${names}]; ${clear}; return entered; }`;
  const openings: { at: number; text: string }[] = [];
  const closings: typeof openings = [];
  for (const [i, { start, end, kind }] of branches.entries()) {
    const [opening, closing] = INSERTIONS[kind](`${names[i]}++`);
    openings.push({ at: kind === 'block' ? start + 1 : start, text: opening });
    closings.push({ at: end, text: closing });
  }
  let result = `var ${clear}; (globalThis.${COUNTERS_GLOBAL} ??= []).push([${JSON.stringify(path)}, ${take}]);`;
  let from = 0;
  // At the same offset, inner branches close before outer ones, and all closings precede any opening.
  for (const { at, text } of [...closings.reverse(), ...openings].sort((a, b) => a.at - b.at)) {
    result += source.slice(from, at) + text;
    from = at;
  }
  return result + source.slice(from);
}

/** Returns the branches that this thread has entered since the previous call. */
export function takeBranchCounts(): BranchCounts {
  const taken: Record<string, Record<number, number>> = {};
  for (const [path, take] of (globalThis as { readonly [COUNTERS_GLOBAL]?: readonly Counters[] })[
    COUNTERS_GLOBAL
  ] ?? []) {
    const counts = taken[path] ?? {};
    for (const [i, count] of take().entries()) if (count > 0) counts[i] = (counts[i] ?? 0) + count;
    if (Object.keys(counts).length > 0) taken[path] = counts;
  }
  return taken;
}
