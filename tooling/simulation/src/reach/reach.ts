import type { Marks } from '../drawn/marks.ts';
import type { Source } from '../drawn/instrumented-sources.ts';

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

  /** Adds a run. */
  add(seed: number | string, marks: Marks): void {
    let isNew = false;
    for (const [source, entered] of this.#entered) {
      for (const i of Object.keys(marks[source.path] ?? {}).map(Number)) {
        if (entered[i] === true) continue;
        entered[i] = true;
        isNew = true;
      }
    }
    this.seeds += 1;
    if (isNew) {
      this.newcomers += 1;
      this.newestSeed = seed;
    }
  }

  /** Returns, for each branch of a source, whether any seed covered it. */
  of(source: Source): readonly boolean[] {
    return this.#entered.get(source) ?? [];
  }
}
