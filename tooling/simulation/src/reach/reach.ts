import type { Marks } from './marks.ts';
import type { Source } from './sources.ts';

/** Lines of a file, from and to. */
export type Lines = readonly [from: number, to: number];

/** Which branches of the product seeds have entered. */
export class Reach {
  readonly sources: readonly Source[];
  /** The last seed that entered what no other had. */
  newestSeed: number | string | null = null;
  /** How many did. */
  newcomers = 0;
  seeds = 0;
  readonly #entered: ReadonlyMap<Source, boolean[]>;

  constructor(sources: readonly Source[]) {
    this.sources = sources;
    this.#entered = new Map(sources.map((source) => [source, source.branches.map(() => false)]));
  }

  /**
   * Counts a run.
   *
   * @returns of each file the lines in functions whose beginning it entered.
   */
  add(seed: number | string, marks: Marks): Readonly<Record<string, readonly Lines[]>> {
    const lines: Record<string, readonly Lines[]> = {};
    let isNew = false;
    for (const [source, entered] of this.#entered) {
      const now = new Set(marks[source.path]);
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

  /** Of each branch of a source, whether any seed entered it. */
  of(source: Source): readonly boolean[] {
    return this.#entered.get(source) ?? [];
  }
}

/** Lines that only end something are as empty as empty ones. */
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
