import { type Insertion, withInsertions } from '../insertions.ts';
import type { Branch } from './branches.ts';

/**
 * The name of the global variable through which instrumented sources report newly covered branches by file. Each thread has its own copy
 * of the variable.
 */
const MARKS = '__smaltiMarks';

/** The covered branches by file, as indexes into the file's list of branches. */
export type Marks = Readonly<Record<string, readonly number[]>>;

/**
 * Instruments a source to record each branch that is executed, preserving line numbers. Each branch has its own variable, which is the
 * fastest thing to set; that matters because instrumented code runs for hours.
 */
export function marked(path: string, source: string, branches: readonly Branch[]): string {
  if (branches.length === 0) return source;
  const names = branches.map((_, i) => nameOf(i));
  const clear = names.map((name) => `${name} = 0`).join();
  const take = `() => { const entered = [${names}]; ${clear}; return entered; }`;
  const reported = `(globalThis.${MARKS} ??= {})[${JSON.stringify(path)}] = ${take}`;
  return `var ${clear}; ${reported};${withInsertions(source, branches.map(insertionOf))}`;
}

function nameOf(branch: number): string {
  return `__m${branch}`;
}

function insertionOf({ start, end, kind }: Branch, i: number): Insertion {
  const mark = `${nameOf(i)} = 1`;
  switch (kind) {
    case 'block':
      return { start: start + 1, opening: `${mark};`, end, closing: '' };
    case 'rest':
      return { start, opening: `${mark};`, end, closing: '' };
    case 'statement':
      return { start, opening: `{${mark};`, end, closing: '}' };
    case 'value':
      return { start, opening: `(${mark},`, end, closing: ')' };
  }
}

/** Returns the branches that this thread has covered since the previous call. */
export function takeMarks(): Marks {
  const files =
    (globalThis as { readonly [MARKS]?: Readonly<Record<string, () => readonly number[]>> })[MARKS] ?? {};
  const taken: Record<string, readonly number[]> = {};
  for (const [path, take] of Object.entries(files)) {
    const marks = take();
    const entered = [...marks.keys()].filter((i) => marks[i] === 1);
    if (entered.length > 0) taken[path] = entered;
  }
  return taken;
}
