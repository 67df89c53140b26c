import { type Insertion, withInsertions } from '../insertions.ts';
import type { Branch } from './branches.ts';

/** Where marked sources say what they have entered since they were last asked, in any thread: by file. */
const MARKS = '__smaltiMarks';

/** The branches that were entered, by file, as places in its list of them. */
export type Marks = Readonly<Record<string, readonly number[]>>;

/**
 * The source, no line longer or shorter, as it marks each branch that it enters. Each has a variable of its own: nothing is quicker
 * to set, and what is marked runs for hours.
 */
export function marked(path: string, source: string, branches: readonly Branch[]): string {
  if (branches.length === 0) return source;
  const names = branches.map((_, i) => nameOf(i));
  const clear = names.map((name) => `${name} = 0`).join();
  const take = `() => { const entered = [${names}]; ${clear}; return entered; }`;
  const told = `(globalThis.${MARKS} ??= {})[${JSON.stringify(path)}] = ${take}`;
  return `var ${clear}; ${told};${withInsertions(source, branches.map(insertionOf))}`;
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

/** What this thread has entered since it was last asked. */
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
