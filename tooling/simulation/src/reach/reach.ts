import type { Marks } from './marks.ts';
import type { Source } from './sources.ts';

/** A range of lines in a file. */
export type Lines = readonly [from: number, to: number];

/** Accumulates the product branches that seeds have covered. */
export class Reach {
  readonly sources: readonly Source[];
  /** The last seed that covered a new branch. */
  newestSeed: number | string | null = null;
  /** The number of seeds that covered a new branch. */
  newcomers = 0;
  seeds = 0;
  readonly #entered: ReadonlyMap<Source, boolean[]>;

  constructor(sources: readonly Source[]) {
    this.sources = sources;
    this.#entered = new Map(sources.map((source) => [source, source.branches.map(() => false)]));
  }

  /**
   * Adds a run.
   *
   * @returns for each file, the lines within functions whose start the run reached.
   */
  add(seed: number | string, marks: Marks): Readonly<Record<string, readonly Lines[]>> {
    const lines: Record<string, readonly Lines[]> = {};
    let isNew = false;
    for (const [source, entered] of this.#entered) {
      const now = new Set(Object.keys(marks[source.path] ?? {}).map(Number));
      for (const i of now) {
        if (entered[i] === true) continue;
        entered[i] = true;
        isNew = true;
      }
      const some = now.size === 0 ? [] : linesOf(source, now);
      if (some.length > 0) lines[source.path] = some;
    }
    this.seeds += 1;
    if (isNew) {
      this.newcomers += 1;
      this.newestSeed = seed;
    }
    return lines;
  }

  /** Returns, for each branch of a source, whether any seed covered it. */
  of(source: Source): readonly boolean[] {
    return this.#entered.get(source) ?? [];
  }
}

/** Lines with only closing punctuation count as blank. */
const ENDS = /^[\s)\]};,]*$/;

function linesOf({ text, branches }: Source, entered: ReadonlySet<number>): readonly Lines[] {
  const found: [from: number, to: number][] = [];
  let at = 0;
  let next = 0;
  const around: number[] = [];
  for (const [i, line] of text.split('\n').entries()) {
    const start = at + line.length - line.trimStart().length;
    at += line.length + 1;
    for (
      let branch = branches[next];
      branch !== undefined && branch.start <= start;
      branch = branches[++next]
    )
      around.push(next);
    while (around.length > 0 && (branches[around.at(-1) ?? 0]?.end ?? 0) <= start) around.pop();
    const inner = around.at(-1);
    if (ENDS.test(line) || inner === undefined || !entered.has(inner)) continue;
    const last = found.at(-1);
    if (last?.[1] === i) last[1] = i + 1;
    else found.push([i + 1, i + 1]);
  }
  return found;
}
